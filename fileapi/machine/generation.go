package machine

import "github.com/cairn-storage/cairn/store"

// Mounts remember the inodes, sessions and snapshots of log entries that a recovery has lost. A
// filesystem has a counter in every directory, too many to rewrite, so each range only records the
// generation in its [Layout]. A counter moves when it is next used.
//
// Each generation has eraSize inode numbers. Its first renewedRegions regions take over from the
// regions of earlier generations, and the rest is drawn as usual.
const (
	eraSize        = 256 * regionSize
	renewedRegions = spreadRegions + 1
)

var _ store.Renumberer = (*Machine)(nil)

// Renumber implements [store.Renumberer].
func (*Machine) Renumber(tx store.Txn, e store.Era) error {
	l, err := layoutOf(tx)
	if err != nil {
		return err
	}
	l.era = max(l.era, e)
	tx.Put(colLayout, rangeKey(tx), nil, encode(&l))
	return nil
}

// retired reports whether an inode number belongs to an earlier generation.
func (l Layout) retired(n Ino) bool { return n < Ino(l.era)*eraSize }

// renewed returns the region that takes over from a retired one.
func (l Layout) renewed(region Ino) Ino {
	return Ino(l.era)*eraSize + region/regionSize%renewedRegions*regionSize
}

// skipRetired moves the filesystem's counters past the earlier generations and the renewed regions.
func (l Layout) skipRetired(f *fsRec) {
	if l.era == 0 {
		return
	}
	f.block = max(f.block, uint64((Ino(l.era)*eraSize+renewedRegions*regionSize)>>blockBits)-1)
	f.session = max(f.session, SessionID(l.era.First()))
}

// skipRetiredSnapshots does the same for the numbers and the slots of snapshots.
func (l Layout) skipRetiredSnapshots(s *newestRec) {
	if first := SnapshotID(l.era.First()); s.last < first {
		s.last, s.slot = first, (s.slot+slots/2)&slotMask
	}
}

// drawRenewed draws blocks in place of a retired region. Before the first of them the root's range,
// which may be in a group that lost nothing, learns how far the numbers now go.
func (c *change) drawRenewed(retired Ino, count uint32) (Ino, error) {
	region := c.layout.renewed(retired)
	first, err := c.drawBlocks(region, count)
	if err != nil || first != region {
		return first, err
	}
	_, err = c.drawLast(0)
	return first, err
}

// nextVersion returns the version of an inode's next change. Caches and ETags are keyed by it.
func (l Layout) nextVersion(a *Attr) uint64 {
	if l.retired(a.Ino) {
		return max(a.Version, l.era.First()) + 1
	}
	return a.Version + 1
}

// retireBlock makes a directory draw a new block for its next file, if its own is retired.
func (c *change) retireBlock(dir *inode) {
	if c.layout.retired(dir.next) {
		dir.next &^= blockMask
	}
}

// retiredSession reports whether a session was opened in an earlier generation. It may have lost
// locks and leases, so it can neither act nor renew, and ends when its lease has run out. Only the
// root's range decides that, because it numbers the next session.
func (v view) retiredSession(id SessionID) bool {
	return id != 0 && uint64(id) < v.layout.era.First() && v.local(Root)
}
