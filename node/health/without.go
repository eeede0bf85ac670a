package health

import (
	"fmt"

	"github.com/cairn-storage/cairn/placement"
)

// InUse returns a test of whether a placement group holds shards, may do so, or takes the next ones.
func (f *Facts) InUse() func(*placement.PG) bool { return f.used() }

// LostWithout describes the placement groups that keep too few disks without the nodes. It leaves
// out the repair backlog, which a recovery checks blob by blob.
func (f *Facts) LostWithout(nodes []uint32) (losses []string) {
	topo, err := f.Topology()
	if err != nil {
		return []string{"the placement of data cannot be checked: " + err.Error()}
	}
	for i, h := range placement.Margins(topo, f.Policies, f.PGs, f.Serves(nodes), f.used()) {
		if p := f.Policies[i]; h.Unreadable > 0 {
			losses = append(losses, fmt.Sprintf("%d of %s of %s (%s class) keep too few shards to be read",
				h.Unreadable, counted(h.Rows, "placement group"), p.Code(), p.Class))
		}
	}
	return losses
}
