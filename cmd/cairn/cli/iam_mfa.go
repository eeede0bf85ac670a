package cli

import (
	"fmt"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newMFAAddCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "add ACCOUNT", Short: "Give the root of an account an MFA device",
		Long: `Give the root of an account an MFA device, which buckets with MFA Delete ask for. Enter the seed
into an authenticator (time-based, six digits); it is shown this once.`,
		Example: "  cairn iam mfa add alice", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var d admin.Device
			if err := api.post(c.Context(), "/v1/iam/mfa", map[string]string{"account": args[0]}, &d); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, d)
			}
			_, err = fmt.Fprintf(g.out, "serial  %s\nseed    %s\nlink    otpauth://totp/Cairn:%s?secret=%[2]s&issuer=Cairn\n", d.Serial, d.Seed, url.PathEscape(d.Account))
			return err
		},
	}
}

func newMFARemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "remove ACCOUNT", Short: "Remove the MFA device of an account's root",
		Long:    "Remove the MFA device of an account's root. Buckets with MFA Delete keep asking for one.",
		Example: "  cairn iam mfa remove alice", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove(c, "/v1/iam/mfa/"+url.PathEscape(args[0]), "the MFA device of "+args[0])
		},
	}
}
