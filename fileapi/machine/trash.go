package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// trashTimeRec says for how long what has lost its last name is kept.
//
// Format 1: u8 format | uvarint ms, 0: it is not | uvarint when the trash was emptied, ms.
type trashTimeRec struct {
	keep    uint64
	emptied store.Time
}

func (r *trashTimeRec) wire(c *wire.Coder) {
	wire.Upto(c, &r.keep, MaxTrash)
	wire.Uvarint(c, &r.emptied)
}

// expired returns the time before which what was removed goes.
func (r *trashTimeRec) expired(now store.Time) store.Time {
	if uint64(now) < r.keep {
		return r.emptied
	}
	return max(r.emptied, now-store.Time(r.keep))
}

// over reports whether what was removed at a time cannot be restored any more, though it may
// still be there.
func (r *trashTimeRec) over(at store.Time) bool { return r.keep == 0 || at < r.emptied }

func (v view) trashTime() (*trashTimeRec, error) {
	r, err := loadShared[trashTimeRec](v, colTrashTime, nil, "trash time row")
	if r == nil {
		r = &trashTimeRec{}
	}
	return r, err
}

// trashRec is the last name that a removed inode had.
//
// Format 1: u8 format | uvarint directory | name.
type trashRec struct {
	dir  Ino
	name string
}

func (r *trashRec) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.dir)
	c.Str(&r.name, MaxName)
}

// discard keeps an inode that has lost its last name, the place p, if there is a trash.
func (c *change) discard(x *inode, p *place) (kept bool, err error) {
	t, err := c.trashTime()
	if err != nil || t.keep == 0 {
		return false, err
	}
	at := c.at
	if !c.local(Root) { // emptied is by the clock of another group
		at = max(at, t.emptied)
	} else if t.emptied > c.at+1 { // group time was rewound; that emptying must not take this inode
		t.emptied = c.at
		c.put(colTrashTime, Root, nil, t)
	}
	c.recharge(x, Root)
	c.put(colTrash, c.layout.Region(x.Ino), be64(uint64(at), uint64(x.Ino)), &trashRec{p.dir.Ino, p.name})
	return true, nil
}

// emptyTrash gives inodes whose time in the trash is over to reapOrphans, as if they had
// been removed without one, and reports whether there were any.
func (c *change) emptyTrash() (some bool, err error) {
	t, err := c.trashTime()
	if err != nil || *t == (trashTimeRec{}) {
		return false, err
	}
	over, work := t.expired(c.at), 0
	err = c.eachIndexedHere(colTrash, nil, func(suffix, _ []byte) (bool, error) {
		at, n := store.Time(suffix64(suffix, 0)), inoOf(suffix[8:])
		if work++; at >= over || work > stepHeld {
			return true, nil
		}
		c.delete(colTrash, c.layout.Region(n), be64(uint64(at), uint64(n)))
		some = true
		return false, c.orphan(n, at)
	})
	return some, err
}

// SetTrash has removed inodes kept for a while, in which they can be restored. If it is made
// shorter, that is true for what was removed before too.
type SetTrash struct{ Keep uint64 } // milliseconds; 0: not at all

func (x *SetTrash) wire(c *wire.Coder) { wire.Uvarint(c, &x.Keep) }

func (x *SetTrash) apply(c *change) (wirer, error) {
	if x.Keep > MaxTrash {
		return nil, refuse(store.KindInvalid, ReasonArgument, "a trash of %d ms", x.Keep)
	}
	return nil, c.setTrash(func(t *trashTimeRec) { t.keep = x.Keep })
}

// EmptyTrash ends the time of all that is in the trash. It goes with [Client.Reap].
type EmptyTrash struct{}

func (*EmptyTrash) wire(*wire.Coder) {}

func (*EmptyTrash) apply(c *change) (wirer, error) {
	return nil, c.setTrash(func(t *trashTimeRec) { t.emptied = c.at + 1 })
}

func (c *change) setTrash(f func(*trashTimeRec)) error {
	if _, err := c.filesystem(); err != nil {
		return err
	}
	t, err := c.trashTime()
	if err != nil {
		return err
	}
	f(t)
	c.put(colTrashTime, Root, nil, t)
	return nil
}

