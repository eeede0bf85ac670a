package cluster

import (
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/testcluster"
)

// One disk of six is small. Status offers what fits on it, no blob is stored without it, and
// deleting makes room again.
func TestOneFullDiskKeepsThePromise(t *testing.T) {
	t.Parallel()
	c, cl := start(t, testcluster.Options{Configure: func(cfg *config.Config) {
		if cfg.Name == "a2" {
			cfg.Disks[0].Bytes = 8 * megabyte
		}
	}})
	promised := usableBytes(c)
	stored, err := -1, error(nil)
	for err == nil && stored < 100 {
		stored++
		err = putFilled(cl, fmt.Sprint("k", stored), 3*megabyte/4, 1)
	}
	requireInsufficientStorage(t, err)
	require.InDelta(t, promised, stored*3*megabyte/4, 2*megabyte)
	require.NoError(t, putFilled(cl, "small", 50_000, 1), "copies fit on the other disks")
	waitPaid(t, c)

	for i := range stored {
		_, err := cl.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(bucket), Key: aws.String(fmt.Sprint("k", i))})
		require.NoError(t, err)
	}
	require.Eventually(t, func() bool { return putFilled(cl, "again", megabyte, 1) == nil }, patience, patience/100)
}
