package cli

import (
	"cmp"
	"crypto/rand"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newVolumeRevertCommand(g *global) *cobra.Command {
	var token string
	c := &cobra.Command{
		Use: "revert VOLUME@SNAPSHOT", Short: "Revert a detached volume to one of its snapshots",
		Long: `Revert a volume to one of its snapshots, in constant time. The volume must have no
attachments and no connected clients. It keeps its ID, size, settings and snapshots.

The state before the revert is kept as a new snapshot. Revert to that one to undo
the command, or delete it to free its space.`,
		Example: "  cairn volume revert db@before-upgrade", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			volume, snapshot, _ := strings.Cut(args[0], "@")
			if volume == "" || snapshot == "" {
				return usagef("%q is not VOLUME@SNAPSHOT; `cairn volume snapshots` lists both", args[0])
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			previous, err := api.RevertVolume(c.Context(), volume, client.RevertVolumeRequest{Snapshot: snapshot, Token: cmp.Or(token, rand.Text())})
			if err != nil {
				return err
			}
			return g.resultf(previous, "reverted %s to %s; its previous state is %s@%s", volume, snapshot, volume, previous.ID)
		},
	}
	c.Flags().StringVar(&token, "request-id", "", "any text; commands with the same one revert only once (default random)")
	return c
}
