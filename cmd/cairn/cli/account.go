package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newAccountCommand(g *global) *cobra.Command {
	c := group("account", "Manage accounts (tenants) and their quotas")
	c.Long = `An account owns buckets, volumes, filesystems and KMS keys, and is isolated from
other accounts. "cairn iam key create" creates an access key for the account's root
user, who can then create users and roles with "aws iam".`
	c.Example = "  cairn account create acme && cairn iam key create acme\n  cairn account quota acme --bytes 10TiB"
	c.AddCommand(newAccountAddCommand(g), newAccountRemoveCommand(g), newAccountQuotaCommand(g), newAccountUsageCommand(g))
	c.AddCommand(accountListing.listCommand(g, "", "List accounts", "cairn account list"))
	c.AddCommand(accountListing.showCommand(g, "ACCOUNT", "Show an account", "cairn account show alice"))
	return c
}

func newAccountAddCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "create ACCOUNT", Short: "Create an account, which is a separate tenant", Example: "  cairn account create alice && cairn iam key create alice", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			u, err := api.CreateAccount(c.Context(), args[0])
			if err != nil {
				return err
			}
			return g.resultf(u, "created account %s; give it a key with `cairn iam key create %s`", u.Name, u.Name)
		}),
	}
}

var accountListing = listing[client.Account]{
	fetch: func(q query) ([]client.Account, error) { return q.api.ListAccounts(q.ctx) },
	names: func(x *client.Account) []string { return []string{x.Name} },
	heads: "ACCOUNT\tCREATED\tNUMBER\tCANONICAL ID",
	row: func(u *client.Account) string {
		note := ""
		if u.Removing {
			note = " (being removed)"
		}
		return fmt.Sprintf("%s%s\t%s\t%s\t%s", u.Name, note, u.Created.Format(time.RFC3339), u.AccountID, u.CanonicalID)
	},
}

func newAccountRemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "delete ACCOUNT", Short: "Delete an account with its users, roles and access keys",
		Long: `Delete an account with its users, roles and access keys. The command fails if the
account still owns buckets, volumes, snapshots, filesystems, targets, or KMS keys
that are not pending deletion.

The account's trails deliver their remaining events and stop. Its alarms and metrics
are deleted, and its default KMS keys are deleted after 30 days.`,
		Example: "  cairn account delete alice", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove("account "+args[0], func(api *cluster) error { return api.DeleteAccount(c.Context(), args[0]) })
		},
	}
}
