package cluster

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// knownPerFault is how many operations must succeed or be refused after a fault
// before the next one comes: the cluster serves again, however slow the machine.
const knownPerFault = 40

// TestObjectsAreLinearizable has clients put, get, delete and conditionally put
// objects, inline and in blobs, through all nodes, while leaders die and nodes are
// cut off, and looks for an order of the operations that explains it all.
func TestObjectsAreLinearizable(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: objects})
	h, stop := record(t, c, 6)
	for _, fault := range []func(*testing.T, *testcluster.Cluster, string){killed, cutOff, killed, deaf, killed, lossy} {
		fault(t, c, leaderOf(c, h.ns))
		h.awaitKnown(t, knownPerFault)
	}
	stop()
}

// record has clients work on a bucket of their own through all nodes until stop
// is called, which checks what they saw.
func record(t *testing.T, c *testcluster.Cluster, clients int) (h *recorder, stop func()) {
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	row, err := c.Node("a1").Store().CreateName(context.Background(), store.Name{Kind: store.NameBucket, Name: "linear", Owner: "o"})
	require.NoError(t, err)
	h = newRecorder(row)
	w := workload.Custom{
		Sizes: objectSizes, Clients: clients, Interval: 10 * time.Millisecond,
		Adapt: func(op *history.Op, rng *rand.Rand) {
			if op.Kind == history.Read && rng.IntN(4) == 0 {
				op.Kind = history.Swap // creates the object
			}
			if op.Kind == history.Swap || op.Value != history.Absent {
				op.Value = newValue([]form{asInline, asCopies}[rng.IntN(2)])
			}
		},
		Do: func(_ context.Context, op *history.Op) error {
			for _, i := range rand.Perm(len(c.Names())) {
				if n := c.Node(c.Names()[i]); n != nil && isReady(n.Ready()) {
					return h.do(n.Store(), op)
				}
			}
			return history.ErrNoEffect
		},
	}.Workload(h.log)
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { w.Run(ctx, seed) })
	t.Cleanup(wg.Wait)
	return h, func() {
		cancel()
		wg.Wait()
		h.requireLinearizable(t)
	}
}

// busyKey returns the object that the clients of record compete for.
func busyKey(h *recorder) string {
	key := 0
	for _, op := range h.log.Ops() {
		key = max(key, op.Key)
	}
	return h.name(key)
}

func isReady(ready <-chan struct{}) bool {
	select {
	case <-ready:
		return true
	default:
		return false
	}
}

// leaderOf returns the node that leads the group of a namespace, or any.
func leaderOf(c *testcluster.Cluster, ns store.NS) string {
	for _, name := range c.Names() {
		if c.Node(name) == nil {
			continue
		}
		r, ok := c.Node(name).Root().View().RangeOf(ns, nil)
		if !ok {
			continue
		}
		for _, g := range c.Node(name).Meta().Groups() {
			if uint32(g.ID()) == r.Group && g.IsLeader() {
				return name
			}
		}
	}
	return c.Names()[0]
}

// faultTime is how long a fault lasts: longer than an election takes.
const faultTime = 1500 * time.Millisecond

// killed stops a node as kill -9 does, and starts it again.
func killed(t *testing.T, c *testcluster.Cluster, name string) {
	t.Logf("%s is killed", name)
	c.Kill(name)
	time.Sleep(faultTime)
	c.Restart(name)
}

// cutOff loses all that a node and the others send each other.
func cutOff(t *testing.T, c *testcluster.Cluster, name string) {
	withFault(t, c, name, "is cut off", func(self, from, to placement.NodeID) fabric.Fault {
		return fabric.Fault{DropRequest: from == self != (to == self)}
	})
}

// deaf loses what the others send to a node, but not what it sends.
func deaf(t *testing.T, c *testcluster.Cluster, name string) {
	withFault(t, c, name, "is deaf", func(self, from, to placement.NodeID) fabric.Fault {
		return fabric.Fault{DropRequest: from != self && to == self}
	})
}

// lossy has a node's answers lost half the time: what it was asked was done.
func lossy(t *testing.T, c *testcluster.Cluster, name string) {
	withFault(t, c, name, "loses answers", func(self, from, to placement.NodeID) fabric.Fault {
		return fabric.Fault{DropReply: from != self && to == self && rand.IntN(2) == 0}
	})
}

func withFault(t *testing.T, c *testcluster.Cluster, name, what string, f func(self, from, to placement.NodeID) fabric.Fault) {
	t.Logf("%s %s", name, what)
	self := c.Node(name).ID()
	c.Net.SetFaults(func(from, to placement.NodeID, _ fabric.Method) fabric.Fault { return f(self, from, to) })
	time.Sleep(faultTime)
	c.Net.SetFaults(nil)
}
