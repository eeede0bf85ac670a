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
	c := group("key", "Manage the keys of encryption at rest")
	c.Example = "  cairn key create backups && cairn volume create db --size 10GiB --encrypted --key backups"
	c.PersistentFlags().String("account", "", "whose key or alias it is (default root; list shows those of all)")
	c.AddCommand(
		newMasterKeyCreateCommand(g), newMasterKeyListCommand(g),
		newMasterKeyActionCommand(g, "rotate", "Give a key new material", `Give a key new material, which wraps data keys from now on. What was wrapped before
stays readable, and nothing is encrypted again.`),
		newMasterKeyActionCommand(g, "disable", "Make a key useless until it is enabled", `Make a key useless until it is enabled: volumes, snapshots and filesystems that it
protects cannot be opened, nor objects read. Volumes that are in use go on until the
process that serves them gives them up, mounts of filesystems for up to 5 minutes.`),
		newMasterKeyActionCommand(g, "enable", "Make a disabled key usable again", `Make a disabled key usable again, or end the deletion of one.`),
		newMasterKeyActionCommand(g, "reset-policy", "Give a key the default policy again", `Give a key the default policy again, which leaves all to its account's own policies:
for an account that has locked itself out. The key's grants stay.`),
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
		Use: "create [ALIAS]", Short: "Make a key",
		Long:    "Make a key of an account. Volumes that name none have its alias/aws/ebs, and filesystems\nits alias/aws/elasticfilesystem, which are made by themselves.",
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
		Use: "delete KEY", Short: "Disable a key, and delete it after some days",
		Long: `Disable a key, and delete it after some days. All volumes, snapshots, filesystems and
objects that it protects are lost then; until then ` + "`cairn key enable`" + ` ends the deletion.`,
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
	c.Flags().IntVar(&days, "days", 30, "how many days it can still be enabled, 7 to 30")
	return c
}
