package cli

import (
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/kube"
	"github.com/cairn-storage/cairn/server/operator"
)

func newOperatorCommand(g *global) *cobra.Command {
	var cfg operator.Config
	c := &cobra.Command{
		Use:   "operator",
		Short: "Manage evictions, upgrades and keys of a cluster in Kubernetes",
		Long: `Run beside a cluster that the Helm chart has installed, with the key of an
administrator. The command logs to standard error, and runs until it is stopped.

With --statefulset NAME, the PodDisruptionBudgets NAME-held and NAME-stoppable follow
"cairn node ok-to-stop", and outdated pods are evicted one at a time.

The other flags name Secrets to fill. The two for the CSI driver get the keys of IAM
users that have only the permissions of their plugin.`,
		Example: "  cairn operator --statefulset cairn --controller-secret cairn-csi-controller --node-secret cairn-csi-node",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if cfg == (operator.Config{}) {
				return usagef("there is nothing to do; give --statefulset or the name of a Secret")
			}
			if (cfg.ControllerSecret == "") != (cfg.NodeSecret == "") {
				return usagef("give both --controller-secret and --node-secret, or neither")
			}
			kubernetes, err := kube.InCluster()
			if err != nil {
				return usagef("%w; install the Helm chart, which runs this command", err)
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			var handler slog.Handler = slog.NewTextHandler(g.err, nil)
			if g.json {
				handler = slog.NewJSONHandler(g.err, nil)
			}
			operator.Run(c.Context(), cfg, kubernetes, api.Client, slog.New(handler))
			return nil
		},
	}
	f := c.Flags()
	f.StringVar(&cfg.StatefulSet, "statefulset", "", "StatefulSet whose evictions and upgrades to manage (default none)")
	f.StringVar(&cfg.ControllerSecret, "controller-secret", "", "Secret for the key of the CSI driver's controller (default none)")
	f.StringVar(&cfg.NodeSecret, "node-secret", "", "Secret for the key of the CSI driver's node plugin (default none)")
	f.StringVar(&cfg.MetricsSecret, "metrics-secret", "", "Secret for the metrics token and the CA's certificate (default none)")
	return c
}
