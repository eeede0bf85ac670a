package health

import (
	"slices"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// writeTarget says which disks a writer can use.
type writeTarget struct {
	works func(placement.DiskID) bool
	full  func(placement.DiskID) bool
}

func (o *Outlook) full(d placement.DiskID) bool {
	return o.f.Beats[d].GetHealth() == uint32(data.Full) && !o.starved(d) && o.topo.Counted(d)
}

// starved reports whether a disk rejects writes for lack of descriptors or memory. Writers treat
// it as down.
func (o *Outlook) starved(d placement.DiskID) bool { return o.f.Beats[d].GetStarved() }

// avoided reports whether a disk's heartbeat tells writers to treat it as down.
func (o *Outlook) avoided(d placement.DiskID) bool { return o.starved(d) || o.f.Beats[d].GetHung() }

// works reports whether a disk takes writes if it has room.
func (o *Outlook) works(d placement.DiskID) bool { return o.serves(d) && !o.avoided(d) }

// stillTried reports whether writers may send shards to a disk that does not serve.
func (o *Outlook) stillTried(d placement.DiskID) bool {
	return (o.disks[d] == diskHung || o.disks[d] == diskDoubtful) && o.topo.Counted(d) && !o.avoided(d)
}

func neverFull(placement.DiskID) bool { return false }

// TakesData reports whether the standard class is known to accept new blobs of any size.
func (o *Outlook) TakesData() bool { return o.takesData(writeTarget{o.works, o.full}, 0) }

// TakesDataGivenRoom is [Outlook.TakesData] as if no disk were full.
func (o *Outlook) TakesDataGivenRoom() bool { return o.takesData(writeTarget{o.works, neverFull}, 0) }

// OutlivedItsCodes reports whether the disks that are not marked out are too few for the codes of the
// standard class, so that it takes no data even if they all work.
func (o *Outlook) OutlivedItsCodes() bool {
	return o.topo != nil && !o.takesData(writeTarget{o.topo.Counted, neverFull}, 0)
}

// PolicyTakesData reports whether a policy is known to accept new blobs.
func (o *Outlook) PolicyTakesData(p placement.Policy) bool {
	return o.policyTakesData(p, writeTarget{o.works, o.full}, 0)
}

// rejectsData reports whether the standard class is known to reject new blobs.
func (o *Outlook) rejectsData() bool {
	mayWork := func(d placement.DiskID) bool { return o.disks[d] >= diskDoubtful && o.topo.Counted(d) && !o.avoided(d) }
	return !o.takesData(writeTarget{mayWork, o.full}, 0)
}

// takesDataAfter reports whether the standard class is known to accept new blobs after the loss of
// any zone, if zone is set, and of any so many nodes.
func (o *Outlook) takesDataAfter(zone bool, nodes int) bool {
	if !zone || o.topo == nil {
		return o.takesData(writeTarget{o.works, o.full}, nodes)
	}
	for _, lost := range o.topo.Zones() {
		remains := func(d placement.DiskID) bool {
			n, _ := o.topo.NodeOf(d)
			return n.Zone != lost && o.works(d)
		}
		if !o.takesData(writeTarget{remains, o.full}, nodes) {
			return false
		}
	}
	return true
}

// needsEveryDisk reports whether the standard class has the code of one machine, and the loss of
// some drive would stop its writes even if no disk were full.
func (o *Outlook) needsEveryDisk() bool {
	code, _ := placement.Select(o.f.Policies, store.ClassStandard, store.MaxBlob)
	if code.Level != placement.LevelDisk || o.topo == nil {
		return false
	}
	drives := o.f.sharedDrives()
	return slices.ContainsFunc(o.topo.Disks(), func(lost placement.Disk) bool {
		lostDrive, known := drives[lost.ID]
		remains := func(d placement.DiskID) bool {
			return d != lost.ID && (!known || drives[d] != lostDrive) && o.works(d)
		}
		return !o.takesData(writeTarget{remains, neverFull}, 0)
	})
}

// takesData reports whether small and large blobs can be written after the loss of any so many nodes.
func (o *Outlook) takesData(to writeTarget, nodes int) bool {
	copies, formed := placement.Select(o.f.Policies, store.ClassStandard, 1)
	if !formed || o.topo == nil {
		return true // there is nothing to judge
	}
	code, _ := placement.Select(o.f.Policies, store.ClassStandard, store.MaxBlob)
	remains := o.topo.Counted
	if code.YieldsToCopies() {
		remains = func(d placement.DiskID) bool { return to.works(d) || o.stillTried(d) }
	}
	if !o.policyTakesData(code, writeTarget{remains, neverFull}, 0) {
		code = copies // as the writer does
	}
	return o.policyTakesData(copies, to, nodes) && o.policyTakesData(code, to, nodes)
}

// policyTakesData looks for one placement group that accepts blobs after the loss of any so many nodes.
func (o *Outlook) policyTakesData(p placement.Policy, to writeTarget, nodes int) bool {
	hasRoom := func(pg placement.PG) bool {
		return pg.Policy == p.ID && pg.State == placement.StateOpen && !slices.ContainsFunc(pg.Holders, to.full)
	}
	// Fallback groups stand in for disks that are down, not for full ones.
	if !slices.ContainsFunc(o.f.PGs, func(pg placement.PG) bool { return hasRoom(pg) && pg.Class == placement.PGNormal }) {
		return false
	}
	return slices.ContainsFunc(o.f.PGs, func(pg placement.PG) bool {
		if !hasRoom(pg) || pg.Target != nil {
			return false
		}
		pg.Prev = nil // new shards go to the holders
		whole := slotsOn(&pg, to.works) == p.All()
		if whole && !p.Acked(&pg, o.topo, p.All()) {
			return false // repairs have left it in too few zones or nodes
		}
		if p.PartialLevel() == placement.LevelDisk {
			// A write with shards missing must survive the loss of one more disk.
			return whole && nodes == 0 || placement.BlobMargin(o.topo, int(p.K)+1, &pg, 0, to.works).After[0] >= nodes
		}
		// A write with shards missing must survive the loss of one more node.
		return whole && nodes == 0 || placement.BlobMargin(o.topo, int(p.K), &pg, 0, to.works).After[0] > nodes
	})
}
