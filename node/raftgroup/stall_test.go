package raftgroup

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// stallCluster has the default timeouts. The counter "a" is 1, and is only in a table that none has opened.
type stallCluster struct {
	*cluster
	session *Session
	short   map[*testNode]*gate // the node has no descriptor for a table

}

func newStallCluster(t *testing.T, voters int) *stallCluster {
	c := &stallCluster{cluster: newCluster(t, voters), session: NewSession(1), short: map[*testNode]*gate{}}
	c.hb = time.Second
	for _, n := range c.nodes {
		short := &gate{}
		c.short[n] = short
		n.fs = errorfs.Wrap(n.mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if short.Load() && strings.HasSuffix(op.Path, ".sst") && op.Kind != errorfs.OpFileSync {
				return syscall.EMFILE
			}
			return nil
		}))
	}
	c.startAll()
	c.add1(c.session, "a")
	c.converge()
	for _, n := range c.nodes {
		require.NoError(t, n.db.Flush())
	}
	return c
}

// maxQueuedBatches is the capacity of hashicorp/raft's queue for the state machine.
const maxQueuedBatches = 128

func (g *Group) queuedBatches() int {
	n, _ := strconv.Atoi(g.raft.Stats()["fsm_pending"])
	return n
}

func (c *stallCluster) follower() *testNode {
	if c.leader() == c.nodes[0] {
		return c.nodes[1]
	}
	return c.nodes[0]
}

// endShortage requires that all replicas catch up.
func (c *stallCluster) endShortage() {
	for _, short := range c.short {
		short.Store(false)
	}
	c.converge()
}

func TestLeaderThatCannotApplyHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 3)
		defer c.close()
		stalled := c.leader()
		c.short[stalled].Store(true)

		// More commands than there are carriers: some wait in the queue.
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		var commands []Command
		errs := make(chan error, carriers+2)
		for range cap(errs) {
			cmd := c.session.Begin()
			cmd.Data = []byte("add a")
			commands = append(commands, cmd)
			go func() {
				_, err := stalled.g.Propose(ctx, cmd)
				errs <- err
			}()
			time.Sleep(100 * time.Millisecond)
		}
		for range commands {
			require.Contains(t, []store.ErrKind{store.KindTimeout, store.KindMoved, store.KindUnavailable}, store.KindOf(<-errs))
		}
		require.Less(t, time.Since(began), 5*time.Second)

		c.leader(stalled)
		for _, cmd := range commands {
			_, err := c.do(cmd)
			require.NoError(t, err)
		}
		require.EqualValues(t, 1+len(commands), c.read("a"))
		c.endShortage()
	})
}

func TestLeaderThatCannotReadHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 3)
		defer c.close()
		stalled := c.leader()
		c.short[stalled].Store(true)
		go readOn(stalled.g, "a")
		time.Sleep(5 * time.Second)
		require.False(t, stalled.g.IsLeader())
		require.True(t, stalled.g.Stalled())
		log := &logStore{h: stalled.Host}
		require.ErrorContains(t, log.hungError(), "file descriptor")
		require.EqualValues(t, 1, c.read("a"))
		c.endShortage()
		eventually(t, "the stall ends", func() bool { return !stalled.g.Stalled() })
		require.ErrorContains(t, log.hungError(), "the disk did not complete")
	})
}

func TestSlowReplicasKeepTheirLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.hb = time.Second
		defer c.close()
		var slow gate
		for _, n := range c.nodes {
			n.tweak = func(o *Options) {
				o.Killpoint = func(point string) {
					if point == "commit/decided" && slow.Load() {
						time.Sleep(5 * time.Second)
					}
				}
			}
		}
		c.startAll()
		leader := c.leader()
		term := leader.g.Stats().Term
		slow.Store(true)
		for range 10 {
			_, err := leader.g.Propose(t.Context(), Command{Data: []byte("add a")})
			require.NoError(t, err)
		}
		require.Equal(t, term, leader.g.Stats().Term)
		slow.Store(false)
		c.converge()
	})
}

func TestStalledFollowerIsPassedOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 3)
		defer c.close()
		stalled := c.follower()
		c.short[stalled].Store(true)
		c.add1(c.session, "a")
		time.Sleep(6 * c.hb)

		first := c.leader()
		require.False(t, first.g.CanLead(stalled.id))
		require.NoError(t, first.g.TransferLeadership(t.Context(), stalled.id))
		began := time.Now()
		second := c.leader(first)
		require.Less(t, time.Since(began), time.Second)
		require.NotSame(t, stalled, second)

		c.endShortage()
		eventually(t, "the follower can lead again", func() bool { return second.g.CanLead(stalled.id) })
	})
}

