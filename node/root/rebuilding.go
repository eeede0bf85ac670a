package root

import (
	"slices"

	"github.com/cairn-storage/cairn/placement"
)

// Rebuilding reports whether shards of a disk that is marked out are on their way to other disks, or
// are about to be. It is false for those that wait until a disk is replaced or has room.
func (c *Client) Rebuilding(id placement.DiskID) (bool, error) {
	takesNoRepair := (&Planner{client: c}).takesNoRepair // it goes by the map and the heartbeats alone
	var rows []placement.PG
	for _, pg := range c.view.PGs() {
		for slot, target := range pg.Holders {
			if slices.Contains(pg.SourcesOf(slot), id) && !takesNoRepair(target) {
				return true, nil
			}
		}
		if slices.Contains(pg.Holders, id) {
			rows = append(rows, *pg)
		}
	}
	topo, err := c.view.Topology()
	if err != nil {
		return false, err
	}
	moves, err := placement.Replace(topo.Avoiding(takesNoRepair), c.view.Policies(), rows)
	return len(moves) > 0, err
}
