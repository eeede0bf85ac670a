package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
)

// surveyLife is how long one survey of the cluster answers health checks. Anybody can send them,
// and a survey calls every node.
const surveyLife = 2 * time.Second

// checks implements [gateway.Health].
type checks struct {
	nodes    func() []*node.Node
	tally    *served.Tally
	gate     served.Gate
	bypassed atomic.Pointer[error]

	mu       sync.Mutex // held during a survey
	surveyed time.Time
	status   *health.Status // nil while no node runs
}

// Ready fails when no node of this process runs, it cannot serve, or each node is being drained.
func (c *checks) Ready(evenDrained bool) error {
	nodes := c.nodes()
	if len(nodes) == 0 {
		return ErrNoNode
	}
	why := c.bypass()
	if why != nil || evenDrained {
		return why
	}
	for _, n := range nodes {
		if !slices.Contains(n.Root().View().Plan().GetNodes(), uint32(n.ID())) {
			return nil
		}
	}
	return errors.New("the node is being drained")
}

// Cluster fails when some metadata or data cannot be read or, with write, when writes are rejected.
func (c *checks) Cluster(ctx context.Context, write bool) error {
	status := c.survey(context.WithoutCancel(ctx))
	if status == nil {
		return ErrNoNode
	}
	return status.Serving(write)
}

func (c *checks) survey(ctx context.Context) *health.Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.surveyed) > surveyLife {
		c.status = nil
		if nodes := c.nodes(); len(nodes) > 0 {
			c.status = health.Compute(health.Collect(ctx, nodes[0].Fabric(), nodes[0].Root()))
		}
		c.surveyed = time.Now()
	}
	return c.status
}
