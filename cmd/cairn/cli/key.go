package cli

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newKeyCommand(g *global) *cobra.Command {
	c := group("key", "Manage KMS keys for encryption at rest")
	c.Example = "  cairn key create backups && cairn volume create db --size 10GiB --encrypted --key backups"
	c.PersistentFlags().String("account", "", "account that owns the key (default root; for list, all)")
	c.AddCommand(
		newMasterKeyCreateCommand(g), newMasterKeyListCommand(g),
		newMasterKeyActionCommand(g, "rotate", "Rotate a key's material", `Generate new key material, which wraps all new data keys. Existing data stays
readable and is not re-encrypted.`),
		newMasterKeyActionCommand(g, "disable", "Disable a key and block access to the data that it protects", `Disable a key until it is enabled again. Volumes, snapshots and filesystems that it
protects cannot be opened, and objects cannot be read. Volumes in use keep working
until the process that serves them closes them. Existing mounts keep working for up
to 5 minutes.`),
		newMasterKeyActionCommand(g, "enable", "Enable a key, or cancel its deletion", `Enable a disabled key, or cancel a key's pending deletion.`),
		newMasterKeyActionCommand(g, "reset-policy", "Reset a key's policy to the default", `Reset a key's policy to the default, which delegates access control to the account's
IAM policies. Use this when an account has locked itself out. The key's grants are
kept.`),
		newMasterKeyDeleteCommand(g),
	)
	return c
}

// inAccount returns the query that tells the API of --account.
func inAccount(c *cobra.Command) string {
	return "?account=" + url.QueryEscape(c.Flag("account").Value.String())
}

func newMasterKeyCreateCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "create [ALIAS]", Short: "Create a key and print its ID",
		Long: `Create a KMS key in an account. Encrypted volumes and filesystems that specify no
key use alias/aws/ebs and alias/aws/elasticfilesystem, which are created
automatically.`,
		Example: "  cairn key create backups", Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var k admin.MasterKey
			if err := api.post(c.Context(), "/v1/keys"+inAccount(c), &admin.MasterKeyRequest{Alias: strings.Join(args, "")}, &k); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, k)
			}
			_, err = fmt.Fprintln(g.out, k.ID)
			return err
		},
	}
}

func newMasterKeyListCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List keys", Example: "  cairn key list", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return list(g, c, "/v1/keys"+inAccount(c), "KEY\tALIASES\tSTATE\tVERSIONS\tCREATED\tACCOUNT\tROOT KEY", func(k *admin.MasterKey) string {
				return fmt.Sprintf("%s\t%s\t%s\t%d\t%s\t%s\t%s", k.ID, orDash(strings.Join(k.Aliases, " ")), keyState(k), k.Versions,
					k.Created.Format(time.RFC3339), orDash(k.Account), k.RootKey)
			})
		},
	}
}

func masterKeyPath(nameOrID string) string { return "/v1/keys/" + url.PathEscape(nameOrID) }

func newMasterKeyActionCommand(g *global, action, short, long string) *cobra.Command {
	return &cobra.Command{
		Use: action + " KEY", Short: short, Long: long, Example: "  cairn key " + action + " backups", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var k admin.MasterKey
			if err := api.post(c.Context(), masterKeyPath(args[0])+"/"+action+inAccount(c), nil, &k); err != nil {
				return err
			}
			return g.showKey(args[0], &k)
		},
	}
}

// showKey tells what has become of a key.
func (g *global) showKey(name string, k *admin.MasterKey) error {
	if g.json {
		return writeJSON(g.out, k)
	}
	_, err := fmt.Fprintf(g.out, "%s: %s, version %d\n", name, keyState(k), k.Versions)
	return err
}

func keyState(k *admin.MasterKey) string {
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
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var k admin.MasterKey
			if err := api.delete(c.Context(), masterKeyPath(args[0])+inAccount(c)+"&days="+strconv.Itoa(days), &k); err != nil {
				return err
			}
			return g.showKey(args[0], &k)
		},
	}
	c.Flags().IntVar(&days, "days", 30, "waiting period in days, 7 to 30")
	return c
}
