package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// DropJournal makes a volume usable whose rows were restored without its journal.
//
// Such rows may hold a part of a flush, so the volume returns to Snapshot. Without one it is marked
// impaired. Snapshots that wait for the journal are deleted. Repeating the command changes nothing.
type DropJournal struct {
	Branch   Branch
	Snapshot SnapshotID
}

func (x *DropJournal) wire(c *wire.Coder) {
	wire.U32(c, &x.Branch)
	wire.U32(c, &x.Snapshot)
}

func (x *DropJournal) apply(c *change) (wirer, error) {
	r, err := c.head(x.Branch)
	if err != nil {
		return nil, err
	}
	if r.owner != "" {
		return nil, refuse(store.KindConflict, ReasonOwned, "its owner must release it first", "%v", x.Branch)
	}
	flushed, err := c.journalFlushed(x.Branch, r)
	if err != nil {
		return nil, err
	}
	if !flushed {
		if err := x.rewind(c, r); err != nil {
			return nil, err
		}
	}
	r.sealed = r.flushed
	c.putBranch(x.Branch, r)
	for _, p := range r.pending {
		s, err := c.snapshot(p.Snapshot)
		if err != nil {
			return nil, err
		}
		if err := c.dropSnapshot(s); err != nil {
			return nil, err
		}
	}
	return nil, c.dropSegments(x.Branch)
}

// rewind changes r, which the caller stores.
func (x *DropJournal) rewind(c *change, r *branchRec) error {
	vol, err := c.volume(x.Branch)
	if err != nil {
		return err
	}
	if x.Snapshot == 0 {
		vol.impaired = true
		c.putVolume(x.Branch, vol)
		return nil
	}
	if len(r.reversions) >= maxReversions {
		return refuse(store.KindTooLarge, ReasonLimit, "sweep the family first", "%v", x.Branch)
	}
	src, err := c.snapshotSource(x.Snapshot)
	if err != nil {
		return err
	}
	if src.branch != x.Branch {
		return refuse(store.KindInvalid, ReasonUnrelated, "it is a snapshot of another volume", "%v", x.Snapshot)
	}
	r.seq++ // a reversion needs a seq without versions
	r.mapped = src.mapped
	r.epoch++
	r.reverted = r.epoch
	return c.beginReversion(x.Branch, r, src.layer)
}

// DropJournal sends a [DropJournal]. Call Sweep.
func (c *Client) DropJournal(ctx context.Context, family store.NS, x *DropJournal) error {
	return c.do(ctx, family, opDropJournal, x, nil)
}
