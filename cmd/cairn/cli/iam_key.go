package cli

import (
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newKeyAddCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "add ACCOUNT", Short: "Give the root of an account a new access key",
		Long:    "Give the root of an account a new access key. The secret is shown this once.",
		Example: "  cairn iam key add alice >> ~/.aws/credentials", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var k admin.Key
			if err := api.post(c.Context(), "/v1/iam/keys", map[string]string{"account": args[0]}, &k); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, k)
			}
			_, err = fmt.Fprintf(g.out, "[%s]\naws_access_key_id = %s\naws_secret_access_key = %s\n", k.Account, k.ID, k.Secret)
			return err
		},
	}
}

func newKeyListCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "list [ACCOUNT]", Short: "List the access keys of an account, or of all",
		Example: "  cairn iam key list alice", Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			path := "/v1/iam/keys"
			if len(args) == 1 {
				path += "?account=" + url.QueryEscape(args[0])
			}
			return list(g, c, path, "ACCESS KEY\tACCOUNT\tCREATED", func(k *admin.Key) string {
				return fmt.Sprintf("%s\t%s\t%s", k.ID, k.Account, k.Created.Format(time.RFC3339))
			})
		},
	}
}

func newKeyRemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "remove ACCESS-KEY", Short: "Remove an access key",
		Long: `Remove an access key, for good. If it is the one in the credentials file of the
cluster's directory, remove that file, too: the next start makes another.`,
		Example: "  cairn iam key remove AKIA…", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove(c, "/v1/iam/keys/"+url.PathEscape(args[0]), "access key "+args[0])
		},
	}
}
