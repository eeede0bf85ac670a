package topology

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
)

const (
	reportTimeout  = 20 * time.Second
	reportInterval = 500 * time.Millisecond
)

// AwaitReports gathers the facts for [CheckRemoval]. A drained node that was reported safe stops
// looking so while a group is added or elects a leader, so this waits briefly for such a group.
func AwaitReports(ctx context.Context, name string, gather func() (*health.Facts, error)) (*health.Facts, error) {
	deadline := time.Now().Add(reportTimeout)
	for {
		f, err := gather()
		if err != nil {
			return nil, err
		}
		if !drainEnded(f, name) || !reportMissing(f) || !time.Now().Before(deadline) {
			return f, nil
		}
		if err := retry.Sleep(ctx, reportInterval); err != nil {
			return nil, err
		}
	}
}

func drainEnded(f *health.Facts, name string) bool {
	n := nodeNamed(f, name)
	return n != nil && f.Plan.GetDoneMs() != 0 && slices.Contains(f.Plan.GetNodes(), n.Id)
}

func reportMissing(f *health.Facts) bool {
	return slices.ContainsFunc(f.Groups, func(g *pb.GroupRow) bool {
		_, leader := f.Leader(g.Id)
		return leader == nil || g.Id != uint32(root.Group) && !health.DebtsKnown(leader)
	})
}
