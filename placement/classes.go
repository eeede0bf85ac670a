package placement

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// widePolicy is the standard's kind of code with up to [MaxShards] shards, for data that
// is seldom read. It leaves a node of each zone (a disk of a single node) to spare: a code
// that needed all of them would keep any from being drained, even while it holds nothing.
func widePolicy(zones []zoneShape) Policy {
	spare := slices.Clone(zones)
	for i := range spare {
		spare[i].nodes = max(spare[i].nodes-1, 1)
	}
	if len(zones) == 1 && zones[0].nodes == 1 {
		spare[0].perNode = max(spare[0].perNode-1, 1)
	}
	p := standardPolicy(spare, MaxShards)
	p.Class = store.ClassWide
	return p
}

// archivePolicy is the code of least overhead for the archive disks, if there are any.
func archivePolicy(t *Topology) (Policy, bool) {
	zones := shapes(t, anywhere(store.ClassArchive))
	if len(zones) == 0 {
		return Policy{}, false
	}
	p := standardPolicy(zones, maxChosen)
	if wide := widePolicy(zones); wide.Overhead() < p.Overhead() {
		p = wide
	}
	p.Class = store.ClassArchive
	return p, true
}

// safeAs reports whether p survives what std does, up to what the standard class aims at:
// a zone and one more node, two nodes, two disks.
func safeAs(t *Topology, p, std Policy) bool {
	has, err := Promise(t, p)
	if err != nil {
		return false
	}
	want, err := Promise(t, std)
	return err == nil && has.After[1] >= min(want.After[1], 1) && has.After[0] >= min(want.After[0], 2) && has.Disks >= min(want.Disks, 2)
}

// NamedZone returns the zone in which new blobs of the one-zone class are kept, if one was named.
func NamedZone(policies []Policy) string {
	p, _ := Select(policies, store.ClassOneZone, store.MaxBlob)
	return p.Zone
}

// NameZone returns a one-zone policy in the zone of that name, numbered behind policies,
// which survives the loss of a node. It takes the new blobs of its class and replaces no
// other: what is stored stays where it is. The error is of [store.KindInvalid] unless two
// nodes of the zone take shards.
func NameZone(t *Topology, policies []Policy, zone string) (Policy, error) {
	h, ok := inZone(t, zone)
	if !ok || shapes(t, h)[0].nodes < 2 {
		return Policy{}, &store.Error{
			Op: "name the zone of the one-zone class", Kind: store.KindInvalid, Reason: "too-few-disks",
			Resource: fmt.Sprintf("zone %q", zone), Hint: "choose a zone with at least two nodes; `cairn status` lists them",
		}
	}
	shape := shapes(t, h)[0]
	p, ok := withinZone(shape)
	switch {
	case ok:
	case shape.nodes == 3:
		p = Policy{K: 2, M: 1, Level: LevelNode} // three copies would cost more than the standard class
	default:
		p = flat(shape.nodes, LevelNode)
	}
	p.Class, p.Zone = store.ClassOneZone, zone
	err := p.complete(t, lastID(policies)+1)
	return p, err
}

func lastID(policies []Policy) (last PolicyID) {
	for _, p := range policies {
		last = max(last, p.ID)
	}
	return last
}
