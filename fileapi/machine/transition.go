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

func (x *Pass) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Worker)
	wire.Uvarint(c, &x.From)
	wire.Uvarint(c, &x.To)
	x.Counted.Wire(c)
	c.Str(&x.Trouble, MaxText)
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

func (t *Transitions) Wire(c *wire.Coder) {
	wire.List(c, &t.List, MaxPage, func(x *Transition) {
		wire.Uvarint(c, &x.Ino)
		wire.Upto(c, &x.From, TierCount-1)
		wire.Upto(c, &x.To, TierCount-1)
		wire.Uvarint(c, &x.Data)
		wire.Uvarint(c, &x.Bytes)
		wire.Uvarint(c, &x.Settled)
	})
	t.Counted.Wire(c)
	wire.Uvarint(c, &t.Next)
}

// AskTransitions looks at a page of inodes. It is as late as the worker was last heard of.
type AskTransitions struct{ From Ino }

func (x *AskTransitions) Wire(c *wire.Coder) { wire.Uvarint(c, &x.From) }

func (x *AskTransitions) Look(it store.Iterator, l *Lifecycle, out *Transitions) error {
	seen := 0
	for ok := it.SeekGE(x.From.Key(), nil); ok; ok = it.Next() {
		n := InoOf(it.Key())
		if seen++; seen > StepPaths || len(out.List) == MaxPage {
			out.Next = n
			return nil
		}
		r := &InodeRec{}
		r.Ino = n
		if err := DecodeRow(it.Value(), r, "inode row"); err != nil {
			return err
		}
		out.Counted[r.Tier] += r.Mapped
		if to := r.due(l); r.Type == TypeFile && r.Links > 0 && r.Mapped >= TierLeast && (to != r.Tier || r.unsettled(l)) {
			x := Transition{Ino: n, From: r.Tier, To: to, Data: r.Data, Bytes: r.Mapped}
			if to == r.Tier {
				x.Settled = r.Settled
			}
			out.List = append(out.List, x)
		}
	}
	return nil
}

// due returns the tier in which the file should be.
func (r *InodeRec) due(l *Lifecycle) Tier {
	return l.wants(&r.TierRec, max(r.Used, store.Time(r.Btime/1e6), l.Since), l.At)
}

// unsettled reports whether there are bytes that were written since the file is in its tier, and
// a day ago or more.
func (r *InodeRec) unsettled(l *Lifecycle) bool {
	return r.Tier != TierStandard && r.Data > r.Settled && l.At-r.Used >= store.Time(l.Day)
}

// MoveChunk puts copies of a chunk's bytes in the place of where they were, in another tier.
type MoveChunk struct{ ChunkCopy }

// Settle says that all bytes of a file are in a tier, unless it was written to since its Data was
// read.
type Settle struct {
	Ino  Ino
	Tier Tier
	Data uint64
}

func (x *Settle) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Tier, TierCount-1)
	wire.Uvarint(c, &x.Data)
}

// Lifecycle returns by what the filesystem's files are kept.
func (c *Client) Lifecycle(ctx context.Context) (*Lifecycle, error) {
	var l Lifecycle
	return &l, c.ask(ctx, Root, QueryLifecycle, &AskLifecycle{}, &l)
}

// SetRules sets the rules.
func (c *Client) SetRules(ctx context.Context, x *SetRules) error {
	return c.Do(ctx, Root, OpSetRules, x, nil)
}

// Used tells of uses.
func (c *Client) Used(ctx context.Context, x *Used) (*Heard, error) {
	var h Heard
	return &h, c.Do(ctx, Root, OpUsed, x, &h)
}

// Pass goes on with a pass, and returns how far it is, and whose.
func (c *Client) Pass(ctx context.Context, x *Pass) (*Lifecycle, error) {
	var l Lifecycle
	return &l, c.Do(ctx, Root, OpPass, x, &l)
}

// Transitions returns what is to be moved in a page of inodes.
func (c *Client) Transitions(ctx context.Context, from Ino) (*Transitions, error) {
	var t Transitions
	return &t, c.ask(ctx, Root, QueryTransitions, &AskTransitions{from}, &t)
}

// MoveChunk replaces where a chunk's bytes are.
func (c *Client) MoveChunk(ctx context.Context, x *MoveChunk) error {
	return c.Do(ctx, x.Ino, OpMoveChunk, x, nil, x.Blobs...)
}

// Settle ends the transition of a file.
func (c *Client) Settle(ctx context.Context, x *Settle) error {
	return c.Do(ctx, x.Ino, OpSettle, x, nil)
}
