package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Removal is a name in the trash.
type Removal struct {
	Removed store.Time // when the removal was committed
	Dir     Ino        // in which the name was
	Name    string
	Attr    Attr
	// Link says that the inode had another name at the time, or has got one since.
	Link bool
	// Circumstances are zero for a name that was removed before the filesystem was upgraded.
	Circumstances
}

// Key returns what identifies the name.
func (r *Removal) Key() TrashKey { return TrashKey{r.Removed, r.Attr.Ino, r.Dir, r.Name} }

// When returns the time at which the program removed the name.
func (r *Removal) When() store.Time { return r.Removed - store.Time(r.Delay) }

func (r *Removal) row() []byte {
	if r.Link {
		return linkRow(r.Removed, r.Attr.Ino, r.Dir, r.Name)
	}
	return lastNameRow(r.Removed, r.Attr.Ino)
}

// Trash is a page of what is in the trash, the oldest first.
type Trash struct {
	Keep uint64 // see [SetTrash]
	List []Removal
	End  bool // there is no more
	// Emptied is when the trash was last emptied; 0: never, or a node of an older release has replied.
	Emptied store.Time

	detailed bool // it is the reply to askRemovals
}

func (t *Trash) wire(c *wire.Coder) {
	wire.Uvarint(c, &t.Keep)
	wire.List(c, &t.List, MaxPage, func(r *Removal) {
		wire.Uvarint(c, &r.Removed)
		wire.Uvarint(c, &r.Dir)
		c.Str(&r.Name, MaxName)
		r.Attr.wire(c)
		if t.detailed {
			c.Bool(&r.Link)
			r.Circumstances.wire(c)
		}
	})
	c.Bool(&t.End)
	if t.detailed {
		wire.Uvarint(c, &t.Emptied)
	}
}

// askTrash is the askRemovals of nodes before cluster version 4. It lists last names only.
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
	return v.trashPage(lastNameRow(x.After, x.Ino+1), int(x.Max), false)
}

// askRemovals lists the trash from a suffix on.
type askRemovals struct {
	From []byte
	Max  uint32
}

func (x *askRemovals) wire(c *wire.Coder) {
	c.Bytes(&x.From, maxText)
	wire.Upto(c, &x.Max, MaxPage)
}

func (x *askRemovals) read(v view) (wirer, error) { return v.trashPage(x.From, int(x.Max), true) }

func (v view) trashPage(from []byte, most int, detailed bool) (*Trash, error) {
	t, err := v.trashTime()
	if err != nil {
		return nil, err
	}
	out := &Trash{Keep: t.keep, End: true, Emptied: t.emptied, detailed: detailed}
	size := 0
	return out, v.eachIndexed(colTrash, from, func(suffix, value []byte) (bool, error) {
		if len(out.List) == most || size > pageBytes {
			out.End = false
			return true, nil
		}
		var r trashRec
		if err := decodeRow(value, &r, "trash row"); err != nil {
			return true, err
		}
		x := Removal{Removed: store.Time(suffix64(suffix, 0)), Dir: r.dir, Name: r.name, Link: isLinkRow(suffix)}
		if t.over(x.Removed) || x.Link && !detailed {
			return false, nil
		}
		n, err := v.inode(inoOf(suffix[8:]))
		if x.Link && store.ReasonOf(err) == ReasonStale { // it was freed while there was no trash
			return false, nil
		}
		if err != nil {
			return true, err
		}
		x.Attr = n.Attr
		if r.how != nil {
			x.Circumstances = *r.how
		}
		size += 128 + len(x.Name) + len(n.Target)
		out.List = append(out.List, x)
		return false, nil
	})
}

// Trash returns up to max names in the trash, after one.
func (c *Client) Trash(ctx context.Context, after *Removal, max int) (*Trash, error) {
	if err := checkPage(max); err != nil {
		return nil, err
	}
	t := &Trash{detailed: true}
	err := c.ask(ctx, Root, queryRemovals, &askRemovals{append(after.row(), 0), uint32(max)}, t)
	if store.Is(err, store.KindUnknownFormat) { // a node of an older release
		t = &Trash{}
		err = c.ask(ctx, Root, queryTrash, &askTrash{after.Removed, after.Attr.Ino, uint32(max)}, t)
	}
	return t, err
}

// askLent lists the directories that are delegated to a session, from one on.
type askLent struct{ From Ino }

func (x *askLent) wire(c *wire.Coder) { wire.Uvarint(c, &x.From) }

type lentPage struct{ dirs []Ino }

func (p *lentPage) wire(c *wire.Coder) {
	wire.List(c, &p.dirs, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
}

func (x *askLent) read(v view) (wirer, error) {
	out := &lentPage{}
	from := heldSuffix(nobodys, heldLease, x.From)
	return out, v.eachIndexed(colHeld, from, heldBy(nobodys, func(_ heldKind, n Ino) (bool, error) {
		if n == n.Home() {
			out.dirs = append(out.dirs, n)
		}
		return len(out.dirs) == MaxPage, nil
	}))
}

// Flush has the mounts commit the removals that they have queued in a directory and below it, by
// recalling their delegations. A node of an older release cannot list those; then it does nothing.
func (c *Client) Flush(ctx context.Context, top Ino) error {
	for from := Root; ; {
		var page lentPage
		err := c.ask(ctx, Root, queryLent, &askLent{from}, &page)
		if store.Is(err, store.KindUnknownFormat) {
			return nil
		}
		if err != nil || len(page.dirs) == 0 {
			return err
		}
		for _, dir := range page.dirs {
			if err := c.flushIfBelow(ctx, dir, top); err != nil {
				return err
			}
			from = dir + 1
		}
	}
}

func (c *Client) flushIfBelow(ctx context.Context, dir, top Ino) error {
	_, err := c.Below(ctx, top, []Ino{dir})
	if store.ReasonOf(err) == ReasonAccess {
		return nil
	}
	if err != nil {
		return err
	}
	return Insist(ctx, func() error { return c.do(ctx, dir, opReclaim, &reclaim{dir}, nil) })
}
