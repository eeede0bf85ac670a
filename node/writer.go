package node

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// spareWriters is how many writer numbers a start reserves for later starts without a quorum.
// Each process needs a number that no other has had, even if it only reads.
const spareWriters = 15

// writerNumber returns this process's writer number. It comes from the root group once the node
// is registered and the cluster formed. Without a quorum it is a spare one.
func (n *Node) writerNumber(ctx context.Context) (uint32, error) {
	mark, _ := n.latestRestore() // watchRestoredDisks gets to those that hang
	if err := n.checkMapIsCurrent(ctx, mark); err != nil {
		return 0, err
	}
	task := retry.Track(n.retries, store.WorkNodeStart, "the writer number")
	defer task.Done()
	for {
		select {
		case <-n.registered:
		case <-n.quorumLost:
			if w, err := n.spareWriter(); w != 0 || err != nil {
				return w, err
			}
			select {
			case <-n.registered:
			case <-ctx.Done():
			}
		case <-ctx.Done():
		}
		if err := n.root.Wait(ctx, func(v *root.View) bool { return v.Cluster().Formed }); err != nil {
			return 0, err
		}
		w, err := n.newWriter(ctx)
		if err == nil || ctx.Err() != nil || !retryable(err) {
			return w, err
		}
		n.noteQuorum(err)
		task.Note(err)
		retry.Sleep(ctx, time.Second)
	}
}

func (n *Node) newWriter(ctx context.Context) (uint32, error) {
	var w pb.WriterReply
	err := n.root.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_NextWriter{NextWriter: &pb.NextWriter{Spare: spareWriters}}}, &w)
	if err != nil {
		return 0, err
	}
	if err := n.stored.amend(func(id *Identity) { id.Writer, id.SpareWriters = w.Writer, spareWriters }); err != nil {
		n.log.Warn("cannot save new spare writer numbers", "err", err) // a full disk must not stop the start
	}
	return w.Writer, nil
}

// spareWriter durably takes the next spare number. It returns 0 if there is none, or if the
// cluster must be raised before the node serves.
func (n *Node) spareWriter() (w uint32, err error) {
	if n.isOldCluster() {
		return 0, nil
	}
	err = n.stored.amend(func(id *Identity) {
		if id.SpareWriters > 0 && len(id.Former) == 0 {
			id.Writer, id.SpareWriters = id.Writer+1, id.SpareWriters-1
			w = id.Writer
		}
	})
	if w != 0 && err == nil {
		n.log.Warn("the root Raft group has no quorum; the node starts without registering and serves what can be read")
	}
	return w, err
}

// noteQuorum lets the node start without the root group if err says that it has no quorum.
func (n *Node) noteQuorum(err error) {
	if store.NoQuorum(err) {
		n.noteQuorumLost()
	}
}
