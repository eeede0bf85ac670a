package node

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// enter registers the node and its disks, once it is sure that this process is the node.
func (n *Node) enter(ctx context.Context) error {
	defer n.track(store.WorkNodeStart).Done()
	for {
		if err := n.checkNoOlderPeer(ctx); err != nil {
			return err
		}
		err := n.guard.confirm(ctx)
		if err == nil {
			break
		}
		if ctx.Err() != nil || !retryable(err) {
			return err
		}
		if n.guard.excluded() {
			<-ctx.Done() // the node is being stopped or restarted
			return ctx.Err()
		}
		n.logWaiting(err)
		retry.Sleep(ctx, 200*time.Millisecond)
	}
	if n.id.Founder {
		if err := n.initCluster(ctx); err != nil {
			return err
		}
	}
	if err := n.raiseOldCluster(ctx); err != nil {
		return err
	}
	if err := n.reclaimNumber(ctx); err != nil {
		return err
	}
	if err := n.disks.settle(ctx); err != nil {
		return err
	}
	if n.id.NewDir || len(n.id.Former) > 0 {
		if err := n.stored.amend(func(id *Identity) {
			if id.Incarnation == n.id.Incarnation {
				id.NewDir, id.Former = false, nil
			}
		}); err != nil {
			return err
		}
	}
	close(n.registered)
	n.running.Go(func() { n.disks.watchPaths(ctx) })
	n.running.Go(func() { n.releaseDisks(ctx) })
	n.running.Go(func() { n.guard.watchRow(ctx) })
	return nil
}

// logWaiting says why the node has not started, at most once in an interval of n.waitingLog.
func (n *Node) logWaiting(err error) {
	if !n.isRegistered() {
		n.track(store.WorkNodeStart).Note(err)
	}
	n.waitingLog.Do(func() { n.log.Info("waiting for the root group", "err", err) })
}

// register tells the root of this node and its disks, until it knows.
func (n *Node) register(ctx context.Context) (*pb.RegisterReply, error) {
	for {
		reply := &pb.RegisterReply{}
		err := n.root.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_Register{
			Register: &pb.RegisterNode{Node: n.row(), Disks: n.disks.data.Rows()},
		}}, reply)
		if err == nil || ctx.Err() != nil || !retryable(err) {
			return reply, err
		}
		n.noteQuorum(err)
		n.logWaiting(err)
		retry.Sleep(ctx, time.Second)
	}
}

func retryable(err error) bool {
	return store.Is(err, store.KindUnavailable) || store.Is(err, store.KindTimeout) || store.Is(err, store.KindMoved)
}

// row returns the node's row as it should be. The caller holds the turn.
func (n *Node) row() *pb.NodeRow {
	row := nodeRow(n.cfg, n.id.Incarnation)
	row.Paths, row.CaGeneration = n.disks.paths.rows(), n.certificates.generation.Load()
	return row
}
