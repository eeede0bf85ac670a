package raftgroup

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// takeSnapshot returns a function that sends the leader's present rows to a follower.
func takeSnapshot(t *testing.T, leader *testNode) func(to *testNode) {
	meta, r, err := leader.g.fsm.snaps.Open(rowsID)
	require.NoError(t, err)
	stream, err := io.ReadAll(r)
	require.NoError(t, err)
	require.NoError(t, r.Close())
	return func(to *testNode) {
		req := &raft.InstallSnapshotRequest{
			RPCHeader: header(leader.g.self.serverID()), SnapshotVersion: 1, Size: int64(len(stream)),
			Term: leader.g.raft.CurrentTerm(), LastLogIndex: meta.Index, LastLogTerm: meta.Term,
			Configuration: raft.EncodeConfiguration(meta.Configuration), ConfigurationIndex: meta.ConfigurationIndex,
		}
		answer, err := to.g.trans.deliverSnapshot(t.Context(), req, bytes.NewReader(stream))
		require.NoError(t, err)
		resp, err := to.g.trans.await(t.Context(), answer)
		require.NoError(t, err)
		require.True(t, resp.(*raft.InstallSnapshotResponse).Success)
	}
}

// diverge cuts the leader off with 50 entries that are never committed, and returns it.
func (c *cluster) diverge(t *testing.T, s *Session) *testNode {
	c.add1(s, "a")
	c.converge()
	old := c.leader()
	c.partition(old, true)
	for range 50 {
		old.g.raft.Barrier(0)
	}
	c.leader(old)
	c.add1(s, "a")
	return old
}

func TestFollowerContinuesAfterASnapshotInsideItsStaleEntries(t *testing.T) {
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("restart=", restart), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3)
				defer c.close()
				c.startAll()
				s := NewSession(1)
				old := c.diverge(t, s)
				leader := c.leader(old)
				require.Greater(t, old.g.raft.LastIndex(), leader.g.raft.LastIndex()+10)
				leader.g.cutLog(true)
				require.NoError(t, leader.g.logs.DeleteRange(1, leader.g.raft.LastIndex()-1))
				takeSnapshot(t, leader)(old)
				require.Equal(t, leader.dump(t), old.dump(t))
				if restart {
					c.crash(old)
					c.start(old, nil)
					require.Equal(t, leader.g.raft.LastIndex(), old.g.raft.LastIndex(), "the stale entries are back")
				}
				c.partition(old, false)
				c.add1(s, "a")
				c.converge()
				require.NoError(t, old.g.usable())
				require.NoError(t, leader.g.TransferLeadership(t.Context(), old.id))
				require.EqualValues(t, 4, c.add1(s, "a"))
			})
		})
	}
}

func TestALateSnapshotDiscardsNoEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		s := NewSession(1)
		c.add1(s, "a")
		leader := c.leader()
		f, _ := c.followers(leader)
		send := takeSnapshot(t, leader)
		c.add1(s, "a")
		c.converge()
		send(f)
		require.Equal(t, leader.dump(t), f.dump(t))
		last, _ := f.g.logs.LastIndex()
		require.Equal(t, leader.g.raft.LastIndex(), last)
	})
}

// The reply to the first append after a snapshot is lost, so the leader sends it again.
func TestAnAppendAfterASnapshotCanBeRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		leader := c.leader()
		f, _ := c.followers(leader)
		c.partition(f, true)
		s := NewSession(1)
		c.add1(s, "a")
		takeSnapshot(t, leader)(f)
		pos := f.g.fsm.pos.Load()
		c.add1(s, "a")
		entries, err := leader.g.entries(pos.index, pos.index+1)
		require.NoError(t, err)
		for range 2 {
			require.NoError(t, f.g.appendLocally(t.Context(), &raft.AppendEntriesRequest{
				Term: pos.term, PrevLogEntry: pos.index, PrevLogTerm: pos.term, Entries: entries,
			}))
		}
	})
}

func TestFollowerContinuesAfterItsDiskHungDuringAConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		slow := c.slowDisks()
		c.startAll()
		s := NewSession(1)
		old := c.diverge(t, s)
		leader := c.leader(old)
		old.g.trans.answerHeartbeat(leader.g.self.serverID(), leader.g.raft.CurrentTerm())
		synctest.Wait() // the term is stored, so the next write is the one that replaces entries
		slow[old].set(true)
		defer slow[old].set(false)
		c.partition(old, false)
		time.Sleep(5 * time.Second)
		slow[old].set(false)
		c.add1(s, "a")
		c.converge()
		require.NoError(t, old.g.usable())
	})
}