// The follower stalls too shortly before the transfer for the leader to know. It never becomes ready.
func TestLeaderThatStallsBeforeItIsReadyHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 3)
		defer c.close()
		stalled := c.follower()
		c.short[stalled].Store(true)
		c.add1(c.session, "a")
		require.NoError(t, c.leader().g.TransferLeadership(t.Context(), stalled.id))
		synctest.Wait() // until the former leader has stepped down
		began := time.Now()
		require.NotSame(t, stalled, c.leader())
		require.Greater(t, time.Since(began), time.Second, "the stalled replica led in between")
		require.Less(t, time.Since(began), 6*time.Second)
		require.EqualValues(t, 3, c.add1(c.session, "a"))
		c.endShortage()
	})
}

// No other replica can be elected, so the stalled one must pass its log on.
func TestStalledReplicaWithTheLongestLogIsElectedAndHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 3)
		defer c.close()
		first, stalled := c.leader(), c.follower()
		behind := c.nodes[slices.IndexFunc(c.nodes, func(n *testNode) bool { return n != first && n != stalled })]
		c.partition(behind, true)
		c.short[stalled].Store(true)
		c.add1(c.session, "a")
		time.Sleep(5 * time.Second)
		c.stop(first)
		c.partition(behind, false)
		require.Same(t, behind, c.leader())
		require.EqualValues(t, 3, c.add1(c.session, "a"))
		c.endShortage()
	})
}

// A quarantined follower looks fit, and refuses the leadership.
func TestStalledLeaderTriesEachSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 5)
		defer c.close()
		stalled := c.leader()
		c.net.SetFaults(func(_, _ placement.NodeID, m fabric.Method) fabric.Fault {
			return fabric.Fault{DropRequest: m == rpc.RaftExport.Number} // the quarantine lasts
		})
		c.short[stalled].Store(true)
		go stalled.g.Propose(t.Context(), Command{Data: []byte("add a")})
		time.Sleep(100 * time.Millisecond)
		require.NoError(t, c.follower().g.quarantine("test", nil))
		began := time.Now()
		c.leader(stalled)
		require.Less(t, time.Since(began), 6*time.Second)
		c.net.SetFaults(nil)
		c.endShortage()
	})
}

func TestStalledLeaderHandsOverToAFullVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 3)
		defer c.close()
		stalled := c.leader()
		for _, n := range c.nodes {
			n.setFree(30)
		}
		c.short[stalled].Store(true)
		go readOn(stalled.g, "a")
		c.leader(stalled)
		require.EqualValues(t, 1, c.read("a"))
		c.endShortage()
	})
}

// The follower's queue fills before it reports the stall. As a leader it cannot even transfer.
func TestBlockedLeaderIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 3)
		defer c.close()
		first, stalled := c.leader(), c.follower()
		c.short[stalled].Store(true)
		var last uint64
		for stalled.g.queuedBatches() < maxQueuedBatches {
			last = c.add1(c.session, "a")
			time.Sleep(2 * time.Millisecond)
		}
		require.NoError(t, first.g.TransferLeadership(t.Context(), stalled.id))
		synctest.Wait()
		require.Equal(t, raft.Leader, stalled.g.raft.State())

		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := stalled.g.ReadIndex(ctx)
		require.Equal(t, store.KindUnavailable, store.KindOf(err))
		c.leader(stalled)
		require.Less(t, time.Since(began), 10*time.Second)
		require.Equal(t, last+1, c.add1(c.session, "a"))
		c.endShortage()
	})
}

// The followers learn of the commit late, so the leadership can move before they report the stall.
func TestLeadershipSettlesIfAllReplicasStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallCluster(t, 3)
		defer c.close()
		first := c.leader()
		term := first.g.Stats().Term
		for _, short := range c.short {
			short.Store(true)
		}
		go first.g.Propose(t.Context(), Command{Data: []byte("add a")})
		time.Sleep(time.Minute)
		require.LessOrEqual(t, first.g.raft.CurrentTerm(), term+2)
		c.endShortage()
		eventually(t, "the command is applied", func() bool { return c.read("a") == 2 })
	})
}