// Restore gives an inode in the trash the name back that it had last. The directory must be
// there: if it is in the trash too, it comes first.
type Restore struct {
	Removed store.Time
	Ino     Ino
}

func (x *Restore) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Removed)
	wire.Uvarint(c, &x.Ino)
}

func (x *Restore) apply(c *change) (wirer, error) {
	row := be64(uint64(x.Removed), uint64(x.Ino))
	r, err := load[trashRec](c.view, colTrash, c.layout.Region(x.Ino), row, "trash row")
	if err != nil {
		return nil, err
	}
	t, err := c.trashTime()
	if err != nil {
		return nil, err
	}
	if r == nil || t.over(x.Removed) {
		return nil, refuse(store.KindNotFound, ReasonName, "%v in the trash", x.Ino)
	}
	if c.ranges != nil && x.Ino == x.Ino.Home() {
		if err := c.postBeforeMove(Root, r.dir); err != nil {
			return nil, err
		}
	}
	p, err := c.place(r.dir, r.name)
	if err != nil {
		return nil, err
	}
	if p.entryRec != nil {
		return nil, hinted(refuse(store.KindExists, ReasonExists, "%q", r.name), "rename what has the name now")
	}
	n, err := c.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if n.Links = 1; n.Type == TypeDir {
		n.Links = 2
	}
	c.recharge(n, r.dir)
	if err := c.enter(p, n); err != nil {
		return nil, err
	}
	c.delete(colTrash, c.layout.Region(x.Ino), row)
	return nil, c.alter(n)
}

// Removal is an inode in the trash.
type Removal struct {
	Removed store.Time
	Dir     Ino // in which it had its last name
	Name    string
	Attr    Attr
}

// Trash is a page of what is in the trash, the oldest first.
type Trash struct {
	Keep uint64 // see [SetTrash]
	List []Removal
	End  bool // there is no more
}

func (t *Trash) wire(c *wire.Coder) {
	wire.Uvarint(c, &t.Keep)
	wire.List(c, &t.List, MaxPage, func(r *Removal) {
		wire.Uvarint(c, &r.Removed)
		wire.Uvarint(c, &r.Dir)
		c.Str(&r.Name, MaxName)
		r.Attr.wire(c)
	})
	c.Bool(&t.End)
}

// askTrash lists the trash behind an inode in it.
type askTrash struct {
	After store.Time
	Ino   Ino
	Max   uint32
}

func (x *askTrash) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.After)
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Max, MaxPage)
}

func (x *askTrash) read(v view) (wirer, error) {
	t, err := v.trashTime()
	if err != nil {
		return nil, err
	}
	out := &Trash{Keep: t.keep, End: true}
	return out, v.eachIndexed(colTrash, be64(uint64(x.After), uint64(x.Ino+1)), func(suffix, value []byte) (bool, error) {
		if len(out.List) == int(x.Max) {
			out.End = false
			return true, nil
		}
		var r trashRec
		if err := decodeRow(value, &r, "trash row"); err != nil {
			return true, err
		}
		at := store.Time(suffix64(suffix, 0))
		if t.over(at) {
			return false, nil
		}
		n, err := v.inode(inoOf(suffix[8:]))
		if err != nil {
			return true, err
		}
		out.List = append(out.List, Removal{at, r.dir, r.name, n.Attr})
		return false, nil
	})
}

// SetTrash sets how long removed inodes are kept.
func (c *Client) SetTrash(ctx context.Context, x *SetTrash) error {
	return c.do(ctx, Root, opSetTrash, x, nil)
}

// EmptyTrash empties the trash.
func (c *Client) EmptyTrash(ctx context.Context) error {
	return c.do(ctx, Root, opEmptyTrash, &EmptyTrash{}, nil)
}

// Restore takes an inode out of the trash.
func (c *Client) Restore(ctx context.Context, x *Restore) error {
	return c.do(ctx, Root, opRestore, x, nil)
}

// Trash returns up to max inodes in the trash, behind one.
func (c *Client) Trash(ctx context.Context, after *Removal, max int) (*Trash, error) {
	if err := checkPage(max); err != nil {
		return nil, err
	}
	var t Trash
	return &t, c.ask(ctx, Root, queryTrash, &askTrash{after.Removed, after.Attr.Ino, uint32(max)}, &t)
}
