package cli

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

const bucketKeysPath = "/v1/bucket-keys"

func newBucketKeyCommand(g *global) *cobra.Command {
	c := group("key", "Manage the keys that wrap those of objects")
	c.Example = "  cairn bucket key rotate photos && cairn bucket key list"
	c.AddCommand(newBucketKeyListCommand(g), newBucketKeyRotateCommand(g), newBucketKeyRewrapCommand(g), newBucketKeyEraseCommand(g))
	return c
}

func newBucketKeyListCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the keys of buckets", Example: "  cairn bucket key list", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return list(g, c, bucketKeysPath, "BUCKET\tVERSION\tSTATE\tROOT KEY", func(k *admin.BucketKey) string {
				return fmt.Sprintf("%s\t%d\t%s\t%s", k.Bucket, k.Version, bucketKeyState(k), orDash(strings.Join(k.Roots, " ")))
			})
		},
	}
}

func bucketKeyState(k *admin.BucketKey) string {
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
		Use: "rotate BUCKET", Short: "Give a bucket's key a new version",
		Long: `Give a bucket's key a new version. New objects have it at once, and the keys of the
others are wrapped under it in the background. No data is written again.`,
		Example: "  cairn bucket key rotate photos", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.changeBucketKey(c, args[0], "rotate", "%s: version %d wraps from now on; `cairn bucket key list` tells when it wraps all\n")
		},
	}
}

func newBucketKeyEraseCommand(g *global) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "erase BUCKET --yes", Short: "Destroy a bucket's key, and so all that is encrypted in it",
		Long: `Destroy all versions of a bucket's key. No encrypted object in it can be read again;
they stay listed until they are deleted. Later objects get a new key. Objects that
were stored plain stay readable, and a bucket with Object Lock is refused.

Backups and the nodes' logs of metadata hold the old key, wrapped under the root key,
until they are gone or that root key is: see docs/objects/encryption.md.`,
		Example: "  cairn bucket key erase customer-42 --yes", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if !yes {
				return usagef("every object in %s would be lost for good; add --yes if that is what you want", args[0])
			}
			return g.changeBucketKey(c, args[0], "erase", "%s: erased; version %d wraps from now on\n")
		},
	}
	c.Flags().BoolVar(&yes, "yes", false, "really lose the bucket's objects")
	return c
}

// changeBucketKey has the API do an action; done is a format for the bucket and the version.
func (g *global) changeBucketKey(c *cobra.Command, bucket, action, done string) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	var k admin.BucketKey
	if err := api.post(c.Context(), bucketKeysPath+"/"+url.PathEscape(bucket)+"/"+action, nil, &k); err != nil {
		return err
	}
	if g.json {
		return writeJSON(g.out, k)
	}
	_, err = fmt.Fprintf(g.out, done, k.Bucket, k.Version)
	return err
}

func newBucketKeyRewrapCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "rewrap", Short: "Wrap the keys of all buckets and of KMS under the first root key",
		Long: `Wrap the keys of all buckets, and those of "cairn key", anew under the first root key
of the node that is asked. Every node must have that key. Afterwards the other root keys
can be taken away.`,
		Example: "  cairn bucket key rewrap", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var all []admin.BucketKey
			if err := api.post(c.Context(), bucketKeysPath+"/rewrap", nil, &all); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, all)
			}
			_, err = fmt.Fprintf(g.out, "buckets whose keys are under the first root key: %d\n", len(all))
			return err
		},
	}
}
