package host

import (
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// Journals describes the journals of the volumes that a process owns.
type Journals struct {
	Process    string
	Unflushed  [][]uint32     // the distinct sets of disks that hold unflushed writes
	Open       [][]uint32     // the distinct sets that may get the next writes
	Incomplete []store.Placed // the blobs with missing shards that only a journal refers to
	// Abandoned has, by volume, the epoch that the process has not managed to open or close. The volume's
	// row may still name the process as its owner.
	Abandoned map[string]uint64
}

// Journals returns the present state of this process's journals.
func (h *Host) Journals() Journals {
	j := Journals{Process: h.self, Abandoned: map[string]uint64{}}
	for _, p := range h.all() {
		s := p.stats()
		j.Unflushed = append(j.Unflushed, s.Replicas...)
		j.Open = append(j.Open, s.Open...)
		j.Incomplete = append(j.Incomplete, s.Incomplete...)
	}
	j.Unflushed, j.Open = distinctSets(j.Unflushed), distinctSets(j.Open)
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, epoch := range h.mu.abandoned {
		j.Abandoned[id.String()] = epoch
	}
	return j
}

// setAbandoned records whether a volume has a journal that this process has not opened or flushed.
func (h *Host) setAbandoned(id catalog.VolumeID, epoch uint64, abandoned bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !abandoned {
		delete(h.mu.abandoned, id)
		return
	}
	h.mu.abandoned[id] = epoch
}

// forgetAbandoned drops the record of an abandoned volume if it is older than the given epoch.
func (h *Host) forgetAbandoned(id catalog.VolumeID, epoch uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.mu.abandoned[id] < epoch {
		delete(h.mu.abandoned, id)
	}
}

func distinctSets(sets [][]uint32) [][]uint32 {
	for i, disks := range sets {
		sets[i] = slices.Sorted(slices.Values(disks))
	}
	slices.SortFunc(sets, slices.Compare)
	return slices.CompactFunc(sets, slices.Equal)
}
