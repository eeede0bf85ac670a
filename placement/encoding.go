package placement

import "slices"

// Encoding tells apart the sets of shards that one blob has in its life: 0 is that of the
// code which its group was built for, any other is the k of a code that the group was
// re-encoded into. The bytes of a shard follow from payload, k and slot, so shards of one
// name are equal whoever wrote them and when.
type Encoding uint8

// Index returns the number by which disks know the shards of a slot.
func (e Encoding) Index(slot int) uint8 { return uint8(int(e)*MaxShards + slot) }

// SplitIndex is the inverse of [Encoding.Index].
func SplitIndex(index uint8) (e Encoding, slot int) {
	return Encoding(index / MaxShards), int(index % MaxShards)
}

// Target is what a group is being re-encoded into. Nothing is read from it, and nothing
// depends on it, before [PG.Switched]. It is never changed.
type Target struct {
	Policy   PolicyID
	Encoding Encoding
	Holders  []DiskID
}

// Slot returns the slot of a shard; ok is false if it is none of the row's encoding.
func (p *PG) Slot(index uint8) (slot int, ok bool) {
	e, slot := SplitIndex(index)
	return slot, e == p.Encoding && slot < len(p.Holders)
}

// Needs reports whether a disk has to keep a shard: it holds the slot, hands it over, or is
// its target. Shards of an encoding above all that the group has had are kept anywhere: if the
// row is from a backup, they may be all there is.
func (p *PG) Needs(d DiskID, index uint8) bool {
	e, slot := SplitIndex(index)
	at := func(disks []DiskID) bool { return slot < len(disks) && disks[slot] == d }
	switch {
	case p.Target != nil && p.Target.Encoding == e && at(p.Target.Holders):
		return true
	case e != p.Encoding:
		return e > max(p.Encoding, p.Highest)
	}
	return at(p.Holders) || at(p.Prev) || slices.Contains(p.Interim, Interim{Slot: slot, Disk: d})
}

// Targeted returns the row with the next generation that takes no new blobs and is to be
// re-encoded into a policy, on these disks; p is unchanged.
func (p *PG) Targeted(to Policy, holders []DiskID) PG {
	next := p.clone()
	next.Target = &Target{Policy: to.ID, Encoding: Encoding(to.K), Holders: holders}
	if old := p.Target; old != nil && old.Encoding != next.Target.Encoding && old.Encoding > max(p.Encoding, p.Highest) {
		next.Highest = old.Encoding // or its abandoned shards would be kept for ever
	}
	next.Gen++
	return next
}

// Switched returns the row with the next generation that is an open, normal row of its
// target, which it must have; p is unchanged.
func (p *PG) Switched() PG {
	next := PG{ID: p.ID, Gen: p.Gen + 1, Policy: p.Target.Policy, Encoding: p.Target.Encoding, Holders: p.Target.Holders}
	if highest := max(p.Encoding, p.Highest); highest > next.Encoding {
		next.Highest = highest
	}
	return next
}

// Listable reports whether the holders that count have a shard of every acknowledged blob of the
// row between them. Such a blob has k+1 shards, or all if the code has no parity.
func Listable(t *Topology, p Policy, pg *PG) bool {
	lost := 0
	for _, d := range pg.Holders {
		if !t.Counted(d) {
			lost++
		}
	}
	return lost <= min(int(p.K), p.N()-1)
}
