package raftgroup

import (
	"context"
	"encoding/binary"
	"testing"
	"testing/synctest"
	"time"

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

// counterIn answers a query for a counter.
func counterIn(s *Snapshot, key string) (uint64, error) {
	query := func(rows Rows) (uint64, error) {
		v, ok, err := rows.Get(append([]byte{0x10}, key...))
		if !ok {
			return 0, err
		}
		return binary.BigEndian.Uint64(v), nil
	}
	return s.Answer(query, func(a, b uint64) (uint64, bool) { return a, a == b })
}

// readAny reads a counter with [Group.Read].
func readAny(g *Group, key string) (uint64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	s, err := g.Read(ctx)
	if err != nil {
		return 0, err
	}
	defer s.Close()
	return counterIn(s, key)
}

// awaitReads waits until each node serves a counter, and wants no read to miss a write.
func (c *cluster) awaitReads(nodes []*testNode, key string, want uint64) {
	c.t.Helper()
	for _, n := range nodes {
		eventually(c.t, "a read without a majority", func() bool {
			got, err := readAny(n.g, key)
			if err == nil {
				require.Equal(c.t, want, got)
			}
			return err == nil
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
			_, err := readAny(nodes[4].g, "a")
			require.Error(t, err)
			time.Sleep(c.hb / 4)
		}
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
				_, err := readAny(n.g, "a")
				require.Error(t, err)
			}
		}
	})
}
