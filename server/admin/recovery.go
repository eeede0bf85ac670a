package admin

import (
	"context"
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/topology"
)

// recovery serves a step of package recovery, which needs no quorum.
func (h topologyHandler) recovery(step func(recovery.Cluster, context.Context, recovery.Request) (*recovery.Plan, error)) http.HandlerFunc {
	return answerBodyFor(h.nodes.findAny, func(r *http.Request, n *node.Node, req recovery.Request) (any, error) {
		return step(n.Recovery(), r.Context(), req)
	})
}

func (h topologyHandler) removeNode(r *http.Request) (any, error) {
	name := r.PathValue("name")
	var n *node.Node
	f, err := topology.AwaitReports(r.Context(), name, func() (f *health.Facts, err error) {
		f, n, err = h.nodes.currentFacts(r)
		return f, err
	})
	if err != nil {
		return nil, err
	}
	id, err := topology.CheckRemoval(f, name, h.journals.onDisks(r.Context()))
	if err != nil {
		return nil, err
	}
	last, err := h.journals.lastCopyOf(r.Context(), n, f, health.Loss{Nodes: []uint32{id}})
	if err != nil {
		return nil, err
	}
	if last != "" {
		return nil, topology.HoldsLastCopy(name, last)
	}
	return client.NodeAction{Action: "remove", Nodes: []string{name}}, n.Root().RemoveNodes(r.Context(), []uint32{id})
}

func (h topologyHandler) planOutage(r *http.Request, f *health.Facts, req client.OutageRequest) (any, error) {
	return topology.Without(f, req.Without)
}
