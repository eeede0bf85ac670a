package raftgroup

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
)

// A follower misses an election. The deposed leader's replication then reads its successor's log.
func TestADeposedLeaderSendsNothingOfItsSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		s := NewSession(1)
		c.add1(s, "a")
		c.converge()
		old := c.leader()
		next, behind := c.followers(old)
		c.partition(behind, true)
		synctest.Wait()
		shared := *behind.g.fsm.pos.Load()
		last := behind.g.raft.LastIndex()
		require.NoError(t, old.g.TransferLeadership(t.Context(), next.id))
		c.add1(s, "a")
		synctest.Wait()

		var entry raft.Log
		require.NoError(t, old.g.logs.GetLog(old.g.raft.LastIndex(), &entry))
		require.Greater(t, entry.Term, shared.term)
		entry.Index = shared.index + 1
		commit := raft.AppendEntriesRequest{Term: shared.term, PrevLogEntry: shared.index, PrevLogTerm: shared.term, LeaderCommitIndex: entry.Index}
		entries := commit
		entries.Entries = []*raft.Log{&entry}
		to := behind.g.self.serverID()
		for _, req := range []*raft.AppendEntriesRequest{&commit, &entries} {
			require.ErrorIs(t, old.g.trans.AppendEntries(to, "", req, &raft.AppendEntriesResponse{}), errTermEnded)
		}
		snapshot := &raft.InstallSnapshotRequest{Term: shared.term}
		require.ErrorIs(t, old.g.trans.InstallSnapshot(to, "", snapshot, &raft.InstallSnapshotResponse{}, strings.NewReader("")), errTermEnded)

		// An older release does send it.
		head, body := appendCall{req: &entries}.encode(nil)
		_, err := behind.g.trans.serveAppend(t.Context(), old.g.self.serverID(), &decoder{b: head}, &fabric.Message{Body: body})
		require.ErrorContains(t, err, "refers to an entry of term")
		require.NoError(t, behind.g.usable())
		require.Equal(t, last, behind.g.raft.LastIndex())

		c.partition(behind, false)
		c.converge()
	})
}
