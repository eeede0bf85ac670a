// Package ranges steers how metadata is spread over the Raft groups.
//
// The [Balancer] runs at the root group's leader. It surveys the groups, adds groups as the cluster
// grows, and makes the changes that package rangeplan decides. [Cluster] also has the changes that an
// operator asks for, and repairs the directory after a recovery.
//
// Every change is a compare-and-swap in the root group, so two balancers do no harm, and none keeps
// state that it could not lose. Package meta carries the changes out.
package ranges

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Cluster is how a node that is ready reaches the ranges.
type Cluster struct {
	Root *root.Client
	Rows *meta.Client
}

const (
	surveyTime  = 5 * time.Second
	surveyCalls = 32
)

// survey returns the replies of the nodes that are up and answer.
func (c Cluster) survey(ctx context.Context, q *pb.MetaSurvey) map[uint32]*pb.MetaSurveyReply {
	var mu sync.Mutex
	replies := map[uint32]*pb.MetaSurveyReply{}
	parallel.Do(surveyCalls, c.Root.View().Nodes(), func(n *pb.NodeRow) {
		if state, _ := c.Root.Live().Node(placement.NodeID(n.Id)); state != root.Up {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, surveyTime)
		defer cancel()
		if reply, err := c.Rows.Survey(ctx, placement.NodeID(n.Id), q); err == nil {
			mu.Lock()
			defer mu.Unlock()
			replies[n.Id] = reply
		}
	})
	return replies // a node that fails is missing from them
}
