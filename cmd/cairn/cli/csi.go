package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/csi"
	"github.com/cairn-storage/cairn/internal/kube"
	"github.com/cairn-storage/cairn/node"
)

// csiOptions are the flags of `cairn csi`.
type csiOptions struct {
	endpoint, service, zoneLabel string
	node                         csi.NodeConfig
}

func newCSICommand(g *global) *cobra.Command {
	var o csiOptions
	c := &cobra.Command{
		Use: "csi", Short: "Run the CSI driver for Kubernetes",
		Long: `Run the driver for the Container Storage Interface. The Helm chart runs this command;
see docs/operate/kubernetes.md.

The driver finds the cluster through CAIRN_ADMIN and CAIRN_ADMIN_FINGERPRINT, and signs
with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. The controller service needs the
policy CairnCSIControllerAccess. The node service needs CairnCSINodeAccess and root,
and keeps its credentials and a copy of this program in the socket's directory.

Mounts and devices stay when the driver stops.`,
		Example: "  cairn csi --endpoint unix:///run/cairn-csi/csi.sock --node-id worker1",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return o.run(c.Context(), g) },
	}
	f := c.Flags()
	f.StringVar(&o.endpoint, "endpoint", "", "socket to listen on, as unix://PATH (required)")
	f.StringVar(&o.service, "service", "all", "what to serve: controller, node or all")
	f.StringVar(&o.node.ID, "node-id", "", "name of this Kubernetes node (required for the node service)")
	f.StringVar(&o.node.Zone, "zone", "", "zone whose Cairn nodes this node prefers (default that of --zone-label)")
	f.StringVar(&o.zoneLabel, "zone-label", kube.ZoneLabel, "label that has the zone of a Kubernetes node")
	f.StringVar(&o.node.FSType, "fs-type", "ext4", "filesystem of a block volume whose StorageClass names none: ext4 or xfs")
	f.StringVar(&o.node.RegistrationDir, "registration-dir", "", "the kubelet's directory plugins_registry, to register there (default none)")
	f.BoolVar(&o.node.Host, "host", false, "serve mounts and devices from outside the pod, which must be privileged and have hostPID")
	return c
}

func (o *csiOptions) run(ctx context.Context, g *global) error {
	socket := strings.TrimPrefix(strings.TrimPrefix(o.endpoint, "unix:"), "//")
	switch {
	case socket == "" || strings.Contains(socket, "://"):
		return usagef("--endpoint must be a socket such as unix:///run/cairn-csi/csi.sock, not %q", o.endpoint)
	case o.service != "all" && o.service != "controller" && o.service != "node":
		return usagef("--service must be controller, node or all, not %q", o.service)
	case o.service != "controller" && o.node.ID == "":
		return usagef("the node service needs --node-id")
	case o.node.FSType != "ext4" && o.node.FSType != "xfs":
		return usagef("--fs-type must be ext4 or xfs, not %q", o.node.FSType)
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	cfg := csi.Config{Version: node.Version, API: api.Client, Logger: slog.New(slog.NewTextHandler(g.err, nil)), Controller: o.service != "node"}
	cfg.Socket, err = filepath.Abs(socket)
	if err != nil {
		return err
	}
	if o.service != "controller" {
		if err := errors.Join(needRoot("run the node service"), o.askKubernetes(ctx)); err != nil {
			return err
		}
		o.node.Key = client.Credentials{
			AccessKeyID: os.Getenv("AWS_ACCESS_KEY_ID"), SecretAccessKey: os.Getenv("AWS_SECRET_ACCESS_KEY"), SessionToken: os.Getenv("AWS_SESSION_TOKEN"),
		}
		o.node.S3 = os.Getenv("AWS_ENDPOINT_URL")
		cfg.Node = &o.node
	}
	return csi.Serve(ctx, cfg, func() {
		if g.json { // a reader that has gone is no reason to stop
			_ = json.NewEncoder(g.out).Encode(map[string]string{"event": "serving", "driver": csi.Name, "endpoint": "unix://" + cfg.Socket})
		} else {
			fmt.Fprintf(g.out, "serving %s on unix://%s\n", csi.Name, cfg.Socket)
		}
	})
}

// askKubernetes finds this node's zone, and how to learn that another node is lost. Outside a pod
// it does nothing.
func (o *csiOptions) askKubernetes(ctx context.Context) error {
	api, err := kube.InCluster()
	if errors.Is(err, kube.ErrOutside) {
		return nil
	}
	if err != nil {
		return err
	}
	o.node.Lost = func(ctx context.Context, name string) bool {
		ctx, cancel := context.WithTimeout(ctx, time.Second) // otherwise the node's silence decides
		defer cancel()
		n, err := api.Node(ctx, name)
		return err == nil && n.OutOfService()
	}
	if o.node.Zone != "" {
		return nil
	}
	n, err := api.Node(ctx, o.node.ID)
	if err != nil {
		return fmt.Errorf("find the zone of node %s: %w (or give --zone)", o.node.ID, err)
	}
	o.node.Zone = n.Metadata.Labels[o.zoneLabel]
	return nil
}
