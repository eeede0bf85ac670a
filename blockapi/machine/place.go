package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// placeRec says where the data of a snapshot is that was moved between the tiers: in
// branches of its own, each a full copy. Which volume the snapshot is of, and when in
// its life, stays in the snapshot's row.
//
// Format 1: u8 format | u32 branch, u32 seq: what is read | u32 branch, u32 seq: the
// archive's copy beside a temporary restore | u32 branch that is copied to.
type placeRec struct {
	now, archive layer
	filling      Branch
}

func (p *placeRec) wire(c *wire.Coder) {
	p.now.wire(c)
	p.archive.wire(c)
	wire.U32(c, &p.filling)
}

func (l *layer) wire(c *wire.Coder) {
	wire.U32(c, &l.branch)
	wire.U32(c, &l.seq)
}

// place returns where the data of a completed snapshot is.
func (v view) place(s *Snapshot) (*placeRec, error) {
	p, err := load[placeRec](v, colPlace, s.ID.suffix(), "place row")
	if p == nil {
		p = &placeRec{now: layer{s.Branch, s.Seq}}
	}
	return p, err
}

func (c *change) putPlace(s *Snapshot, p *placeRec) { c.put(colPlace, s.ID.suffix(), p) }

// letGo takes back what a snapshot pins; the zero layer is nothing.
func (c *change) letGo(l layer) error {
	if l == (layer{}) {
		return nil
	}
	r, err := c.branch(l.branch)
	if err != nil {
		return err
	}
	r.snapshots--
	c.putBranch(l.branch, r)
	return c.unpin(l.branch, l.seq)
}

// dropPlaces lets all go that a snapshot has, and ends its move between the tiers.
func (c *change) dropPlaces(s *Snapshot) error {
	p, err := c.place(s)
	if err != nil {
		return err
	}
	c.delete(colPlace, s.ID.suffix())
	if p.filling != 0 {
		if err := c.dropCopy(p.filling); err != nil {
			return err
		}
	}
	if err := c.letGo(p.now); err != nil {
		return err
	}
	return c.letGo(p.archive)
}

// dropCopy gives up the branch that a snapshot is copied to.
func (c *change) dropCopy(b Branch) error {
	r, err := c.head(b)
	if err != nil {
		return err
	}
	return c.dropFilling(b, r)
}

// startTier begins to copy a snapshot for its next tier.
func (c *change) startTier(s *Snapshot, p *placeRec, class store.Class) error {
	a := &Attributes{User: s.Owner, Spec: Spec{Size: s.Size}, Encryption: s.Encryption}
	x := &Copy{Family: c.rd.NS(), Source: s.ID, Held: s.ID, Into: s.ID, Size: s.Size, Pages: s.Mapped, Class: class}
	var err error
	p.filling, _, err = c.startCopy(VolumeFilling, a, x)
	return err
}

// tierCopied takes a snapshot to the tier that it was copied for. Its data is where at
// says; of the copy that is not needed any more it lets go.
func (c *change) tierCopied(s *Snapshot, at layer) error {
	p, err := c.place(s)
	if err != nil {
		return err
	}
	old := p.now
	p.now, p.filling = at, 0
	if s.Tier.Status == TemporaryInProgress {
		p.archive, old = old, layer{}
	}
	s.Tier.step(s.Tier.Status+1, 0, c.at)
	c.putSnapshot(s)
	c.putPlace(s, p)
	return c.letGo(old)
}

// tierFailed leaves a snapshot in the tier where it is.
func (c *change) tierFailed(s *Snapshot) error {
	p, err := c.place(s)
	if err != nil {
		return err
	}
	b := p.filling
	p.filling = 0
	s.Tier.step(s.Tier.Status+2, 0, c.at)
	c.putSnapshot(s)
	c.putPlace(s, p)
	return c.dropCopy(b)
}
