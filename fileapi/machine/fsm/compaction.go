package fsm

import "github.com/cairn-storage/cairn/fileapi/machine"

func (v view) compaction() (*machine.Compaction, error) {
	s, err := loadShared[machine.Compaction](v, machine.ColCompaction, nil, "compaction row")
	if s == nil {
		s = &machine.Compaction{}
	}
	return s, err
}

// activeCompaction returns the state for a command that may store it, which starts the
// maintenance of the blob index.
func (c *change) activeCompaction() (*machine.Compaction, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	s, err := c.compaction()
	s.Round = max(s.Round, 1)
	return s, err
}

func applyClaimCompaction(x *machine.ClaimCompaction, c *change) (machine.Wirer, error) {
	s, err := c.activeCompaction()
	if err != nil || s.Worker != 0 && s.Worker != x.Worker && s.Round != x.Stalled {
		return s, err
	}
	if x.Release {
		s.Worker = 0
	} else {
		s.Worker, s.Round = x.Worker, s.Round+1
	}
	c.put(machine.ColCompaction, machine.Root, nil, s)
	return s, nil
}

func applySweep(_ *machine.Sweep, c *change) (machine.Wirer, error) {
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	if f.sessions == 0 || c.layout.Split {
		return applyReap(&machine.Reap{}, c)
	}
	more, err := c.forgetSnapshot()
	return &machine.Reaped{More: more}, err
}

// sweepable reports whether sweep would find a deleted snapshot or a removed inode.
func (v view) sweepable(f *fsRec) (found bool, err error) {
	s, err := v.snapshots()
	if err == nil && s.last > 0 {
		err = v.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
			found = s.forgettable(r)
			return found, nil
		})
	}
	if err != nil || found || f.sessions > 0 || s.replica {
		return found, err
	}
	if f.lingering {
		return true, nil
	}
	err = v.eachIndexed(machine.ColOrphan, nil, func(suffix, _ []byte) (bool, error) {
		r, err := v.inode(machine.InoOf(suffix[8:]))
		found = err == nil && r.Flags&machine.FlagStage == 0 // stages wait for their time, and sort last
		return true, err
	})
	return found, err
}

func readBacklog(_ *machine.AskBacklog, v view) (machine.Wirer, error) {
	f, err := load[fsRec](v, machine.ColFS, machine.Root, nil, "filesystem row")
	if err != nil || f == nil || f.ended {
		return &machine.Backlog{}, err
	}
	s, err := v.compaction()
	if err != nil {
		return nil, err
	}
	out := &machine.Backlog{Compaction: *s, Unindexed: !s.Indexed}
	out.Sweepable, err = v.sweepable(f)
	if err != nil {
		return nil, err
	}
	return out, v.eachIndexed(machine.ColCandidate, nil, func(_, _ []byte) (bool, error) {
		out.Candidates = true
		return true, nil
	})
}
