package topology

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/placement/durability"
	"github.com/cairn-storage/cairn/store"
)

// ninesWithout models each Raft group, and each placement group of the standard class, as if it had
// only the members that remain, and returns the lowest result.
func ninesWithout(f *health.Facts, topo *placement.Topology, after *health.Outlook, nodes, disks []uint32) (lowest float64, err error) {
	lowest, modelled := math.MaxFloat64, map[string]bool{}
	consider := func(needed int, byZone map[string]int) {
		zones, left := slices.Sorted(maps.Values(byZone)), 0
		for _, n := range zones {
			left += n
		}
		layout, nines := fmt.Sprint(needed, zones), 0.0
		if modelled[layout] || err != nil {
			return
		}
		modelled[layout] = true
		if left >= needed {
			nines, err = durability.Defaults().Nines(needed, zones)
		}
		lowest = min(lowest, nines)
	}
	for _, g := range after.Metadata.Groups {
		voters, _ := g.Voters()
		consider(placement.ReadQuorum(voters), f.VotersByZone(g.Holders()))
	}
	serves, inUse := f.Serves(nodes, disks...), f.InUse()
	for _, policy := range f.Policies {
		for _, pg := range f.PGs {
			if pg.Policy != policy.ID || policy.Class != store.ClassStandard || !inUse(&pg) {
				continue
			}
			byZone := map[string]int{}
			for slot, d := range pg.Holders {
				// A shard of a moving slot may be on any one of its disks.
				if slices.ContainsFunc(pg.DisksOf(slot), func(d placement.DiskID) bool { return !serves(d) }) {
					continue
				}
				if n, ok := topo.NodeOf(cmp.Or(pg.PrevOf(slot), d)); ok {
					byZone[n.Zone]++
				}
			}
			consider(int(policy.K), byZone)
		}
	}
	return lowest, err
}
