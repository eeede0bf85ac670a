package catalog

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Progress is how a replication fares.
type Progress struct {
	From, To *Filesystem   // nil: it is gone
	Created  store.Time    // 0: it is not known
	Shown    store.Time    // the recovery point: when the original was what the replica is now; 0: never
	Left     *machine.Left // about how much the replica lacks; nil: it is not known
	Ending   bool
	Waits    string // why it stands still; empty: it does not
}

// Progress returns how the replication fares that a filesystem belongs to; nil if there is none.
func (c *Catalog) Progress(ctx context.Context, f *Filesystem) (*Progress, error) {
	from, to, r, err := c.Replicated(ctx, f)
	if err != nil || r == nil {
		return nil, err
	}
	p := &Progress{From: from, To: to, Shown: r.Taken, Waits: r.Trouble, Ending: r.Releases}
	switch {
	case from == nil:
		p.Waits = "there is no original any more, or it has another replica; end the replication"
		return p, nil
	case to == nil:
		p.Waits = "the replica is gone; end the replication"
		return p, nil
	}
	s, err := from.Settings()
	if err != nil {
		return nil, err
	}
	if s.Replication == nil {
		p.Waits = "it was not begun completely; begin it again, or end it"
		return p, nil
	}
	p.Created, p.Ending = s.Replication.Created, s.Replication.Ending
	if !p.Ending {
		p.Left, err = c.left(ctx, from, r)
	}
	return p, err
}

// left returns what a replica lacks. While it is copied for the first time, that is bytes only.
func (c *Catalog) left(ctx context.Context, from *Filesystem, r *machine.Replica) (*machine.Left, error) {
	if r.Copied != 0 {
		return c.Rows(from).Left(ctx, r)
	}
	all, err := c.Rows(from).Space(ctx, machine.Root)
	return &machine.Left{Bytes: all.Used.Bytes - min(all.Used.Bytes, r.Bytes)}, err
}
