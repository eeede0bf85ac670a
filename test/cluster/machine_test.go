package cluster

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/health"
)

// What one machine writes while a disk is missing survives the loss of a second one.
func TestOneMachineWritesWithoutADisk(t *testing.T) {
	t.Parallel()
	for _, disks := range []int{3, 4} {
		t.Run(fmt.Sprint(disks, " disks"), func(t *testing.T) {
			t.Parallel()
			c, _ := startWithObjects(t, 1, disks, time.Hour)
			paths := c.Node("a1").Disks()
			restart(c, "a1", func() { unmount(t, paths[2].Path) })
			awaitCondition(t, c, "disk-missing", paths[2].Path)

			cl, written := gateway(t, c, "a1"), &load{sums: map[string][32]byte{}}
			for i := range 8 {
				key, body := fmt.Sprint("later", i), noise(20_000+i*60_000)
				require.EventuallyWithT(t, func(try *assert.CollectT) { // the node has just started
					_, err := cl.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(bucket), Key: &key, Body: bytes.NewReader(body)})
					require.NoError(try, err)
				}, patience, 100*time.Millisecond)
				written.sums[key] = sha256.Sum256(body)
			}
			require.Eventually(t, func() bool { return health.Compute(factsOf(c)).Serving(true) == nil }, patience, 100*time.Millisecond)

			restart(c, "a1", func() { unmount(t, paths[1].Path) })
			awaitCondition(t, c, "disk-missing", paths[1].Path)
			written.check(t, gateway(t, c, "a1"))
		})
	}
}
