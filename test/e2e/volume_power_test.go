package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// sectorSize is what a disk writes whole or not at all.
const sectorSize = 512

// All machines lose their power at once, under load. What a flush or FUA covered
// is there; where something newer was sent, any of it may be instead, sector by
// sector. Objects that were acknowledged are all there.
func TestPowerLoss(t *testing.T) {
	c := startCluster(t, testproc.Options{Power: true})
	objects := newLoad(newBalanced(t, c), *seed, 4<<20, time.Millisecond)
	require.NoError(t, createChaosBuckets(t.Context(), objects.client))
	rounds := 1
	if *long {
		rounds = 10
	}
	for i := range rounds {
		volume := fmt.Sprintf("disk-%d", i)
		createVolume(t, c, volume)
		blocks := losePower(t, c, volume, objects)
		defer blocks.close()
		lost := blocks.requireCovered(t, volume, nbdAddresses(c))
		n := objects.readAll(t.Context())
		require.Empty(t, objects.trouble())
		t.Logf("%s: %d blocks lost what no flush had covered; %d bytes of objects are there", volume, lost, n)
	}
}

// losePower has a volume and objects written while all machines go down, clients
// included, and starts them again.
func losePower(t *testing.T, c *testproc.Cluster, volume string, objects *load) *volumeLoad {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	blocks := newVolumeLoad(ctx, volume, nbdAddresses(c), *seed)
	var wg sync.WaitGroup
	wg.Go(func() { blocks.run(ctx) })
	wg.Go(func() { objects.run(ctx) })
	time.Sleep(3 * time.Second)

	objects.excuse(time.Now().Add(time.Hour))
	unsynced := filepath.Join(c.Node("a1").Dir, "unsynced-"+volume) // ext4 syncs what replaces a file
	require.NoError(t, os.WriteFile(unsynced, []byte(volume), 0o600))
	require.NoError(t, c.LosePower())
	stop()
	wg.Wait()
	blocks.requireClean(t)
	began := time.Now()
	require.NoError(t, c.PowerOn(t.Context()))
	objects.excuse(time.Now())
	t.Logf("all serve %v after the power is back", time.Since(began).Round(10*time.Millisecond))
	b, _ := os.ReadFile(unsynced)
	require.NotEqual(t, volume, string(b), "the machine remembers what was never synced: it did not lose its power")
	return blocks
}

// requireCovered reads all blocks after a loss of power, and returns how many of
// them are not what was answered last.
func (l *volumeLoad) requireCovered(t *testing.T, volume string, addresses []string) int {
	t.Helper()
	var lost atomic.Int64
	l.readAll(t, volume, addresses, func(block int, got []byte) error {
		old, err := l.writers[blockOwner(block)].checkCovered(block, got)
		if old {
			lost.Add(1)
		}
		return err
	})
	require.False(t, t.Failed(), "what a flush covered must be there")
	return int(lost.Load())
}

// checkCovered wants each sector of a block to be what the last flush covered or
// something newer, and tells whether any is older than the last answer.
func (w *diskWriter) checkCovered(block int, got []byte) (old bool, err error) {
	stamps := w.unsynced[block]
	if stamps == nil {
		stamps = []uint64{w.want[block]}
	}
	if slices.Contains(stamps, anything) || w.want[block] == anything {
		return false, nil
	}
	var want [blockSize]byte
	for off := 0; off < blockSize; off += sectorSize {
		i := slices.IndexFunc(stamps, func(stamp uint64) bool {
			return bytes.Equal(got[off:off+sectorSize], appendBlock(want[:0], block, stamp)[off:off+sectorSize])
		})
		if i < 0 {
			return false, fmt.Errorf("WRONG DATA in block %d of writer %d at %d: %x…, and the last flush covered stamp %#x with %#x sent since",
				block, w.id, off, got[off:off+16], stamps[0], stamps[1:])
		}
		old = old || i < slices.Index(stamps, w.want[block])
	}
	return old, nil
}
