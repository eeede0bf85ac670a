package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// same reports whether the row says to snapshots what it said before: leases and tiers are
// nothing to them.
func (x *inode) same() bool {
	if x.row == nil {
		return false
	}
	a, b := x.InodeRec, *x.row
	for _, r := range []*machine.InodeRec{&a, &b} {
		r.Flags &^= machine.FlagLease | machine.FlagWriter | machine.FlagTier
		r.Lent, r.TierRec = false, machine.TierRec{}
	}
	return a == b
}

// stale is the error of a request for an inode that is gone. It is never "not
// found": the caller walks the path again, and finds what has taken the place.
func stale(n machine.Ino) error {
	return machine.Hinted(machine.Refuse(store.KindNotFound, machine.ReasonStale, "%v", n), "look its path up again")
}

// inode reads an inode. A damaged number is not told from one that is gone.
func (v view) inode(n machine.Ino) (*machine.InodeRec, error) {
	b, ok, err := v.rd.Get(machine.ColInode, n.Key(), nil)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, stale(n)
	}
	r := &machine.InodeRec{}
	r.Ino = n
	return r, machine.DecodeRow(b, r, "inode row")
}
