package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
)

// surveyLife is how long one survey of the cluster answers health checks. Anybody can send them,
// and a survey calls every node.
const surveyLife = 2 * time.Second

// checks implements [gateway.Health].
type checks struct {
	nodes func() []*node.Node

	mu       sync.Mutex // held during a survey
	surveyed time.Time
	groups   []health.Group
}

// Ready fails when no node of this process runs, or each one is being drained.
func (c *checks) Ready() error {
	nodes := c.nodes()
	if len(nodes) == 0 {
		return ErrNoNode
	}
	for _, n := range nodes {
		if !slices.Contains(n.Root().View().Plan().GetNodes(), uint32(n.ID())) {
			return nil
		}
	}
	return errors.New("the node is being drained")
}

// Cluster fails when a Raft group cannot serve reads or, with write, has no quorum.
func (c *checks) Cluster(ctx context.Context, write bool) error {
	groups := c.survey(context.WithoutCancel(ctx))
	switch {
	case len(groups) == 0, slices.ContainsFunc(groups, func(g health.Group) bool { return !g.Readable }):
		return errors.New("some metadata cannot be read; see `cairn status`")
	case write && slices.ContainsFunc(groups, func(g health.Group) bool { return !g.Quorum }):
		return errors.New("some metadata is read-only; see `cairn status`")
	}
	return nil
}

func (c *checks) survey(ctx context.Context) []health.Group {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.surveyed) > surveyLife {
		c.groups = nil
		if nodes := c.nodes(); len(nodes) > 0 {
			c.groups = health.Compute(health.Collect(ctx, nodes[0].Fabric(), nodes[0].Root())).Metadata.Groups
		}
		c.surveyed = time.Now()
	}
	return c.groups
}
