package placement

import (
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// Interim is an earlier target of a slot that is still moving. The shards of blobs that were
// written while it held the slot may be nowhere else, so the row names it until the move is done.
type Interim struct {
	Slot int
	Disk DiskID
}

// MaxInterim bounds the interim disks of a row: margins enumerate their combinations.
const MaxInterim = 6

// SourcesOf returns the disks other than its holder that may have shards of a slot: the one that
// it is leaving, then its interim disks. It is empty unless the slot is moving.
func (p *PG) SourcesOf(slot int) []DiskID {
	if p.PrevOf(slot) == 0 {
		return nil
	}
	sources := []DiskID{p.Prev[slot]}
	for _, in := range p.Interim {
		if in.Slot == slot {
			sources = append(sources, in.Disk)
		}
	}
	return sources
}

// DisksOf returns the holder of a slot, then its sources.
func (p *PG) DisksOf(slot int) []DiskID {
	return append([]DiskID{p.Holders[slot]}, p.SourcesOf(slot)...)
}

// Sources returns the sources of all slots.
func (p *PG) Sources() (sources []DiskID) {
	for slot := range p.Prev {
		sources = append(sources, p.SourcesOf(slot)...)
	}
	return sources
}

// Redirected returns the row with the next generation in which a moving slot goes to another
// disk, and its present target is an interim disk; p is unchanged.
func (p *PG) Redirected(slot int, to DiskID) (PG, error) {
	if p.PrevOf(slot) == 0 || len(p.Interim) >= MaxInterim {
		return PG{}, store.Errorf(store.KindInvalid, "redirect move", "slot %d of group %d is not moving, or was redirected too often", slot, p.ID)
	}
	next, err := p.Begin(Move{PG: p.ID, Slot: slot, From: p.Holders[slot], To: to})
	if err != nil {
		return PG{}, err
	}
	next.Interim = append(next.Interim, Interim{Slot: slot, Disk: p.Holders[slot]})
	return next, nil
}

// Reversed returns the row with the next generation in which a moving slot goes back to one of its
// sources; p is unchanged. The target takes that source's place, so that what was written to it is
// copied back.
func (p *PG) Reversed(slot int, source DiskID) (PG, error) {
	if !slices.Contains(p.SourcesOf(slot), source) {
		return PG{}, store.Errorf(store.KindInvalid, "reverse move", "disk %d is no source of slot %d of group %d", source, slot, p.ID)
	}
	next := p.clone()
	if i := slices.Index(p.Interim, Interim{Slot: slot, Disk: source}); i >= 0 {
		next.Interim[i].Disk = p.Holders[slot]
	} else {
		next.Prev[slot] = p.Holders[slot]
	}
	next.Holders[slot] = source
	next.Gen++
	return next, nil
}
