package cli

import "github.com/spf13/cobra"

func newBucketCommand(g *global) *cobra.Command {
	c := group("bucket", "Manage buckets, and their features that the S3 API does not cover")
	c.Example = "  cairn bucket create photos\n  cairn bucket usage photos"
	c.AddCommand(newBucketCreateCommand(g), newBucketDeleteCommand(g))
	c.AddCommand(newBucketKeyCommand(g))
	c.AddCommand(newBucketSignerCommand(g))
	c.AddCommand(newBucketUsageCommand(g))
	c.AddCommand(newBucketLifecycleCommand(g))
	c.AddCommand(newBucketReplicationCommand(g))
	c.AddCommand(bucketListing.listCommand(g, "", "List the buckets of all accounts", "cairn bucket list"))
	c.AddCommand(bucketListing.showCommand(g, "BUCKET", "Show a bucket's account and creation time", "cairn bucket show photos"))
	return c
}
