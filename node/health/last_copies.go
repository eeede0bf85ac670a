package health

import (
	"slices"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// LastCopies is the acknowledged data that may be unreadable without some nodes or disks. Every
// command that gives up a node or disk without a recovery goes by it.
type LastCopies struct {
	// Groups counts the placement groups in which a blob may keep too few shards, including the
	// blobs that were written with shards missing.
	Groups int
	// Journals names the volumes with a journal segment that no remaining disk has.
	Journals []string
	// Unproven names the other volumes whose unflushed writes the facts do not vouch for. Only
	// their journals say which blobs they need, so the caller must read them.
	Unproven []string
}

// LastCopies computes which data depends on the lost nodes and disks, given all that are down.
func (f *Facts) LastCopies(loss Loss, journals VolumeJournals) (last LastCopies, err error) {
	o, err := f.Outlook(loss)
	if err != nil {
		return last, err
	}
	lost := f.disksOf(loss)
	if len(lost) == 0 {
		return last, nil
	}
	groups, unflushedBlobs := o.groupsThatNeed(lost)
	last.Groups = groups
	last.Journals = f.LastJournalCopies(journals, loss)
	unproven := journals.with(func(segment []uint32) bool {
		// A sealed segment may be incomplete on one replica.
		return unflushedBlobs || overlap(segment, lost) && o.replicasLeft(segment, noNode) < len(segment)-1
	})
	last.Unproven = slices.DeleteFunc(unproven, func(volume string) bool { return slices.Contains(last.Journals, volume) })
	return last, nil
}

// groupsThatNeed counts the placement groups that may need the lost disks for a blob that a row or a
// volume's owner lists. unflushedBlobs is set if one may need them for a blob that only a journal names.
func (o *Outlook) groupsThatNeed(lost []uint32) (groups int, unflushedBlobs bool) {
	policies := map[placement.PolicyID]placement.Policy{}
	for _, p := range o.f.Policies {
		policies[p.ID] = p
	}
	used := o.f.used()
	for i := range o.f.PGs {
		pg := &o.f.PGs[i]
		p := policies[pg.Policy]
		if pg.State == placement.StateRetired || !used(pg) {
			continue
		}
		onLost := slotsOn(pg, func(d placement.DiskID) bool { return slices.Contains(lost, uint32(d)) }) != 0
		// A blob in the backlog may have a shard on a disk that has left its group since the write.
		if (onLost || len(o.backlog.missing[pg.ID]) > 0) && o.worstBlob(p, pg).Disks < 0 {
			groups++
		}
		if onLost && p.Class == store.ClassStandard && o.byAckRule(p, pg, o.backlog.damaged[pg.ID]).Disks < 0 {
			unflushedBlobs = true
		}
	}
	return groups, unflushedBlobs
}

// disksOf returns the lost disks and those of the lost nodes.
func (f *Facts) disksOf(loss Loss) []uint32 {
	lost := slices.Clone(loss.Disks)
	for _, d := range f.Disks {
		if slices.Contains(loss.Nodes, d.Node) {
			lost = append(lost, d.Id)
		}
	}
	return lost
}
