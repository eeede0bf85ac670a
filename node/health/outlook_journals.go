package health

import (
	"slices"

	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
)

// maxJournalReplicas is how many disks a journal segment has at most.
const maxJournalReplicas = 3

func noNode(placement.Node) bool { return false }

// addJournals limits the margin to that of the volume writes that are not in blobs yet.
func (o *Outlook) addJournals() {
	// A journal replica stays readable on a disk that is marked out.
	serves := func(d placement.DiskID) bool { return o.disks[d] == diskServes }
	for _, n := range o.f.Nodes {
		for _, j := range o.f.ReportOf(n.Id).GetJournals() {
			var copies placement.PG
			for _, d := range j.Disks[:min(len(j.Disks), maxJournalReplicas)] {
				copies.Holders = append(copies.Holders, placement.DiskID(d))
			}
			m := placement.BlobMargin(o.topo, 1, &copies, 0, serves)
			if o.Data.journals != nil {
				m = m.And(*o.Data.journals)
			}
			o.Data.journals = &m
		}
	}
	if m := o.Data.journals; m != nil {
		o.Data.limitTo(atLeast(*m, noMargin)) // the volume's owner has the writes in memory
	}
}

// Journals returns what unflushed volume writes survive; ok is false if there are none.
func (o *Outlook) Journals() (m placement.Margin, ok bool) {
	if o.Data.journals == nil {
		return m, false
	}
	return *o.Data.journals, true
}

// addLostVolumes finds the open volumes that cannot be written or read after a loss.
func (o *Outlook) addLostVolumes(loss Loss) {
	for _, n := range o.f.Nodes {
		ownerLost := slices.Contains(loss.Nodes, n.Id)
		for _, j := range o.f.ReportOf(n.Id).GetOpenJournals() {
			unreadable := o.strands(j.Disks, ownerLost, noNode)
			o.volumesUnreadable = o.volumesUnreadable || unreadable
			o.VolumesWait = o.VolumesWait || unreadable || ownerLost && o.replicasLeft(j.Disks, noNode) < toFence(j.Disks)
		}
	}
}

// toFence returns how many replicas of an open segment a new owner must reach.
func toFence(replicas []uint32) int { return max(len(replicas)-1, 1) }

// strands reports whether an open journal segment keeps its volume from being read without the
// lost nodes. While its group has a quorum a volume needs an owner. Without a quorum it is read
// from any one replica of each open segment.
func (o *Outlook) strands(replicas []uint32, ownerLost bool, lost func(placement.Node) bool) bool {
	switch left := o.replicasLeft(replicas, lost); {
	case left >= toFence(replicas):
		return false
	case left == 0:
		return ownerLost || o.someGroup(false, lost)
	}
	return ownerLost && o.someGroup(true, lost)
}

func (o *Outlook) replicasLeft(replicas []uint32, lost func(placement.Node) bool) (left int) {
	for _, d := range replicas {
		if n, _ := o.topo.NodeOf(placement.DiskID(d)); o.disks[placement.DiskID(d)] == diskServes && !lost(n) {
			left++
		}
	}
	return left
}

// someGroup reports whether some metadata group keeps, or else loses, its quorum without the lost nodes.
func (o *Outlook) someGroup(keepsQuorum bool, lost func(placement.Node) bool) bool {
	return slices.ContainsFunc(o.Metadata.Groups, func(g Group) bool {
		left := slices.DeleteFunc(g.atLeast(votes), func(id uint32) bool {
			n, _ := o.topo.Node(placement.NodeID(id))
			return lost(n)
		})
		return g.ID != uint32(root.Group) && keepsQuorum == (len(left) >= placement.Majority(len(g.voters)))
	})
}

// addTakeovers limits the margin to the losses after which every open volume can still be read.
func (o *Outlook) addTakeovers() {
	for _, n := range o.f.Nodes {
		owner, _ := o.topo.Node(placement.NodeID(n.Id))
		for _, j := range o.f.ReportOf(n.Id).GetOpenJournals() {
			m := o.Data.margin
			m.After[2] = -1
			m.After[0] = o.nodesBeforeStranding(owner, j.Disks, "", m.After[0])
			for _, zone := range o.topo.Zones() {
				m.After[1] = o.nodesBeforeStranding(owner, j.Disks, zone, m.After[1])
			}
			o.Data.limitTo(m)
		}
	}
}

// nodesBeforeStranding returns how many nodes, up to most, may be lost on top of a zone before a
// volume cannot be read. It tries each subset of the segment's replicas and the volume's owner.
func (o *Outlook) nodesBeforeStranding(owner placement.Node, replicas []uint32, zone string, most int) int {
	replicas = replicas[:min(len(replicas), maxJournalReplicas)]
	for subset := range 1 << (len(replicas) + 1) {
		var extra []placement.NodeID
		add := func(n placement.Node) {
			if n.Zone != zone && !slices.Contains(extra, n.ID) {
				extra = append(extra, n.ID)
			}
		}
		if subset&(1<<len(replicas)) != 0 {
			add(owner)
		}
		for i, d := range replicas {
			if n, known := o.topo.NodeOf(placement.DiskID(d)); known && subset&(1<<i) != 0 {
				add(n)
			}
		}
		lost := func(n placement.Node) bool { return n.Zone == zone || slices.Contains(extra, n.ID) }
		if len(extra) <= most && o.strands(replicas, lost(owner), lost) {
			most = len(extra) - 1
		}
	}
	return most
}

// VolumesReadable reports whether the journals let all volumes be read.
func (o *Outlook) VolumesReadable() bool {
	if m, ok := o.Journals(); ok && m.Disks < 0 {
		return false
	}
	return !o.volumesUnreadable
}
