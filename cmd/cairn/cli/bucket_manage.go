package cli

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/mountd"
)

// bucketArg accepts a bucket as the aws CLI writes it, too.
func bucketArg(arg string) string {
	name := strings.TrimSuffix(strings.TrimPrefix(arg, mountd.BucketScheme), "/")
	return cmp.Or(name, arg) // no name would mean all buckets
}

// bucketPath returns the BUCKET or BUCKET/KEY of an s3:// URL.
func bucketPath(url string) (path string, ok bool) {
	path, ok = strings.CutPrefix(url, mountd.BucketScheme)
	bucket, key, _ := strings.Cut(path, "/")
	if key == "" {
		path = bucket
	}
	return path, ok && bucket != ""
}

// resourceArg turns an s3:// URL into the ARN of its bucket or object, and keeps anything else.
func resourceArg(arg string) string {
	if path, ok := bucketPath(arg); ok {
		return "arn:aws:s3:::" + path
	}
	return arg
}

func newBucketCreateCommand(g *global) *cobra.Command {
	var req client.CreateBucketRequest
	c := &cobra.Command{
		Use: "create BUCKET", Short: "Create a bucket",
		Long:    "Create a bucket. The command also succeeds if the account already has it.",
		Example: "  cairn bucket create photos\n  cairn bucket create reports --account acme", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			req.Name = args[0]
			return g.act("bucket "+req.Name+" is ready", func(api *cluster) error { return api.CreateBucket(c.Context(), req) })
		},
	}
	c.Flags().StringVar(&req.Account, "account", "", "account that owns the bucket (default root)")
	return c
}

var bucketListing = listing[client.Bucket]{
	fetch: func(q query) ([]client.Bucket, error) { return q.api.DescribeBuckets(q.ctx) },
	names: func(x *client.Bucket) []string { return []string{x.Name} },
	heads: "BUCKET\tACCOUNT\tCREATED",
	row: func(b *client.Bucket) string {
		return fmt.Sprintf("%s\t%s\t%s", b.Name, b.Account, b.Created.Format(time.RFC3339))
	},
}

func newBucketDeleteCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "delete BUCKET", Short: "Delete an empty bucket", Example: "  cairn bucket delete photos", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			name := args[0]
			return g.act("deleted bucket "+name, func(api *cluster) error { return api.DeleteBucket(c.Context(), name) })
		},
	}
}
