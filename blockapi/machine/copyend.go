package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// endCopy makes a branch what it was copied for, once it has all. The caller stores r.
func (c *change) endCopy(b Branch, r *branchRec) error {
	x, err := c.copy(b)
	if err != nil || x == nil || x.Failed != "" || r.flushed < LSN(x.End()) {
		return err
	}
	if r.state == VolumeCreating { // its journal begins anew; the row says where it is from
		r.state, r.flushed, x.Held = VolumeActive, 0, 0
		c.put(colCopy, b.suffix(), x)
		return nil
	}
	s, err := c.snapshot(x.Into)
	if err != nil {
		return err
	}
	if s.State == SnapshotPending {
		return c.completeFilled(s, r)
	}
	at := layer{b, r.seq}
	r.seq++
	r.snapshots++
	c.endFilling(b, r)
	if err := c.pin(at.branch, at.seq); err != nil {
		return err
	}
	return c.tierCopied(s, at)
}

// completeFilled completes a snapshot that blocks were put into, or a copy.
func (c *change) completeFilled(s *Snapshot, r *branchRec) error {
	if err := c.complete(s, r); err != nil {
		return err
	}
	c.endFilling(s.Branch, r)
	return nil
}

// endFilling leaves a branch without a head. Every version is at or before its
// point, so none is left to sweep.
func (c *change) endFilling(b Branch, r *branchRec) {
	r.state = VolumeDeleted
	c.delete(colVolume, b.suffix())
	c.delete(colCopy, b.suffix())
}

// FailCopy ends a copy that cannot be completed. A snapshot on its way to another tier
// stays where it is; what was new is of no use, and is to be deleted.
type FailCopy struct {
	Branch Branch
	Why    string
}

func (x *FailCopy) wire(c *wire.Coder) {
	wire.U32(c, &x.Branch)
	c.Str(&x.Why, maxText)
}

func (x *FailCopy) apply(c *change) (wirer, error) {
	r, err := c.head(x.Branch)
	if err != nil {
		return nil, err
	}
	cp, err := c.copy(x.Branch)
	switch {
	case err != nil:
		return nil, err
	case !r.filling() || cp == nil || cp.Failed != "" || x.Why == "":
		return nil, refuse(store.KindConflict, ReasonState, "nothing is copied there", "%v", x.Branch)
	case cp.Into != 0:
		s, err := c.snapshot(cp.Into)
		if err != nil {
			return nil, err
		}
		if s.State != SnapshotPending {
			return nil, c.tierFailed(s)
		}
	}
	cp.Failed = x.Why
	c.put(colCopy, x.Branch.suffix(), cp)
	return nil, nil
}

// copying fills in what is copied for a snapshot.
func (v view) copying(s *Snapshot) (err error) {
	b := s.Branch
	if s.State != SnapshotPending {
		if !s.Tier.Moving() {
			return nil
		}
		p, err := v.place(s)
		if err != nil {
			return err
		}
		b = p.filling
	}
	s.Copy, err = v.progress(b)
	return err
}
