package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

var _ store.Renumberer = (*Machine)(nil)

// Renumber implements [store.Renumberer].
func (*Machine) Renumber(tx store.Txn, e store.Era) error {
	l, err := layoutOf(tx)
	if err != nil {
		return err
	}
	l.Era = max(l.Era, e)
	tx.Put(machine.ColLayout, rangeKey(tx), nil, machine.Encode(&l))
	return nil
}

// skipRetired moves the filesystem's counters past the earlier generations and the renewed regions.
func skipRetired(l machine.Layout, f *fsRec) {
	if l.Era == 0 {
		return
	}
	f.block = max(f.block, uint64((machine.Ino(l.Era)*machine.EraSize+machine.RenewedRegions*machine.RegionSize)>>machine.BlockBits)-1)
	f.session = max(f.session, machine.SessionID(l.Era.First()))
}

// skipRetiredSnapshots does the same for the numbers and the slots of snapshots.
func skipRetiredSnapshots(l machine.Layout, s *newestRec) {
	if first := machine.SnapshotID(l.Era.First()); s.last < first {
		s.last = first
		s.slot = (s.slot + machine.Slots/2) & machine.SlotMask
	}
}

// drawRenewed draws blocks in place of a retired region. Before the first of them the root's range,
// which may be in a group that lost nothing, learns how far the numbers now go.
func (c *change) drawRenewed(retired machine.Ino, count uint32) (machine.Ino, error) {
	region := c.layout.Renewed(retired)
	first, err := c.drawBlocks(region, count)
	if err != nil || first != region {
		return first, err
	}
	_, err = c.drawLast(0)
	return first, err
}

// retireBlock makes a directory draw a new block for its next file, if its own is retired.
func (c *change) retireBlock(dir *inode) {
	if c.layout.Retired(dir.Next) {
		dir.Next &^= machine.BlockMask
	}
}

// retiredSession reports whether a session was opened in an earlier generation. It may have lost
// locks and leases, so it can neither act nor renew, and ends when its lease has run out. Only the
// root's range decides that, because it numbers the next session.
func (v view) retiredSession(id machine.SessionID) bool {
	return id != 0 && uint64(id) < v.layout.Era.First() && v.local(machine.Root)
}
