package health

import (
	"slices"

	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// maxJournalReplicas is how many disks a journal segment has at most.
const maxJournalReplicas = 3

func noNode(placement.Node) bool { return false }

// retiredDisks returns the disks that were replaced, or removed with their nodes.
func (f *Facts) retiredDisks() map[placement.DiskID]bool {
	removed := map[uint32]bool{}
	for _, n := range f.Removed {
		removed[n.Id] = true
	}
	retired := map[placement.DiskID]bool{}
	for _, d := range f.Disks {
		if placement.AdminState(d.Admin) == placement.DiskRetired || removed[d.Node] {
			retired[placement.DiskID(d.Id)] = true
		}
	}
	return retired
}

// journalServes reports whether the journal of a disk can be read. A journal replica stays readable
// on a disk that is marked out.
func (o *Outlook) journalServes(d placement.DiskID) bool {
	beat := o.f.Beats[d]
	return o.disks[d] == diskServes && !o.retired[d] && (beat == nil || beat.Journal != nil)
}

// openSegment is a journal segment that the next owner of its volume has to fence.
type openSegment struct {
	disks []uint32
	owner placement.NodeID // 0: no node reports the volume
	// ownerless is set if the volume counts as having no owner now.
	ownerless bool
}

func (f *Facts) openSegments() (segments []openSegment) {
	for _, n := range f.Nodes {
		for _, j := range f.ReportOf(n.Id).GetOpenJournals() {
			segments = append(segments, openSegment{disks: j.Disks, owner: placement.NodeID(n.Id)})
		}
	}
	for _, disks := range f.Volumes.Unreported {
		segments = append(segments, openSegment{disks: disks, ownerless: true})
	}
	for _, disks := range f.Volumes.Standalone {
		segments = append(segments, openSegment{disks: disks})
	}
	return segments
}

// deadJournalDisks names the disks of open segments whose journals cannot be read.
func (o *Outlook) deadJournalDisks() (names []string) {
	named := map[uint32]bool{}
	for _, s := range o.f.openSegments() {
		for _, d := range s.disks {
			named[d] = true
		}
	}
	for _, d := range o.f.Disks {
		if named[d.Id] && !o.journalServes(placement.DiskID(d.Id)) {
			names = append(names, o.f.diskName(d))
		}
	}
	return names
}

// addJournals limits the margin to that of the volume writes that are not in blobs yet.
func (o *Outlook) addJournals() {
	for _, n := range o.f.Nodes {
		for _, j := range o.f.ReportOf(n.Id).GetJournals() {
			var copies placement.PG
			for _, d := range j.Disks[:min(len(j.Disks), maxJournalReplicas)] {
				copies.Holders = append(copies.Holders, placement.DiskID(d))
			}
			m := placement.BlobMargin(o.topo, 1, &copies, 0, o.journalServes)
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
	for _, s := range o.f.openSegments() {
		ownerLost := s.ownerless || slices.Contains(loss.Nodes, uint32(s.owner))
		unreadable := o.strands(s.disks, ownerLost, noNode)
		o.volumesUnreadable = o.volumesUnreadable || unreadable
		o.VolumesWait = o.VolumesWait || unreadable || ownerLost && !o.canTakeOver(s.disks, o.replicasLeft(s.disks, noNode))
	}
	if o.f.Volumes.Unknown {
		o.Data.limitTo(noMargin)
		o.volumesUnreadable = true
	}
}

// addUnownedWrites allows for the large writes of volumes without an owner. They are in blobs that
// only the journal refers to, and no report says which shards those lack.
func (o *Outlook) addUnownedWrites() {
	if len(o.f.Volumes.Unowned) == 0 {
		return
	}
	for _, m := range o.unflushedBlobMargins() {
		o.Data.limitTo(atLeast(m, noMargin))
		o.volumesUnreadable = o.volumesUnreadable || m.Disks < 0
	}
}

// unflushedBlobMargins returns, by policy, what a blob survives of which only its acknowledgement is known.
func (o *Outlook) unflushedBlobMargins() (margins []placement.Margin) {
	margin := func(p placement.Policy, pg *placement.PG) placement.Margin {
		return o.byAckRule(p, pg, o.backlog.damaged[pg.ID])
	}
	for i, h := range placement.MarginsBy(o.f.Policies, o.f.PGs, o.used, margin) {
		if h.Rows > 0 && o.f.Policies[i].Class == store.ClassStandard {
			margins = append(margins, h.Margin)
		}
	}
	return margins
}

// UnflushedBlobsSurvive reports whether the blobs that only a journal refers to can be read after a
// loss, whichever shards they were acknowledged without.
func (f *Facts) UnflushedBlobsSurvive(loss Loss) bool {
	o, err := f.Outlook(loss)
	return err == nil && !slices.ContainsFunc(o.unflushedBlobMargins(), func(m placement.Margin) bool { return m.Disks < 0 })
}

// toFence returns how many replicas of an open segment a new owner must reach.
func toFence(replicas []uint32) int { return max(len(replicas)-1, 1) }

// canTakeOver reports whether a new owner can recover a segment of which so many replicas are left.
// If it cannot fence enough of them, it waits for all but those on retired disks.
func (o *Outlook) canTakeOver(replicas []uint32, left int) bool {
	if left >= toFence(replicas) {
		return true
	}
	awaited := slices.DeleteFunc(slices.Clone(replicas), o.isRetired)
	return left > 0 && left == len(awaited)
}

func (o *Outlook) isRetired(disk uint32) bool { return o.retired[placement.DiskID(disk)] }

// strands reports whether an open journal segment keeps its volume from being read without the
// lost nodes. While its group has a quorum a volume needs an owner. Without a quorum it is read
// from any one replica of each open segment.
func (o *Outlook) strands(replicas []uint32, ownerLost bool, lost func(placement.Node) bool) bool {
	switch left := o.replicasLeft(replicas, lost); {
	case o.canTakeOver(replicas, left):
		return false
	case left == 0:
		return ownerLost || o.someGroup(false, lost)
	}
	return ownerLost && o.someGroup(true, lost)
}

func (o *Outlook) replicasLeft(replicas []uint32, lost func(placement.Node) bool) (left int) {
	for _, d := range replicas {
		if n, _ := o.topo.NodeOf(placement.DiskID(d)); o.journalServes(placement.DiskID(d)) && !lost(n) {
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
	for _, s := range o.f.openSegments() {
		m := o.Data.margin
		m.After[2] = -1
		m.After[0] = o.nodesBeforeStranding(s, "", m.After[0])
		for _, zone := range o.topo.Zones() {
			m.After[1] = o.nodesBeforeStranding(s, zone, m.After[1])
		}
		switch {
		case m.After[0] < 0: // the volume cannot be read now
			m = noMargin
		case m.After[0] == 0: // the promise of a zone would include each of its nodes
			m.After[1] = -1
		}
		o.Data.limitTo(m)
	}
}

// nodesBeforeStranding returns how many nodes, up to most, may be lost on top of a zone before a
// volume cannot be read. It tries each subset of the segment's replicas and the volume's owner,
// with and without the rest of the zone: a smaller loss can be worse, because it leaves a quorum.
func (o *Outlook) nodesBeforeStranding(s openSegment, zone string, most int) int {
	owner, owned := o.topo.Node(s.owner)
	replicas := s.disks[:min(len(s.disks), maxJournalReplicas)]
	for subset := range 1 << (len(replicas) + 1) {
		var chosen []placement.NodeID
		extra := 0
		add := func(n placement.Node) {
			if n.Zone != zone && !slices.Contains(chosen, n.ID) {
				extra++
			}
			chosen = append(chosen, n.ID)
		}
		if owned && subset&(1<<len(replicas)) != 0 {
			add(owner)
		}
		for i, d := range replicas {
			if n, known := o.topo.NodeOf(placement.DiskID(d)); known && subset&(1<<i) != 0 {
				add(n)
			}
		}
		strands := func(lost func(placement.Node) bool) bool {
			return o.strands(replicas, s.ownerless || owned && lost(owner), lost)
		}
		alone := func(n placement.Node) bool { return slices.Contains(chosen, n.ID) }
		withZone := func(n placement.Node) bool { return n.Zone == zone || alone(n) }
		if extra <= most && (strands(alone) || strands(withZone)) {
			most = extra - 1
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
