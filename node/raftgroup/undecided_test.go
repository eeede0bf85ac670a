package raftgroup

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// splitAfterLeader cuts the first three nodes off from the others.
func (c *cluster) splitAfterLeader(nodes []*testNode) {
	for _, near := range nodes[:3] {
		for _, far := range nodes[3:] {
			c.cut.Store([2]placement.NodeID{near.id, far.id}, struct{}{})
			c.cut.Store([2]placement.NodeID{far.id, near.id}, struct{}{})
		}
	}
}

// proposeInVain gives each command an entry that cannot be committed.
func proposeInVain(t *testing.T, g *Group, commands ...string) {
	for _, command := range commands {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
		_, err := g.Propose(ctx, Command{Data: []byte(command)})
		cancel()
		require.Equal(t, store.KindTimeout, store.KindOf(err))
	}
}

// requireUndecided wants the nodes to keep rejecting reads of a counter.
func (c *cluster) requireUndecided(nodes []*testNode, key string) {
	c.t.Helper()
	for range 4 {
		time.Sleep(c.hb)
		for _, n := range nodes {
			_, err := readAny(n.g, key)
			require.True(c.t, store.NoQuorum(err), "%v", err)
		}
	}
}

func TestOnlyWhatAnUndecidedEntryChangesFails(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		s := NewSession(1)
		for _, key := range []string{"changed", "rejected", "last"} {
			c.add1(s, key)
		}
		c.splitAfterLeader(nodes)
		proposeInVain(t, nodes[0].g, "add changed", "fail rejected")

		c.awaitReads(nodes, "last", 1)
		c.awaitReads(nodes, "rejected", 1)
		c.awaitReads(nodes, "missing", 0)
		c.awaitReads(nodes[3:], "changed", 1)
		c.requireUndecided(nodes[:3], "changed")
		require.Equal(t, "\x00\x00\x00\x00\x00\x00\x00\x01", nodes[0].app.mirror["\x10changed"], "the rehearsal has left a trace")
	})
}

// The other half may have the first entry only, and serve the value in between.
func TestAValueThatChangesBackIsUndecided(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		c.add1(NewSession(1), "other")
		c.splitAfterLeader(nodes)
		proposeInVain(t, nodes[0].g, "add a", "del a")
		c.awaitReads(nodes[:3], "other", 1)
		c.requireUndecided(nodes[:3], "a")
	})
}

func TestARepeatedCommandLeavesNothingUndecided(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		cmd := NewSession(1).Begin()
		cmd.Data = []byte("add a")
		_, err := c.do(cmd)
		require.NoError(t, err)
		c.splitAfterLeader(nodes)
		_, err = nodes[0].g.Propose(t.Context(), cmd)
		require.Error(t, err)
		c.awaitReads(nodes, "a", 1)
	})
}

func TestAnUndecidedCommandHaltsNoReplica(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		c.splitAfterLeader(nodes)
		proposeInVain(t, nodes[0].g, "panic")
		time.Sleep(5 * c.hb)
		c.requireUndecided(nodes[:3], "a")
		require.NoError(t, nodes[0].g.usable())
	})
}

// A power loss takes the rows, which are flushed rarely, and Raft's commit index.
func TestTheFormerLeaderRemembersWhatIsCommitted(t *testing.T) {
	for name, idle := range map[string]bool{"after a pause": true, "right after a write": false} {
		t.Run(name, func(t *testing.T) {
			sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
				s := NewSession(1)
				for range 2 * maxUndecided {
					c.add1(s, "a")
				}
				c.add1(s, "last")
				if idle {
					time.Sleep(c.hb)
				}
				for _, n := range nodes {
					c.crash(n)
				}
				for _, n := range nodes[:3] {
					c.start(n, nil)
				}
				c.awaitReads(nodes[:3], "a", 2*maxUndecided)
				if idle {
					c.awaitReads(nodes[:3], "last", 1)
				} else {
					c.requireUndecided(nodes[:3], "last")
				}
			})
		})
	}
}

// The entry of a write that was never acknowledged takes effect for good once it has been read.
func TestWhatWasReadIsNeverUndone(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		c.add1(NewSession(1), "a")
		c.converge()
		for _, n := range nodes[2:] {
			c.crash(n)
		}
		proposeInVain(t, nodes[0].g, "add a")
		c.crash(nodes[0])
		c.start(nodes[2], nil)
		c.start(nodes[3], nil)
		c.awaitReads(nodes[1:4], "a", 2)

		c.crash(nodes[1])
		c.crash(nodes[2])
		for _, n := range []*testNode{nodes[0], nodes[4], nodes[5]} {
			c.start(n, nil)
		}
		require.EqualValues(t, 2, c.read("a"))
	})
}

func TestWhenHalfOfTheVotersCommitTheirLog(t *testing.T) {
	at := func(term, receivedIn uint64) Standing {
		return Standing{Term: term, LastIndex: 9, LastTerm: 4, ReceivedIn: receivedIn, Commit: 7}
	}
	for name, c := range map[string]struct {
		best, other  Standing
		commit, term uint64
	}{
		"all have left the leader's term":   {at(5, 4), at(5, 5), 9, 5},
		"this one is in the leader's term":  {at(4, 4), at(5, 4), 7, 5},
		"another is in the leader's term":   {at(5, 4), at(4, 4), 7, 5},
		"this one was the leader":           {at(5, notReceived), at(5, 4), 7, 5},
		"another was the leader":            {at(4, 4), at(5, notReceived), 7, 4},
		"a leader of term 5 may lack it":    {at(5, 4), at(6, 6), 7, 5},
		"one lacks it, and knows of others": {at(5, 4), Standing{Term: 5, LastIndex: 8, LastTerm: 4, Commit: 8}, 8, 5},
	} {
		commit, term := judgeTail(c.best, map[raft.ServerID]Standing{"1": at(5, 4), "2": c.other})
		require.Equal(t, []uint64{c.commit, c.term}, []uint64{commit, term}, name)
	}
}
