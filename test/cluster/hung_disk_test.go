package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
)

// A disk completes no writes while its node runs on. The cluster takes writes, rebuilds the disk's
// shards where it has another disk for them, and takes the disk in again when it works.
func TestHungDiskIsMarkedOutAndComesBack(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]struct {
		zones, disks int
		cause        error // nil: it is frozen
	}{
		"frozen on one machine": {1, 3, nil},
		"frozen":                {3, 2, nil},
		"read-only":             {3, 2, syscall.EROFS},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var broken atomic.Bool
			mended, mend := context.WithCancel(context.Background())
			defer mend()
			segments := memfs.New()
			segments.Before = func(string) error {
				if !broken.Load() || mended.Err() != nil {
					return nil
				}
				if o.cause == nil {
					<-mended.Done()
				}
				return o.cause
			}
			c, cl := start(t, testcluster.Options{
				Zones: o.zones, Nodes: 1, DownOut: time.Second,
				Configure: func(cfg *config.Config) {
					cfg.MetaGroups, cfg.Disks = 1, nil
					for i := range o.disks {
						cfg.Disks = append(cfg.Disks, config.Disk{Path: fmt.Sprintf("%s-disk%d", cfg.Dir, i), Bytes: 1 << 30, Class: "ssd"})
					}
				},
				Equip: func(name string, o *node.Options) {
					o.Volume = func(path string) disk.Volume {
						if name == "a1" && strings.HasSuffix(path, "-disk1") {
							return disk.NewVolume(segments, vfs.Default, path)
						}
						return disk.OSVolume(path)
					}
				},
			})
			written := &load{sums: map[string][32]byte{}}
			put := func(prefix string) {
				for i := range 4 {
					key, body := fmt.Sprint(prefix, i), noise(20_000+i*100_000)
					require.EventuallyWithT(t, func(try *assert.CollectT) {
						_, err := cl.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(bucket), Key: &key, Body: bytes.NewReader(body)})
						require.NoError(try, err)
					}, patience, 100*time.Millisecond)
					written.sums[key] = sha256.Sum256(body)
				}
			}
			put("before")
			id, view := c.Node("a1").Data().Disks()[1].Identity().Disk, c.Node("a1").Root().View()

			broken.Store(true)
			put("during")
			awaitState(t, c, id, placement.DiskOut)
			if o.cause == syscall.EROFS {
				require.Equal(t, root.ReadOnlyReason, c.Node("a1").Root().Live().Disk(id).GetWhy())
			}
			s := awaitCondition(t, c, "disk-hung", "a1")
			require.False(t, slices.ContainsFunc(s.Conditions, func(c health.Condition) bool { return c.Name == "disk-failed" }))
			require.NoError(t, s.Serving(true))
			require.Eventually(t, func() bool {
				_, groups := stateOf(c, id)
				return groups == 0
			}, patience, 100*time.Millisecond, "its shards are rebuilt")
			put("out")
			written.check(t, cl)
			require.Equal(t, placement.DiskOut, placement.AdminState(view.Disk(id).Admin))

			mend()
			awaitState(t, c, id, placement.DiskIn)
			put("after")
			require.Eventually(t, func() bool { return health.Compute(factsOf(c)).Debts.Blobs == 0 }, patience, 100*time.Millisecond)
			written.check(t, cl)
		})
	}
}
