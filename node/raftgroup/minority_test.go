package raftgroup

import (
	"context"
	"encoding/binary"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// sixVoters runs f on a group of six. It gets the nodes with the leader first.
func sixVoters(t *testing.T, f func(t *testing.T, c *cluster, nodes []*testNode)) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 6)
		defer c.close()
		c.startAll()
		nodes := []*testNode{c.leader()}
		for _, n := range c.nodes {
			if n != nodes[0] {
				nodes = append(nodes, n)
			}
		}
		f(t, c, nodes)
	})
}

// readAny reads a counter with [Group.Read], and returns the undecided commands too.
func readAny(g *Group, key string) (value uint64, undecided int, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	s, err := g.Read(ctx)
	if err != nil {
		return 0, 0, err
	}
	defer s.Close()
	if v, ok, _ := s.Get(append([]byte{0x10}, key...)); ok {
		value = binary.BigEndian.Uint64(v)
	}
	return value, len(s.Undecided), nil
}

// awaitReads waits until each node serves a counter, and wants no read to miss a write.
func (c *cluster) awaitReads(nodes []*testNode, key string, want uint64) {
	c.t.Helper()
	for _, n := range nodes {
		eventually(c.t, "a read without a majority", func() bool {
			got, undecided, err := readAny(n.g, key)
			if err == nil && undecided == 0 {
				require.Equal(c.t, want, got)
			}
			return err == nil && undecided == 0
		})
	}
}

func TestThreeOfSixServeReads(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		s := NewSession(1)
		c.add1(s, "a")
		for _, n := range nodes[4:] { // only one survivor gets the rest
			c.partition(n, true)
		}
		for range 3 * maxEntries {
			c.add1(s, "a")
		}
		for _, n := range nodes[:3] {
			c.crash(n)
		}
		c.partition(nodes[4], false)
		c.partition(nodes[5], false)
		c.awaitReads(nodes[3:], "a", 1+3*maxEntries)

		for _, n := range nodes[3:] {
			_, err := n.g.Propose(t.Context(), Command{Data: []byte("add a")})
			require.Equal(t, store.KindMoved, store.KindOf(err))
			c.crash(n)
			c.start(n, nil)
		}
		c.awaitReads(nodes[3:], "a", 1+3*maxEntries)

		for _, n := range nodes[:3] {
			c.start(n, nil)
		}
		require.EqualValues(t, 2+3*maxEntries, c.add1(s, "a"))
		c.converge()
	})
}

func TestTwoOfSixServeNoReads(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		c.add1(NewSession(1), "a")
		for _, n := range nodes[:3] {
			c.crash(n)
		}
		c.awaitReads(nodes[3:], "a", 1)
		c.crash(nodes[3])
		for range 20 {
			_, _, err := readAny(nodes[4].g, "a")
			require.Error(t, err)
			time.Sleep(c.hb / 4)
		}
	})
}

// The entry of a write that was never acknowledged takes effect for good once it has been read.
func TestWhatWasReadIsNeverUndone(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		c.add1(NewSession(1), "a")
		c.converge()
		for _, n := range nodes[3:] {
			c.crash(n)
		}
		_, err := nodes[0].g.Propose(t.Context(), Command{Data: []byte("add a")})
		require.Equal(t, store.KindTimeout, store.KindOf(err))
		c.awaitReads(nodes[:3], "a", 2)

		c.crash(nodes[0])
		c.crash(nodes[1])
		for _, n := range nodes[3:] {
			c.start(n, nil)
		}
		require.EqualValues(t, 2, c.read("a"))
	})
}

// Without one of its voters, the other three are a majority of five. The three that never heard of
// that change must not serve the old rows.
func TestNoReadsPastAnUnseenChangeOfVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 6)
		defer c.close()
		var isolate func()
		for _, n := range c.nodes {
			n.tweak = func(o *Options) {
				o.Killpoint = func(point string) {
					if point == "voters/announced" {
						isolate()
					}
				}
			}
		}
		c.startAll()
		require.NoError(t, c.leader().g.TransferLeadership(t.Context(), c.leader().id%3+1))
		eventually(t, "a leader among the first three", func() bool { return c.leader().id <= 3 })
		isolate = func() {
			for _, near := range c.nodes[:3] {
				for _, far := range c.nodes[3:] {
					c.cut.Store([2]placement.NodeID{near.id, far.id}, struct{}{})
					c.cut.Store([2]placement.NodeID{far.id, near.id}, struct{}{})
				}
			}
		}
		s := NewSession(1)
		c.add1(s, "a")
		require.NoError(t, c.leader().g.Remove(t.Context(), c.nodes[5].member(true)))
		require.EqualValues(t, 2, c.add1(s, "a"))
		for range 100 {
			time.Sleep(c.hb / 4)
			for _, n := range c.nodes[3:] {
				_, _, err := readAny(n.g, "a")
				require.Error(t, err)
			}
		}
	})
}

func TestAnInterruptedElectionLeavesTheTailUndecided(t *testing.T) {
	at := func(last, storedIn uint64) Standing {
		return Standing{LastIndex: last, LastTerm: 4, StoredIn: storedIn, Commit: 7}
	}
	for want, others := range map[uint64][2]Standing{
		9: {at(9, 4), at(9, 5)},
		7: {at(9, 4), at(9, 6)}, // a leader of term 5 may lack entry 9
		8: {at(9, 4), {LastIndex: 8, LastTerm: 4, Commit: 8}},
	} {
		require.Equal(t, want, certain(at(9, 4), map[raft.ServerID]Standing{"1": others[0], "2": others[1]}))
	}
}
