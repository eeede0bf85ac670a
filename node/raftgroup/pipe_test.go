package raftgroup

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
)

// Raft appends in a tight loop while it transfers leadership.
func TestCallsDoNotPileUpBehindALostAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		c.add1(NewSession(1), "a")
		// A follower sends no appends of its own, and its calls are rejected at once, as they match no entry.
		from, to := c.followers(c.leader())
		var lost atomic.Bool
		c.net.SetFaults(func(sender, _ placement.NodeID, m fabric.Method) fabric.Fault {
			return fabric.Fault{DropReply: sender == from.id && m == rpc.RaftAppend.Number && lost.CompareAndSwap(false, true)}
		})
		p, err := from.g.trans.AppendEntriesPipeline(to.member(true).serverID(), "")
		require.NoError(t, err)
		defer p.Close()

		var sent atomic.Int32
		go func() {
			for range 100 {
				req := &raft.AppendEntriesRequest{RPCHeader: header(from.member(true).serverID()), Term: from.g.raft.CurrentTerm(), PrevLogEntry: 1}
				if _, err := p.AppendEntries(req, &raft.AppendEntriesResponse{}); err != nil {
					return
				}
				sent.Add(1)
				time.Sleep(time.Microsecond)
			}
		}()
		time.Sleep(c.hb / 2)
		require.EqualValues(t, pipeDepth, sent.Load())
		for range 100 {
			<-p.Consumer()
		}
	})
}
