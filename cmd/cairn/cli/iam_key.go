package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newKeyAddCommand(g *global) *cobra.Command {
	var id string
	c := &cobra.Command{
		Use: "create ACCOUNT", Short: "Create an access key for an account's root user",
		Long: `Create an access key for an account's root user. The secret is shown only once.

With --import, add an existing key instead. Its secret is read from standard input.`,
		Example: "  cairn iam key create alice >> ~/.aws/credentials\n  cairn iam key create alice --import app-key < secret.txt", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			if c.Flags().Changed("import") {
				return g.importKey(c.Context(), api, args[0], id)
			}
			k, err := api.CreateAccessKey(c.Context(), args[0])
			if err != nil {
				return err
			}
			return g.resultf(k, "[%s]\naws_access_key_id = %s\naws_secret_access_key = %s", k.Account, k.ID, k.Secret)
		}),
	}
	c.Flags().StringVar(&id, "import", "", "ID of an existing access key to add (default none)")
	return c
}

func (g *global) importKey(ctx context.Context, api *cluster, account, id string) error {
	line, err := bufio.NewReader(io.LimitReader(g.in, 1<<10)).ReadString('\n')
	if err != nil && err != io.EOF {
		return fmt.Errorf("read the secret from standard input: %w", err)
	}
	secret := strings.TrimSpace(strings.TrimPrefix(line, "\ufeff"))
	k, err := api.ImportAccessKey(ctx, client.ImportAccessKeyRequest{Account: account, ID: id, Secret: secret})
	if err != nil {
		return err
	}
	return g.result(k, fmt.Sprintf("added access key %s to account %s", k.ID, k.Account))
}

var accessKeyListing = listing[client.AccessKey]{
	fetch: func(q query) ([]client.AccessKey, error) { return q.api.ListAccessKeys(q.ctx, q.arg(0)) },
	names: func(x *client.AccessKey) []string { return []string{x.ID} },
	heads: "ACCESS KEY\tACCOUNT\tCREATED\tOWNER\tSTATE\tLAST USED",
	row:   accessKeyRow,
}

func accessKeyRow(k *client.AccessKey) string {
	row := fmt.Sprintf("%s\t%s\t%s", k.ID, k.Account, k.Created.Format(time.RFC3339))
	state, used := "active", "never"
	if k.Inactive {
		state = "inactive"
	}
	if k.LastUsedHidden {
		used = "unknown"
	}
	if !k.LastUsed.IsZero() {
		used = k.LastUsed.In(k.Created.Location()).Format(time.RFC3339)
	}
	return fmt.Sprintf("%s\t%s\t%s\t%s", row, k.Owner, state, used)
}

func newKeyRemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "delete ACCESS-KEY", Short: "Delete an access key",
		Long: `Delete an access key permanently. If it is the key in the credentials file of the
cluster's directory, delete that file too; the next start then creates a new key.`,
		Example: "  cairn iam key delete AKIA…", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove("access key "+args[0], func(api *cluster) error { return api.DeleteAccessKey(c.Context(), args[0]) })
		},
	}
}
