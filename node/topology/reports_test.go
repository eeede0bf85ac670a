package topology

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// withNewGroup is a cluster in which a1 is drained. Its group elects b1 after a second, and reports after two.
func withNewGroup(age time.Duration) *health.Facts {
	replica := &pb.ReplicaReport{Group: 4, Leads: age >= time.Second, Voters: []uint32{2}}
	if age >= 2*time.Second {
		replica.Owed = &pb.OwedReport{}
		replica.Backlog = &pb.BacklogReport{}
	}
	return &health.Facts{
		Nodes:  []*pb.NodeRow{{Id: 1, Name: "a1"}, {Id: 2, Name: "b1"}},
		Groups: []*pb.GroupRow{{Id: 4}},
		Plan:   &pb.PlanRow{Nodes: []uint32{1}, DoneMs: 1},
		Reports: map[placement.NodeID]*health.Report{
			1: {ReportReply: &pb.ReportReply{}},
			2: {ReportReply: &pb.ReportReply{Replicas: []*pb.ReplicaReport{replica}}},
		},
	}
}

func TestRemovalWaitsForANewGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		remove := func(name string, delay time.Duration) (time.Duration, error) {
			began := time.Now()
			f, err := AwaitReports(t.Context(), name, func() (*health.Facts, error) {
				return withNewGroup(time.Since(began) - delay), nil
			})
			require.NoError(t, err)
			_, err = CheckRemoval(f, name, func([]uint32) ([]string, error) { return nil, nil })
			return time.Since(began), err
		}

		took, err := remove("a1", 0)
		require.NoError(t, err)
		require.Equal(t, 2*time.Second, took)

		took, err = remove("a1", time.Hour)
		require.ErrorContains(t, err, "has no leader")
		var rejection *store.Error
		require.ErrorAs(t, err, &rejection)
		require.Contains(t, rejection.Hint, "try again")
		require.Equal(t, reportTimeout, took)

		took, err = remove("b1", 0)
		require.ErrorContains(t, err, "not drained")
		require.Zero(t, took)
	})
}
