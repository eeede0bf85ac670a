package dispatch

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// listTimeout is how long a listing waits for a node.
const listTimeout = 3 * time.Second

// ListJobs implements [store.Jobs].
func (d *Dispatcher) ListJobs(ctx context.Context) (list store.JobList, _ error) {
	bounded, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	nodes := d.view.Nodes()
	replies := make([]*pb.DispatchListReply, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		// A node that fails is listed as silent.
		calls.Go(func() {
			replies[i], _ = rpc.DispatchList.Call(bounded, d.fabric, placement.NodeID(n.Id), &pb.DispatchList{})
		})
	}
	calls.Wait()
	for i, reply := range replies {
		if len(reply.GetCounts()) < len(list.Counts) {
			list.Silent = append(list.Silent, nodes[i].Name)
			continue
		}
		for state := range list.Counts {
			list.Counts[state] += int(reply.Counts[state])
		}
		for _, j := range reply.Jobs {
			list.Jobs = append(list.Jobs, store.JobStatus{
				Job: j.Job, Resource: string(j.Resource), Node: nodes[i].Name, State: store.JobState(j.State),
				Reason: string(j.Reason), Failures: int(j.Failures), Started: store.Time(j.StartedMs), Due: store.Time(j.DueMs),
			})
		}
	}
	list.Sort()
	return list, ctx.Err()
}

func (d *Dispatcher) list(context.Context, fabric.Peer, *pb.DispatchList) (*pb.DispatchListReply, error) {
	d.mu.Lock()
	list := d.workers.List()
	d.mu.Unlock()
	reply := &pb.DispatchListReply{}
	for _, n := range list.Counts {
		reply.Counts = append(reply.Counts, uint64(n))
	}
	for _, j := range list.Jobs {
		reply.Jobs = append(reply.Jobs, &pb.DispatchStatus{
			Job: j.Job, Resource: []byte(j.Resource), State: uint32(j.State),
			Reason: []byte(j.Reason), Failures: uint32(j.Failures), StartedMs: int64(j.Started), DueMs: int64(j.Due),
		})
	}
	return reply, nil
}
