package machine

import (
	"bytes"
	"context"
	"slices"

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
		return LinkRow(r.Removed, r.Attr.Ino, r.Dir, r.Name)
	}
	return LastNameRow(r.Removed, r.Attr.Ino)
}

// Trash is a page of what is in the trash, the oldest first.
type Trash struct {
	Keep uint64 // see [SetTrash]
	List []Removal
	End  bool // there is no more
	// Emptied is when the trash was last emptied; 0: never.
	Emptied store.Time
	Next    Ino // where the next range starts; 0: there is none
}

func (t *Trash) Wire(c *wire.Coder) {
	wire.Uvarint(c, &t.Keep)
	wire.List(c, &t.List, MaxPage, func(r *Removal) {
		wire.Uvarint(c, &r.Removed)
		wire.Uvarint(c, &r.Dir)
		c.Str(&r.Name, MaxName)
		r.Attr.Wire(c)
		c.Bool(&r.Link)
		r.Circumstances.Wire(c)
	})
	c.Bool(&t.End)
	wire.Uvarint(c, &t.Emptied)
	wire.Uvarint(c, &t.Next)
}

// AskRemovals lists the trash of one range from a suffix on. The rows of all ranges would have to be
// fetched again after each removal, so a listing of those would last as long as programs delete.
type AskRemovals struct {
	Start Ino // only the regions from here to the end of its range are listed
	From  []byte
	Max   uint32
}

func (x *AskRemovals) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Start)
	c.Bytes(&x.From, MaxText)
	wire.Upto(c, &x.Max, MaxPage)
}

// TrashTime returns how long removed names are kept, in milliseconds. See [SetTrash].
func (c *Client) TrashTime(ctx context.Context) (uint64, error) {
	t := &Trash{}
	err := c.ask(ctx, Root, QueryRemovals, &AskRemovals{Start: Root, Max: 1}, t)
	return t.Keep, err
}

// Trash returns all names that were in the trash when it was called, and some that came later. It asks
// for pageSize of them at a time.
func (c *Client) Trash(ctx context.Context, pageSize int) (*Trash, error) {
	if err := checkPage(pageSize); err != nil {
		return nil, err
	}
	all := &Trash{Next: Root}
	for all.Next != 0 && !all.Next.Past() { // the keys of snapshots have no rows, and lead to other ranges
		t, err := c.trashOfRange(ctx, all.Next, 0, uint32(pageSize))
		if err != nil {
			return nil, err
		}
		t.List = append(all.List, t.List...)
		all = t
	}
	slices.SortFunc(all.List, func(a, b Removal) int { return bytes.Compare(a.row(), b.row()) })
	return all, nil
}

// TrashBeside returns at least the names that were removed since a time and whose inodes are in the region of n.
func (c *Client) TrashBeside(ctx context.Context, n Ino, since store.Time) ([]Removal, error) {
	layout, err := c.Layout(ctx)
	if err != nil {
		return nil, err
	}
	t, err := c.trashOfRange(ctx, layout.Region(n), since, MaxPage)
	if err != nil {
		return nil, err
	}
	return t.List, nil
}

// trashOfRange lists the regions from start to the end of its range, from a time on.
func (c *Client) trashOfRange(ctx context.Context, start Ino, since store.Time, pageSize uint32) (*Trash, error) {
	all := &Trash{}
	for !all.End {
		q := &AskRemovals{Start: start, From: LastNameRow(since, 0), Max: pageSize}
		if len(all.List) > 0 {
			q.From = append(all.List[len(all.List)-1].row(), 0)
		}
		page := &Trash{}
		if err := c.ask(ctx, start, QueryRemovals, q, page); err != nil {
			return nil, err
		}
		if len(all.List) > 0 && page.Next != all.Next { // after a split or a merge, the pages are of different regions
			all = &Trash{}
			continue
		}
		page.List = append(all.List, page.List...)
		all = page
	}
	return all, nil
}

// AskLent lists the directories that are delegated to a session, from one on.
type AskLent struct{ From Ino }

func (x *AskLent) Wire(c *wire.Coder) { wire.Uvarint(c, &x.From) }

type LentPage struct{ Dirs []Ino }

func (p *LentPage) Wire(c *wire.Coder) {
	wire.List(c, &p.Dirs, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
}

// Flush has the mounts commit the removals that they have queued in a directory and below it, by
// recalling their delegations.
func (c *Client) Flush(ctx context.Context, top Ino) error {
	for from := Root; ; {
		var page LentPage
		err := c.ask(ctx, Root, QueryLent, &AskLent{from}, &page)
		if err != nil || len(page.Dirs) == 0 {
			return err
		}
		for _, dir := range page.Dirs {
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
	return Insist(ctx, func() error { return c.Do(ctx, dir, OpReclaim, &Reclaim{dir}, nil) })
}

func LastNameRow(at store.Time, n Ino) []byte { return BE64(uint64(at), uint64(n)) }

func LinkRow(at store.Time, n, dir Ino, name string) []byte {
	return append(BE64(uint64(at), uint64(n), uint64(dir)), name...)
}

// SetTrash has removed inodes kept for a while, in which they can be restored. If it is made
// shorter, that is true for what was removed before too.
type SetTrash struct{ Keep uint64 } // milliseconds; 0: not at all

func (x *SetTrash) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Keep) }

// EmptyTrash ends the time of all that is in the trash. It goes with [Client.Reap].
type EmptyTrash struct{}

func (*EmptyTrash) Wire(*wire.Coder) {}

// SetTrash sets how long removed inodes are kept.
func (c *Client) SetTrash(ctx context.Context, x *SetTrash) error {
	return c.Do(ctx, Root, OpSetTrash, x, nil)
}

// EmptyTrash empties the trash.
func (c *Client) EmptyTrash(ctx context.Context) error {
	return c.Do(ctx, Root, OpEmptyTrash, &EmptyTrash{}, nil)
}
