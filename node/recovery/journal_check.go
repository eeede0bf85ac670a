package recovery

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
)

// CheckJournals is a [root.JournalCheck].
func (c Cluster) CheckJournals(ctx context.Context) error {
	f := health.Collect(ctx, c.Fabric, c.Root)
	if f.Names["volumes"] == 0 {
		return nil
	}
	disks := f.JournalDisks(health.Loss{})
	for _, g := range f.Groups {
		if g.Id == uint32(root.Group) {
			continue
		}
		node, leader := f.Leader(g.Id)
		if leader == nil {
			return fmt.Errorf("group %s has no leader", health.GroupName(g.Id))
		}
		risks, err := c.askJournals(ctx, node, journalQuery{group: g.Id, disks: disks})
		if err != nil {
			return fmt.Errorf("list the journals of group %s: %w", health.GroupName(g.Id), err)
		}
		if len(risks.lost) > 0 {
			return fmt.Errorf("no disk that responds has a part of the journal of %s", health.List(risks.lost))
		}
	}
	return nil
}
