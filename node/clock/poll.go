package clock

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// minPanel is the fewest clocks among which one wrong clock is outvoted.
	minPanel = 3
	// maxWitnesses is how many nodes outside the panel are asked for their cluster time.
	maxWitnesses = 8
)

// reply answers [rpc.ClockRead]. Format 1: u8 format | i64 system clock in ms | i64 cluster
// time in ms, 0 unless it is agreed.
type reply struct{ system, cluster store.Time }

var formats = wire.Formats{Newest: 1}

func (r *reply) wire(c *wire.Coder) {
	wire.U64(c, &r.system)
	wire.U64(c, &r.cluster)
}

func (c *Clock) serve(context.Context, fabric.Peer, *pb.Empty) ([]byte, error) {
	r := reply{system: store.TimeOf(c.System())}
	if c.state.Load().trust == agreed {
		r.cluster = store.TimeOf(c.Now())
	}
	w := wire.NewWriter(formats.Newest)
	r.wire(w)
	return w.B, nil
}

// reading is one node's clocks, as origins; see [state].
type reading struct {
	node    placement.NodeID
	origin  time.Time     // of its system clock
	cluster time.Time     // of its cluster time; zero unless that is agreed
	slack   time.Duration // the most by which they can be off
}

func (c *Clock) readSystem() reading {
	before := time.Since(c.start)
	system := c.System().Round(0) // origins compare by wall time
	slack := (time.Since(c.start) - before) / 2
	return reading{origin: system.Add(-before - slack), slack: slack}
}

// readPeer returns nil if the node does not answer in time.
func (c *Clock) readPeer(ctx context.Context, node placement.NodeID) *reading {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	before := time.Since(c.start)
	msg, err := rpc.ClockRead.Call(ctx, c.cfg.Fabric, node, nil)
	if err != nil {
		return nil
	}
	slack := (time.Since(c.start) - before) / 2
	var r reply
	if 2*slack > pollTimeout || formats.Decode(msg, r.wire, store.KindInternal, "clock reading") != nil {
		return nil
	}
	out := &reading{node: node, origin: r.system.Std().Add(-before - slack), slack: slack}
	if r.cluster != 0 {
		out.cluster = r.cluster.Std().Add(-before - slack)
	}
	return out
}

// poll reads the panel's clocks, and returns as soon as a majority agrees. A starting node
// also asks nodes outside the panel, which may have a cluster time while the root is down.
func (c *Clock) poll(ctx context.Context, calls *sync.WaitGroup, starting bool) *round {
	voters, all := c.cfg.Nodes()
	asked := slices.Clone(voters)
	for _, node := range all {
		if len(asked) < max(minPanel, len(voters))+maxWitnesses && !slices.Contains(asked, node) {
			asked = append(asked, node)
		}
	}
	r := &round{own: c.readSystem(), voters: voters, panel: asked[:min(len(asked), max(minPanel, len(voters)))]}
	r.own.node = c.cfg.Fabric.Self()
	if starting {
		r.floor = c.cfg.Floor().Add(-time.Since(c.start))
	} else {
		asked = r.panel
	}
	answers, pending := make(chan *reading, len(asked)), 0
	for _, node := range asked {
		if node == r.own.node {
			r.add(r.own)
			continue
		}
		pending++
		calls.Go(func() { answers <- c.readPeer(ctx, node) })
	}
	for ; pending > 0 && !r.conclusive(); pending-- {
		if answer := <-answers; answer != nil {
			r.add(*answer)
		}
	}
	return r
}
