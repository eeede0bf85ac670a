package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Pass says how far a worker is with a pass, and has him go on with it unless another one does.
// It begins a pass if none is under way and it is time.
type Pass struct {
	Worker uint64
	// From is the Next that was read before the page, To the one behind it; From 0: none was
	// done. A page counts once.
	From, To Ino
	Counted  Tiers // in the page
	Trouble  string
}

func (x *Pass) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Worker)
	wire.Uvarint(c, &x.From)
	wire.Uvarint(c, &x.To)
	x.Counted.wire(c)
	c.Str(&x.Trouble, maxText)
}

func (x *Pass) apply(c *change) (wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	l, err := c.lifecycle()
	if err != nil || l.Worker != x.Worker && c.at < l.At+turn && l.Next != 0 || !l.Due(c.at) {
		return l, err
	}
	l.Worker, l.At = x.Worker, c.at
	switch {
	case l.Next == 0:
		l.Next, l.Counted, l.Trouble = Root, Tiers{}, ""
	case x.From == l.Next:
		for i := range l.Counted {
			l.Counted[i] += x.Counted[i]
		}
		if l.Next = x.To; l.Next == 0 {
			l.Ended, l.Held = c.at, l.Counted
		}
	}
	if x.Trouble != "" {
		l.Trouble = x.Trouble
	}
	c.put(colLifecycle, Root, nil, l)
	return l, nil
}

// Transition is a file that should be in another tier, or has bytes that are not in its own.
type Transition struct {
	Ino      Ino
	From, To Tier
	Data     uint64 // see [Attr]
	Bytes    uint64
	// Settled is the version of the last chunk that need not be moved.
	Settled uint64
}

// Transitions are those of a page of inodes.
type Transitions struct {
	List    []Transition
	Counted Tiers // in the page, as it is
	Next    Ino   // where the next page begins; 0: there is none
}

func (t *Transitions) wire(c *wire.Coder) {
	wire.List(c, &t.List, MaxPage, func(x *Transition) {
		wire.Uvarint(c, &x.Ino)
		wire.Upto(c, &x.From, tiers-1)
		wire.Upto(c, &x.To, tiers-1)
		wire.Uvarint(c, &x.Data)
		wire.Uvarint(c, &x.Bytes)
		wire.Uvarint(c, &x.Settled)
	})
	t.Counted.wire(c)
	wire.Uvarint(c, &t.Next)
}

// askTransitions looks at a page of inodes. It is as late as the worker was last heard of.
type askTransitions struct{ From Ino }

func (x *askTransitions) wire(c *wire.Coder) { wire.Uvarint(c, &x.From) }

func (x *askTransitions) read(v view) (wirer, error) {
	l, err := v.lifecycle()
	if err != nil {
		return nil, err
	}
	it, err := v.rd.Iter(colInode, nil, nil)
	if err != nil {
		return nil, err
	}
	out := &Transitions{}
	err = x.look(it, l, out)
	if cerr := it.Close(); err == nil {
		err = cerr
	}
	return out, err
}

func (x *askTransitions) look(it store.Iterator, l *Lifecycle, out *Transitions) error {
	seen := 0
	for ok := it.SeekGE(x.From.Key(), nil); ok; ok = it.Next() {
		n := inoOf(it.Key())
		if seen++; seen > stepPaths || len(out.List) == MaxPage {
			out.Next = n
			return nil
		}
		r := &inodeRec{}
		r.Ino = n
		if err := decodeRow(it.Value(), r, "inode row"); err != nil {
			return err
		}
		out.Counted[r.tier] += r.Mapped
		if to := r.due(l); r.Type == TypeFile && r.Links > 0 && r.Mapped >= TierLeast && (to != r.tier || r.unsettled(l)) {
			x := Transition{Ino: n, From: r.tier, To: to, Data: r.Data, Bytes: r.Mapped}
			if to == r.tier {
				x.Settled = r.settled
			}
			out.List = append(out.List, x)
		}
	}
	return nil
}

// due returns the tier in which the file should be.
func (r *inodeRec) due(l *Lifecycle) Tier {
	return l.wants(&r.tierRec, max(r.used, store.Time(r.Btime/1e6), l.Since), l.At)
}

// unsettled reports whether there are bytes that were written since the file is in its tier, and
// a day ago or more.
func (r *inodeRec) unsettled(l *Lifecycle) bool {
	return r.tier != TierStandard && r.Data > r.settled && l.At-r.used >= store.Time(l.Day)
}

// MoveChunk puts copies of a chunk's bytes in the place of where they were, in another tier.
type MoveChunk struct{ ChunkCopy }

func (x *MoveChunk) apply(c *change) (wirer, error) {
	if err := c.usable(); err != nil { // it may have been ended
		return nil, err
	}
	return nil, x.lay(c)
}

// Settle says that all bytes of a file are in a tier, unless it was written to since its Data was
// read.
type Settle struct {
	Ino  Ino
	Tier Tier
	Data uint64
}

func (x *Settle) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Tier, tiers-1)
	wire.Uvarint(c, &x.Data)
}

func (x *Settle) apply(c *change) (wirer, error) {
	if err := c.usable(); err != nil {
		return nil, err
	}
	n, err := c.file(x.Ino)
	if err != nil {
		return nil, err
	}
	if n.Data != x.Data {
		return nil, refuse(store.KindConflict, ReasonVersion, "%v", x.Ino)
	}
	n.setTier(tierRec{tier: x.Tier, settled: n.Version, used: n.used})
	return nil, nil
}

// Lifecycle returns by what the filesystem's files are kept.
func (c *Client) Lifecycle(ctx context.Context) (*Lifecycle, error) {
	var l Lifecycle
	return &l, c.ask(ctx, Root, queryLifecycle, &askLifecycle{}, &l)
}

// SetRules sets the rules.
func (c *Client) SetRules(ctx context.Context, x *SetRules) error {
	return c.do(ctx, Root, opSetRules, x, nil)
}

// Used tells of uses.
func (c *Client) Used(ctx context.Context, x *Used) (*Heard, error) {
	var h Heard
	return &h, c.do(ctx, Root, opUsed, x, &h)
}

// Pass goes on with a pass, and returns how far it is, and whose.
func (c *Client) Pass(ctx context.Context, x *Pass) (*Lifecycle, error) {
	var l Lifecycle
	return &l, c.do(ctx, Root, opPass, x, &l)
}

// Transitions returns what is to be moved in a page of inodes.
func (c *Client) Transitions(ctx context.Context, from Ino) (*Transitions, error) {
	var t Transitions
	return &t, c.ask(ctx, Root, queryTransitions, &askTransitions{from}, &t)
}

// MoveChunk replaces where a chunk's bytes are.
func (c *Client) MoveChunk(ctx context.Context, x *MoveChunk) error {
	return c.do(ctx, x.Ino, opMoveChunk, x, nil, x.Blobs...)
}

// Settle ends the transition of a file.
func (c *Client) Settle(ctx context.Context, x *Settle) error {
	return c.do(ctx, x.Ino, opSettle, x, nil)
}
