package raftgroup

import (
	"bytes"
	"context"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// checkpointEntry marks the log index at which replicas hash their rows. It is an entry
// without commands and with time zero, so it changes nothing but the position.
var checkpointEntry = appendEntryHeader(nil, 0, 0)

func isCheckpoint(l *raft.Log) bool {
	return l.Type == raft.LogCommand && bytes.Equal(l.Data, checkpointEntry)
}

// scrubbedFSM is the state machine as Raft sees it. It ends a batch at each checkpoint
// entry, and holds entries back while the replica is quarantined.
type scrubbedFSM struct{ g *Group }

var _ raft.BatchingFSM = scrubbedFSM{}

// Apply implements raft.FSM.
func (s scrubbedFSM) Apply(l *raft.Log) any { return s.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM.
func (s scrubbedFSM) ApplyBatch(logs []*raft.Log) []any {
	g, out := s.g, make([]any, len(logs))
	g.scrub.applying.Lock()
	defer g.scrub.applying.Unlock()
	for done := 0; done < len(logs); {
		end := len(logs)
		if i := slices.IndexFunc(logs[done:], isCheckpoint); i >= 0 {
			end = done + i + 1
		}
		last := logs[end-1]
		fresh := last.Index > g.fsm.pos.Load().index
		if err := s.apply(logs[done:end], out[done:end]); err != nil {
			for i := done; i < end; i++ {
				out[i] = err
			}
		} else if fresh && isCheckpoint(last) {
			g.takeCheckpoint()
		}
		g.scrub.delivered.Store(max(g.scrub.delivered.Load(), last.Index))
		done = end
	}
	return out
}

// apply applies entries unless the replica is quarantined. Damage quarantines a
// replica that has others to copy from; any other failure halts it.
func (s scrubbedFSM) apply(logs []*raft.Log, out []any) error {
	g := s.g
	if err := g.fsm.haltError(); err != nil {
		return err
	}
	if g.scrub.quarantined.Load() {
		return errQuarantined
	}
	began := g.fitness.applies.begin()
	err := g.fsm.applyBatch(logs, out)
	g.fitness.applies.end(began)
	if err == nil {
		return nil
	}
	if isDamage(err) && g.started.Load() && len(g.otherVoters()) > 0 {
		g.scrub.applyFailed.Store(true)
		g.quarantineUnreadable("it cannot read its rows: " + err.Error())
	} else {
		g.fsm.halt(err)
	}
	return err
}

// Snapshot implements raft.FSM.
func (s scrubbedFSM) Snapshot() (raft.FSMSnapshot, error) { return s.g.fsm.Snapshot() }

// Restore implements raft.FSM.
func (s scrubbedFSM) Restore(r io.ReadCloser) error {
	g := s.g
	g.scrub.applying.Lock()
	defer g.scrub.applying.Unlock()
	err := g.fsm.Restore(r)
	g.scrub.delivered.Store(g.fsm.pos.Load().index)
	return err
}

// checkpoint is a snapshot of the rows at a checkpoint entry. Nothing is read until the
// leader asks for the hash, so an entry that is replayed after a restart costs nothing.
type checkpoint struct {
	index  uint64
	cancel context.CancelFunc
	lease  *time.Timer // cancels when the leader has stopped asking

	begin     func() // starts the hashing; may be called repeatedly
	fullSpeed atomic.Bool
	read      atomic.Uint64 // bytes so far

	done   chan struct{} // closed when result is set
	result hashReply
}

// checkpointLease is how long a checkpoint is kept after the leader last asked for it, in
// heartbeat timeouts. Its snapshot keeps deleted rows on the disk.
const checkpointLease = 60

// takeCheckpoint replaces the checkpoint with one of the rows as they are.
// REQUIRES scrub.applying.
func (g *Group) takeCheckpoint() {
	pos, snap := *g.fsm.pos.Load(), g.h.db.NewSnapshot()
	ctx, cancel := context.WithCancel(g.ctx)
	asked := make(chan struct{})
	c := &checkpoint{
		index: pos.index, cancel: cancel, begin: sync.OnceFunc(func() { close(asked) }), done: make(chan struct{}),
		lease:  time.AfterFunc(checkpointLease*g.h.opts.HeartbeatTimeout, cancel),
		result: hashReply{state: hashMissed, why: "it gave up its snapshot of the rows"},
	}
	run := func() {
		defer close(c.done)
		defer c.lease.Stop()
		defer cancel()
		select {
		case <-ctx.Done():
			_ = snap.Close() // a snapshot holds no file of its own
		case <-asked:
			if r := g.hashRows(ctx, c, snap, pos.time); ctx.Err() == nil {
				c.result = r
			}
		}
	}
	if old := g.scrub.checkpoint.Swap(c); old != nil {
		old.cancel()
	}
	if !g.tasks.run(run) {
		cancel()
		run()
	}
}

// hashAt reports on the hash of the rows at a checkpoint entry, and starts it if needed.
// It waits a moment for one that is under way.
func (g *Group) hashAt(ctx context.Context, q hashRequest) hashReply {
	delivered := g.scrub.delivered.Load() // first: it grows after the checkpoint is taken
	c := g.scrub.checkpoint.Load()
	switch {
	case g.scrub.quarantined.Load():
		return hashReply{state: hashQuarantined, why: "its rows are being replaced"}
	case g.fsm.haltError() != nil:
		return hashReply{state: hashMissed, why: "it has halted"}
	case c != nil && c.index == q.index:
	case delivered < q.index:
		return hashReply{state: hashBehind, progress: delivered, why: "it has not caught up with the log"}
	default:
		return hashReply{state: hashMissed, why: "it was restarted, or received a snapshot"}
	}
	c.fullSpeed.Store(q.fullSpeed)
	if c.lease.Stop() {
		c.lease.Reset(checkpointLease * g.h.opts.HeartbeatTimeout)
	}
	c.begin()
	select {
	case <-c.done:
		return c.result
	case <-ctx.Done():
	case <-time.After(g.h.opts.HeartbeatTimeout):
	}
	return hashReply{state: hashRunning, progress: c.read.Load()}
}
