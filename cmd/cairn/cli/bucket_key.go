package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newBucketKeyCommand(g *global) *cobra.Command {
	c := group("key", "Manage bucket keys, which wrap the data keys of objects")
	c.Example = "  cairn bucket key rotate photos && cairn bucket key list"
	c.AddCommand(newBucketKeyRotateCommand(g), newBucketKeyRewrapCommand(g), newBucketKeyEraseCommand(g))
	c.AddCommand(bucketKeyListing.listCommand(g, "", "List bucket keys and the root keys that wrap them", "cairn bucket key list"))
	c.AddCommand(bucketKeyListing.showCommand(g, "BUCKET", "Show the state of a bucket's key", "cairn bucket key show photos"))
	return c
}

var bucketKeyListing = listing[client.BucketKey]{
	fetch: func(q query) ([]client.BucketKey, error) { return q.api.ListBucketKeys(q.ctx) },
	names: func(x *client.BucketKey) []string { return []string{x.Bucket} },
	heads: "BUCKET\tVERSION\tSTATE\tROOT KEY",
	row: func(k *client.BucketKey) string {
		if k.Hidden {
			return fmt.Sprintf("%s\t-\thidden\t%s", k.Bucket, orDash(strings.Join(k.RootKeys, " ")))
		}
		return fmt.Sprintf("%s\t%d\t%s\t%s", k.Bucket, k.Version, bucketKeyState(k), orDash(strings.Join(k.RootKeys, " ")))
	},
}

func bucketKeyState(k *client.BucketKey) string {
	switch {
	case k.Version == 0:
		return "none yet"
	case k.Rewrapping:
		return "rewrapping"
	}
	return "ready"
}

func newBucketKeyRotateCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "rotate BUCKET", Short: "Create a new version of a bucket's key",
		Long: `Create a new version of a bucket's key. New objects use it immediately, and the data
keys of existing objects are rewrapped in the background. Object data is not
rewritten. The rewrapping waits while a node is down.`,
		Example: "  cairn bucket key rotate photos", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.changeBucketKey(c, args[0], (*client.Client).RotateBucketKey, "%s: now using key version %d; `cairn bucket key list` shows when rewrapping is complete\n")
		},
	}
}

func newBucketKeyEraseCommand(g *global) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "erase BUCKET --yes", Short: "Destroy a bucket's key, and with it every encrypted object",
		Long: `Destroy all versions of a bucket's key. Every encrypted object in the bucket becomes
unreadable, but stays listed until you delete it. Unencrypted objects stay readable,
and new objects get a new key. Buckets with Object Lock are rejected.

Metadata backups and the nodes' Raft logs still contain the old key, wrapped by the
root key, until they or that root key are destroyed. See docs/objects/encryption.md.`,
		Example: "  cairn bucket key erase customer-42 --yes", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if !yes {
				return usagef("every encrypted object in %s would be lost permanently; add --yes to confirm", args[0])
			}
			return g.changeBucketKey(c, args[0], (*client.Client).EraseBucketKey, "%s: key erased; now using key version %d\n")
		},
	}
	c.Flags().BoolVar(&yes, "yes", false, "confirm the loss of the bucket's encrypted objects")
	return c
}

// changeBucketKey has the API do an action; done is a format for the bucket and the version.
func (g *global) changeBucketKey(c *cobra.Command, bucket string, change func(*client.Client, context.Context, string) (*client.BucketKey, error), done string) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	k, err := change(api.Client, c.Context(), bucket)
	if err != nil {
		return err
	}
	g.warnOfKey(k)
	return writeEither(g, k, fmt.Sprintf(done, k.Bucket, k.Version))
}

func (g *global) warnOfKey(k *client.BucketKey) {
	if k.Warning != "" {
		fmt.Fprintf(g.err, "warning: %s\n", k.Warning)
	}
}

func newBucketKeyRewrapCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "rewrap", Short: "Rewrap all bucket keys and KMS keys with the first root key",
		Long: `Rewrap all bucket keys and KMS keys with the first root key of the node that
receives the request. Every node must have that key. Once the command has
succeeded, you can remove the other root keys. With several root keys or with Vault,
it therefore fails while a recovery could undo it, as when a node is down.`,
		Example: "  cairn bucket key rewrap", Args: cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			all, err := api.RewrapKeys(c.Context())
			if err != nil {
				return err
			}
			if len(all) > 0 {
				g.warnOfKey(&all[0]) // all have the same warning
			}
			return g.resultf(all, "bucket keys wrapped by the first root key: %d", len(all))
		}),
	}
}
