package health

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/placement"
)

// Serves returns a test of whether a disk serves its shards now and is neither on one of the
// nodes nor one of the disks. It relies on the nodes' reports alone, so it needs no root leader.
func (f *Facts) Serves(without []uint32, disks ...uint32) func(placement.DiskID) bool {
	serves := map[placement.DiskID]bool{}
	for _, d := range f.Disks {
		id := placement.DiskID(d.Id)
		serves[id] = !slices.Contains(without, d.Node) && !slices.Contains(disks, d.Id) && f.diskReport(d) != nil && counts(f.Beats[id].GetHealth())
	}
	return func(id placement.DiskID) bool { return serves[id] }
}

// InUse returns a test of whether a placement group holds shards, may do so, or takes the next ones.
func (f *Facts) InUse() func(*placement.PG) bool { return f.used() }

// PoliciesWithout returns the state that each policy would be in without the nodes and disks.
func (f *Facts) PoliciesWithout(nodes []uint32, disks ...uint32) ([]Policy, error) {
	topo, err := f.Topology()
	if err != nil {
		return nil, err
	}
	policies := []Policy{}
	for i, h := range placement.Margins(topo, f.Policies, f.PGs, f.Serves(nodes, disks...), f.used()) {
		policies = append(policies, policyOf(topo, f.Policies[i], h))
	}
	return policies, nil
}

// LostWithout describes the data that cannot be read without the nodes.
func (f *Facts) LostWithout(nodes []uint32) (losses []string) {
	policies, err := f.PoliciesWithout(nodes)
	if err != nil {
		return []string{"the placement of data cannot be checked: " + err.Error()}
	}
	for _, p := range policies {
		if p.Unreadable > 0 {
			losses = append(losses, fmt.Sprintf("%d of %s of %s (%s class) keep too few shards to be read",
				p.Unreadable, counted(p.Groups, "placement group"), p.Code, p.Class))
		}
	}
	return losses
}
