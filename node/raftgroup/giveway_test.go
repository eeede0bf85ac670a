package raftgroup

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
)

// heldUpCluster has the default timeouts, and a counter "a" of 1 in a table that is not cached.
type heldUpCluster struct {
	*cluster
	session                      *Session
	slowApply, slowLog, slowRead [4]gate // by node
}

func withHeldUpCluster(t *testing.T, test func(*testing.T, *heldUpCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &heldUpCluster{cluster: newCluster(t, 3), session: NewSession(1)}
		c.hb = time.Second
		defer c.close()
		for _, n := range c.nodes {
			n.tweak = func(o *Options) {
				o.Killpoint = func(point string) {
					for point == "commit/decided" && c.slowApply[n.id].Load() {
						time.Sleep(time.Second)
					}
					if point == "commit/received" && c.slowLog[n.id].Load() {
						time.Sleep(2 * time.Second)
					}
				}
			}
			n.fs = errorfs.Wrap(n.mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
				for op.Kind == errorfs.OpFileReadAt && strings.HasSuffix(op.Path, ".sst") && c.slowRead[n.id].Load() {
					time.Sleep(time.Second)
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
		test(t, c)
	})
}

// requireReplaced requires that another replica leads within 12 s, and would not hand the group back.
func (c *heldUpCluster) requireReplaced(t *testing.T, old *testNode) {
	time.Sleep(12 * time.Second)
	require.False(t, old.g.IsLeader())
	next := c.leader(old)
	c.add1(c.session, "b")
	time.Sleep(time.Minute)
	require.True(t, next.g.IsLeader())
	require.False(t, next.g.CanLead(old.id))
}

func TestLeaderWhoseAppendsAreLostGivesWay(t *testing.T) {
	withHeldUpCluster(t, func(t *testing.T, c *heldUpCluster) {
		old := c.leader()
		c.net.SetFaults(func(from, _ placement.NodeID, m fabric.Method) fabric.Fault {
			return fabric.Fault{DropRequest: from == old.id && m == rpc.RaftAppend.Number}
		})
		go old.g.Propose(t.Context(), Command{Data: []byte("add c")})
		c.requireReplaced(t, old)
	})
}

func TestLeaderWhoseApplyHangsGivesWay(t *testing.T) {
	withHeldUpCluster(t, func(t *testing.T, c *heldUpCluster) {
		old := c.leader()
		c.slowApply[old.id].Store(true)
		defer c.slowApply[old.id].Store(false)
		go old.g.Propose(t.Context(), Command{Data: []byte("add c")})
		c.requireReplaced(t, old)
	})
}

func TestLeaderWhoseReadHangsGivesWay(t *testing.T) {
	withHeldUpCluster(t, func(t *testing.T, c *heldUpCluster) {
		old := c.leader()
		c.slowRead[old.id].Store(true)
		defer c.slowRead[old.id].Store(false)
		go readOn(old.g, "a")
		c.requireReplaced(t, old)
	})
}

// No single write is slow enough for Raft to notice.
func TestLeaderWithASlowLogGivesWay(t *testing.T) {
	withHeldUpCluster(t, func(t *testing.T, c *heldUpCluster) {
		old := c.leader()
		c.slowLog[old.id].Store(true)
		go func() {
			for old.g.IsLeader() {
				_, _ = old.g.Propose(t.Context(), Command{Data: []byte("add c")})
				time.Sleep(10 * time.Millisecond)
			}
		}()
		c.requireReplaced(t, old)
	})
}

// Its followers could elect nobody, and it still serves reads.
func TestLeaderStaysIfNoOtherIsFit(t *testing.T) {
	withHeldUpCluster(t, func(t *testing.T, c *heldUpCluster) {
		leader := c.leader()
		gone := c.nonLeaders()[0].id
		c.net.SetFaults(func(_, to placement.NodeID, m fabric.Method) fabric.Fault {
			return fabric.Fault{DropRequest: to == gone || m == rpc.RaftAppend.Number}
		})
		go leader.g.Propose(t.Context(), Command{Data: []byte("add c")})
		time.Sleep(time.Minute)
		value, err := readOn(leader.g, "a")
		require.NoError(t, err)
		require.EqualValues(t, 1, value)
		c.net.SetFaults(nil)
	})
}
