package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newKeyCommand(g *global) *cobra.Command {
	c := group("key", "Manage KMS keys for encryption at rest")
	c.Example = "  cairn key create backups && cairn volume create db --size 10GiB --encrypted --key backups"
	c.PersistentFlags().String("account", "", "account that owns the key (default root; for list, all)")
	c.AddCommand(
		newMasterKeyCreateCommand(g),
		newMasterKeyActionCommand(g, (*client.Client).RotateKMSKey, "rotate", "Rotate a key's material", `Generate new key material, which wraps all new data keys. Existing data stays
readable and is not re-encrypted.`),
		newMasterKeyActionCommand(g, (*client.Client).DisableKMSKey, "disable", "Disable a key and block access to the data that it protects", `Disable a key until it is enabled again. Volumes, snapshots and filesystems that it
protects cannot be opened, and objects cannot be read. Volumes in use keep working
until the process that serves them closes them. Existing mounts keep working for up
to 5 minutes.`),
		newMasterKeyActionCommand(g, (*client.Client).EnableKMSKey, "enable", "Enable a key, or cancel its deletion", `Enable a disabled key, or cancel a key's pending deletion.`),
		newMasterKeyActionCommand(g, (*client.Client).ResetKMSKeyPolicy, "reset-policy", "Reset a key's policy to the default", `Reset a key's policy to the default, which delegates access control to the account's
IAM policies. Use this when an account has locked itself out. The key's grants are
kept.`),
		newMasterKeyDeleteCommand(g),
	)
	c.AddCommand(kmsKeyListing.listCommand(g, "", "List keys", "cairn key list"))
	c.AddCommand(kmsKeyListing.showCommand(g, "KEY", "Show a key", "cairn key show backups"))
	return c
}

// inAccount returns the value of --account.
func inAccount(c *cobra.Command) string { return c.Flag("account").Value.String() }

func newMasterKeyCreateCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "create [ALIAS]", Short: "Create a key and print its ID",
		Long: `Create a KMS key in an account. Encrypted volumes and filesystems that specify no
key use alias/aws/ebs and alias/aws/elasticfilesystem, which are created
automatically.`,
		Example: "  cairn key create backups", Args: cobra.MaximumNArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			k, err := api.CreateKMSKey(c.Context(), inAccount(c), client.CreateKMSKeyRequest{Alias: strings.Join(args, "")})
			if err != nil {
				return err
			}
			return g.result(k, k.ID)
		}),
	}
}

var kmsKeyListing = listing[client.KMSKey]{
	fetch: func(q query) ([]client.KMSKey, error) { return q.api.ListKMSKeys(q.ctx, q.account) },
	names: func(k *client.KMSKey) []string {
		names := []string{k.ID}
		for _, alias := range k.Aliases {
			names = append(names, alias, strings.TrimPrefix(alias, "alias/"))
		}
		return names
	},
	heads: "KEY\tALIASES\tSTATE\tVERSIONS\tCREATED\tACCOUNT\tROOT KEY",
	row: func(k *client.KMSKey) string {
		if k.Hidden {
			return fmt.Sprintf("%s\t%s\thidden\t-\t-\t%s\t%s", k.ID, orDash(strings.Join(k.Aliases, " ")), orDash(k.Account), k.RootKey)
		}
		return fmt.Sprintf("%s\t%s\t%s\t%d\t%s\t%s\t%s", k.ID, orDash(strings.Join(k.Aliases, " ")), keyState(k), k.Versions,
			k.Created.Format(time.RFC3339), orDash(k.Account), k.RootKey)
	},
}

func newMasterKeyActionCommand(g *global, call func(*client.Client, context.Context, string, string) (*client.KMSKey, error), action, short, long string) *cobra.Command {
	return &cobra.Command{
		Use: action + " KEY", Short: short, Long: long, Example: "  cairn key " + action + " backups", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			k, err := call(api.Client, c.Context(), inAccount(c), args[0])
			if err != nil {
				return err
			}
			return g.showKey(args[0], k)
		}),
	}
}

// showKey tells what has become of a key.
func (g *global) showKey(name string, k *client.KMSKey) error {
	return g.resultf(k, "%s: %s, version %d", name, keyState(k), k.Version)
}

func keyState(k *client.KMSKey) string {
	if k.Deletion == nil {
		return k.State
	}
	return k.State + " on " + k.Deletion.Format(time.DateOnly)
}

func newMasterKeyDeleteCommand(g *global) *cobra.Command {
	var days int
	c := &cobra.Command{
		Use: "delete KEY", Short: "Disable a key and schedule its deletion",
		Long: `Disable a key and delete it after a waiting period. All volumes, snapshots,
filesystems and objects that it protects are then lost. Until then, "cairn key
enable" cancels the deletion.`,
		Example: "  cairn key delete backups --days 30", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			k, err := api.DeleteKMSKey(c.Context(), inAccount(c), args[0], days)
			if err != nil {
				return err
			}
			return g.showKey(args[0], k)
		}),
	}
	c.Flags().IntVar(&days, "days", 30, "waiting period in days, 7 to 30")
	return c
}
