package raftgroup

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
)

// A deposed leader has an entry that was never committed. An append of the new leader ends just
// before that entry, and carries a commit index beyond it.
func TestAnAppendCommitsNothingBeyondItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		s := NewSession(1)
		c.add1(s, "kept")
		c.converge()
		old := c.leader()
		shared := *old.g.fsm.pos.Load()
		c.partition(old, true)
		_, err := old.g.Propose(t.Context(), Command{Data: []byte("add uncommitted")})
		require.Error(t, err)
		require.Greater(t, old.g.Stats().Last, shared.index)
		next := c.leader(old)
		c.add1(s, "kept")

		head, _ := appendCall{req: &raft.AppendEntriesRequest{
			Term: next.g.Stats().Term, PrevLogEntry: shared.index, PrevLogTerm: shared.term, LeaderCommitIndex: next.g.Stats().Commit,
		}}.encode(nil)
		_, err = old.g.trans.serveAppend(t.Context(), next.g.self.serverID(), &decoder{b: head}, &fabric.Message{})
		require.NoError(t, err)
		synctest.Wait()
		require.Equal(t, shared, *old.g.fsm.pos.Load())

		c.partition(old, false)
		c.converge()
	})
}
