package health

import (
	"math/bits"
	"time"

	"github.com/cairn-storage/cairn/placement"
)

// lateAfter is the age from which a shard in the backlog is missing rather than late.
const lateAfter = 20 * time.Second

var (
	// noMargin is the margin of what can be read now and survives no loss.
	noMargin = placement.Margin{After: [3]int{0, -1, -1}}
	// noPromise is the margin of what may be unreadable.
	noPromise = placement.Margin{After: [3]int{-1, -1, -1}, Disks: -1}
)

// atLeast combines two lower bounds of the same margin.
func atLeast(m, bound placement.Margin) placement.Margin {
	for z := range m.After {
		m.After[z] = max(m.After[z], bound.After[z])
	}
	m.Disks = max(m.Disks, bound.Disks)
	return m
}

// worstBlob returns what every acknowledged blob of a placement group is known to survive. Reports
// name damage by slot and not by blob, so any blob is assumed to have all of it.
func (o *Outlook) worstBlob(p placement.Policy, pg *placement.PG) placement.Margin {
	damaged := o.backlog.damaged[pg.ID] | o.backlog.uncomparedIn(pg)
	lacking := func(slots uint16) placement.Margin {
		return placement.BlobMargin(o.topo, int(p.K), pg, slots|damaged, o.serves)
	}
	m := lacking(0)
	for _, missing := range o.backlog.missing[pg.ID] {
		m = m.And(lacking(missingIn(pg, missing)))
	}
	if slots := o.backlog.unlistedIn(pg); slots != 0 {
		m = m.And(atLeast(lacking(slots), o.byAckRule(p, pg, damaged)))
	}
	return m
}

// byAckRule returns what a blob survives whichever shards it lacks. No write is acknowledged unless
// it survives the loss of one node, or of one disk if its policy promises no more.
func (o *Outlook) byAckRule(p placement.Policy, pg *placement.PG, damaged uint16) placement.Margin {
	byNode := p.AckLevel(pg) >= placement.LevelNode
	lost := map[uint32]bool{}
	for i := range pg.Holders {
		for _, d := range pg.DisksOf(i) {
			if o.serves(d) && damaged&(1<<i) == 0 {
				continue
			}
			domain := uint32(d)
			if n, _ := o.topo.NodeOf(d); byNode {
				domain = uint32(n.ID)
			}
			lost[domain] = true
		}
	}
	switch {
	case len(lost) > 1:
		return noPromise
	case len(lost) == 1:
		return noMargin
	case byNode:
		return placement.Margin{After: [3]int{1, -1, -1}, Disks: 1}
	}
	return placement.Margin{After: noMargin.After, Disks: 1}
}

// unreadable reports whether some blobs of a placement group are known to have too few shards.
func (o *Outlook) unreadable(p placement.Policy, pg *placement.PG) bool {
	tooFew := func(slots uint16) bool {
		return placement.BlobMargin(o.topo, int(p.K), pg, slots, o.mayServe).Disks < 0
	}
	for _, m := range o.backlog.missing[pg.ID] {
		// An entry with more slots than the code can spare lists slots that moved during the write.
		// They need a check, and are not known to be missing.
		acknowledged := bits.OnesCount16(missingIn(pg, m)) <= int(p.M)
		if acknowledged && o.f.Now.Sub(time.UnixMilli(m.OldestMs)) > lateAfter && tooFew(missingIn(pg, m)) {
			return true
		}
	}
	return tooFew(0)
}
