package cli

import "github.com/spf13/cobra"

func newBucketCommand(g *global) *cobra.Command {
	c := group("bucket", "Look after S3 buckets")
	c.Example = "  cairn bucket"
	c.AddCommand(newBucketKeyCommand(g))
	return c
}
