package cli

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"

	"github.com/cairn-storage/cairn/internal/kube"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
)

// adoptZone gives a new node the zone of the Kubernetes node that runs it. A member keeps its
// zone, and starts even if the API server is down.
func (o *serverOptions) adoptZone(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
	if o.kubernetesNode == "" {
		return nil
	}
	if slices.Contains(cfg.Given(), "zone") {
		return usagef("give either --kubernetes-node or the setting zone, not both")
	}
	api, err := kube.InCluster()
	if err != nil {
		return usagef("--kubernetes-node: %w; outside Kubernetes, use --zone", err)
	}
	_, noIdentity := node.LoadIdentity(cfg.Dir)
	host, err := api.Node(ctx, o.kubernetesNode)
	if err != nil && noIdentity != nil {
		return fmt.Errorf("read the zone of the Kubernetes node %s: %w (the pod's service account must be able to get nodes)", o.kubernetesNode, err)
	} else if err != nil {
		log.Warn("cannot compare the node's zone with that of its Kubernetes node", "err", err)
		return nil
	}
	zone := cmp.Or(host.Metadata.Labels[o.zoneLabel], config.DefaultZone)
	switch {
	case noIdentity != nil:
		cfg.Zone = zone
		if zone == config.DefaultZone {
			log.Warn("the Kubernetes node has no zone label; the new node shares one zone with all such nodes", "label", o.zoneLabel, "zone", zone)
		}
	case zone != cfg.Zone:
		log.Warn("the Kubernetes node's label differs from this node's zone, which cannot change",
			"zone", cfg.Zone, "label", zone, "next", "move the pod to its zone, or replace the node")
	}
	return nil
}
