package host

import "slices"

// JournalReplicas returns the distinct sets of disks that hold unflushed writes of the volumes
// that this process owns, and the sets that those volumes may write to next.
func (h *Host) JournalReplicas() (unflushed, open [][]uint32) {
	for _, p := range h.all() {
		s := p.stats()
		unflushed = append(unflushed, s.Replicas...)
		open = append(open, s.Open...)
	}
	return distinctSets(unflushed), distinctSets(open)
}

func distinctSets(sets [][]uint32) [][]uint32 {
	for i, disks := range sets {
		sets[i] = slices.Sorted(slices.Values(disks))
	}
	slices.SortFunc(sets, slices.Compare)
	return slices.CompactFunc(sets, slices.Equal)
}
