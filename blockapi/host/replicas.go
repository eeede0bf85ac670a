package host

import "slices"

// JournalReplicas returns the distinct sets of disks that hold unflushed writes of the volumes
// that this process owns.
func (h *Host) JournalReplicas() (sets [][]uint32) {
	for _, p := range h.all() {
		for _, disks := range p.stats().Replicas {
			sets = append(sets, slices.Sorted(slices.Values(disks)))
		}
	}
	slices.SortFunc(sets, slices.Compare)
	return slices.CompactFunc(sets, slices.Equal)
}
