package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
)

const (
	catchUpTimeout = 5 * time.Second
	catchUpPoll    = 250 * time.Millisecond
)

// WaitIrreversible returns nil once a recovery from any node would keep the keys and the metadata
// that were committed before the call. It fails while a node is down, while a replica stays behind,
// as that of a former voter does, and until an earlier recovery or restore is accepted.
func (n *Node) WaitIrreversible(ctx context.Context) error {
	if err := n.root.WaitReplicated(ctx); err != nil {
		return err
	}
	if n.root.View().Cluster().CollectionHeld {
		return errors.New("a recovery or restore is not accepted yet; see `cairn restore accept --help`")
	}
	facts := health.Collect(ctx, n.fabric, n.root)
	leaders := leaderReports(facts)
	deadline := time.Now().Add(catchUpTimeout)
	for {
		err := checkCaughtUp(facts, leaders)
		if err == nil || time.Now().After(deadline) || retry.Sleep(ctx, catchUpPoll) != nil {
			return err
		}
		facts = health.Collect(ctx, n.fabric, n.root)
	}
}

// leaderReports returns the report of each group's latest leader.
func leaderReports(f *health.Facts) map[uint32]*pb.ReplicaReport {
	leaders := map[uint32]*pb.ReplicaReport{}
	for _, row := range f.Nodes {
		for _, r := range f.ReportOf(row.Id).GetReplicas() {
			if r.Leads && r.Term > leaders[r.Group].GetTerm() {
				leaders[r.Group] = r
			}
		}
	}
	return leaders
}

// checkCaughtUp fails unless every replica of a metadata group has committed the reported log of its leader.
func checkCaughtUp(f *health.Facts, leaders map[uint32]*pb.ReplicaReport) error {
	for _, row := range f.Nodes {
		report := f.ReportOf(row.Id)
		if report == nil || report.Blocked {
			return fmt.Errorf("%s does not respond; bring it back, or remove it", row.Name)
		}
		for _, r := range report.Replicas {
			switch leader := leaders[r.Group]; {
			case r.Group == uint32(root.Group):
			case leader == nil:
				return fmt.Errorf("group %s has no leader; see `cairn status`", health.GroupName(r.Group))
			case max(r.Commit, r.Applied) < max(leader.Commit, leader.Last):
				return fmt.Errorf("the replica of group %s on %s is behind; a former voter deletes its replica after an hour, once the upgrade is finalized",
					health.GroupName(r.Group), row.Name)
			}
		}
	}
	return nil
}
