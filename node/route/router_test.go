package route

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const (
	echo   fabric.Method = 0x0401 // replies with the caller's number and the request
	refuse fabric.Method = 0x0104
)

type nodes struct {
	net     *fabric.Network
	ends    map[placement.NodeID]*fabric.Inproc
	routers map[placement.NodeID]*Router
}

// withNodes runs a test on three nodes that have called each other.
func withNodes(t *testing.T, test func(*testing.T, *nodes)) {
	synctest.Test(t, func(t *testing.T) {
		c := &nodes{net: fabric.NewNetwork(), ends: map[placement.NodeID]*fabric.Inproc{}, routers: map[placement.NodeID]*Router{}}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		for id := placement.NodeID(1); id <= 3; id++ {
			c.ends[id] = c.net.Join(id)
			r := New(c.ends[id], func(placement.NodeID) bool { return false })
			r.ServeRelays(r)
			r.Handle(echo, func(_ context.Context, from fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
				return &fabric.Message{Head: append([]byte{byte(from.Node)}, req.Head...), Body: req.Body}, nil
			})
			r.Handle(refuse, func(context.Context, fabric.Peer, *fabric.Message) (*fabric.Message, error) {
				return nil, &store.Error{Op: "get", Kind: store.KindNotFound, Reason: "key"}
			})
			c.routers[id] = r
			running.Go(func() { r.Run(ctx) })
		}
		for from := range c.routers {
			for to := range c.routers {
				require.NoError(t, c.echo(t, from, to))
			}
		}
		test(t, c)
	})
}

func (c *nodes) echo(t *testing.T, from, to placement.NodeID) error {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	reply, err := c.routers[from].Call(ctx, to, echo, &fabric.Message{Head: []byte("head"), Body: [][]byte{[]byte("body")}})
	if err == nil {
		require.Equal(t, append([]byte{byte(from)}, "head"...), reply.Head)
		require.Equal(t, "body", string(bytes.Join(reply.Body, nil)))
	}
	return err
}

// drop loses the calls that match, and waits until the routers have noticed.
func (c *nodes) drop(match func(from, to placement.NodeID, m fabric.Method) bool) {
	c.net.SetFaults(func(from, to placement.NodeID, m fabric.Method) fabric.Fault {
		return fabric.Fault{DropRequest: match(from, to, m)}
	})
	time.Sleep(10 * time.Second)
}

func (c *nodes) requireHealed(t *testing.T) {
	c.net.SetFaults(nil)
	time.Sleep(15 * time.Second)
	for _, r := range c.routers {
		require.Empty(t, r.Faults())
	}
	require.NoError(t, c.echo(t, 1, 2))
}

func large(m fabric.Method) bool {
	return slices.Contains([]fabric.Method{rpc.RouteProbe.Number, rpc.RouteRelay.Number}, m)
}

func TestCallsGoAroundALinkThatIsDown(t *testing.T) {
	withNodes(t, func(t *testing.T, c *nodes) {
		c.drop(func(from, to placement.NodeID, _ fabric.Method) bool { return from+to == 3 })
		require.NoError(t, c.echo(t, 1, 2))
		require.NoError(t, c.echo(t, 2, 1))
		_, err := c.routers[1].Call(t.Context(), 2, refuse, &fabric.Message{})
		require.Equal(t, store.KindNotFound, store.KindOf(err))
		require.Equal(t, "key", store.ReasonOf(err))
		faults := c.routers[1].Faults()
		require.Len(t, faults, 1)
		require.Equal(t, Fault{Peer: 2, Via: 3, Since: faults[0].Since}, faults[0])
		require.Empty(t, c.routers[3].Faults())
		c.requireHealed(t)
	})
}

func TestCallsGoAroundALinkThatLosesLargePackets(t *testing.T) {
	withNodes(t, func(t *testing.T, c *nodes) {
		c.drop(func(from, to placement.NodeID, m fabric.Method) bool { return from+to == 3 && large(m) })
		fault := c.routers[1].Faults()[0]
		require.True(t, fault.SmallPass)
		require.EqualValues(t, 3, fault.Via)
		c.requireHealed(t)
	})
}

func TestNodeThatLosesLargePacketsCountsAsDown(t *testing.T) {
	withNodes(t, func(t *testing.T, c *nodes) {
		c.drop(func(from, to placement.NodeID, m fabric.Method) bool { return (from == 2 || to == 2) && large(m) })
		time.Sleep(5 * time.Second)
		require.Equal(t, store.KindUnavailable, store.KindOf(c.echo(t, 1, 2)))
		require.Equal(t, store.KindUnavailable, store.KindOf(c.echo(t, 2, 3)))
		require.NoError(t, c.echo(t, 1, 3))
		c.requireHealed(t)
	})
}

func TestLinkThatPassesNowAndThenIsNotUsed(t *testing.T) {
	withNodes(t, func(t *testing.T, c *nodes) {
		down := func(from, to placement.NodeID, _ fabric.Method) bool { return from+to == 3 }
		for range 3 {
			c.drop(down)
			c.net.SetFaults(nil)
			time.Sleep(6 * time.Second)
			require.NotEmpty(t, c.routers[1].Faults())
		}
		c.requireHealed(t)
	})
}

func TestSlowOrDeadPeerIsLeftAlone(t *testing.T) {
	withNodes(t, func(t *testing.T, c *nodes) {
		c.net.SetFaults(func(_, to placement.NodeID, _ fabric.Method) fabric.Fault {
			return fabric.Fault{Delay: 3 * time.Second * time.Duration(to/3)}
		})
		time.Sleep(time.Minute)
		require.Empty(t, c.routers[1].Faults())
		c.net.SetFaults(nil)
		c.ends[2].Close()
		time.Sleep(time.Minute)
		require.Empty(t, c.routers[1].Faults())
		require.Equal(t, store.ReasonRefused, store.ReasonOf(c.echo(t, 1, 2)))
	})
}

// A refused connection is taken as proof that a process has ended.
func TestDeathOfTheNodeInBetweenIsNotTheTargets(t *testing.T) {
	withNodes(t, func(t *testing.T, c *nodes) {
		c.drop(func(from, to placement.NodeID, _ fabric.Method) bool { return from+to == 3 })
		c.ends[3].Close()
		err := c.echo(t, 1, 2)
		require.Equal(t, store.KindUnavailable, store.KindOf(err))
		require.Empty(t, store.ReasonOf(err))
	})
}
