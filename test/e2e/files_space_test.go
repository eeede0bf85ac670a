package e2e

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestFileSpaceComesBack overwrites a file at random, truncates another and unmounts. The disks
// must then keep at most 1.3 times what the live bytes need.
func TestFileSpaceComesBack(t *testing.T) {
	needFUSE(t)
	const size, block, cut = 8 << 20, 64 << 10, 256 << 10
	o := chaosOptions()
	o.Clock = true
	c := startCluster(t, o)
	node, dir := c.Node("a1"), t.TempDir()
	_, err := node.Cairn(t.Context(), "fs", "create", filesystem)
	require.NoError(t, err)
	m, err := c.Mount(t.Context(), filesystem, dir)
	require.NoError(t, err)
	t.Cleanup(m.Unmount)

	want := random(1, size)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "cut"), want, 0o644))
	require.NoError(t, os.Truncate(filepath.Join(dir, "cut"), cut))
	head := bytes.Clone(want[:cut])
	require.NoError(t, os.WriteFile(filepath.Join(dir, "db"), want, 0o644))
	f, err := os.OpenFile(filepath.Join(dir, "db"), os.O_WRONLY, 0)
	require.NoError(t, err)
	places := rand.New(rand.NewPCG(1, 2))
	for i := range 4 * size / block {
		off := places.IntN(size/block) * block
		copy(want[off:], random(byte(i), block))
		_, err := f.WriteAt(want[off:][:block], int64(off))
		require.NoError(t, err)
		if i%32 == 0 || i >= 3*size/block { // the last quarter in small blobs, which are kept as copies
			require.NoError(t, f.Sync())
		}
	}
	require.NoError(t, f.Close())
	m.Unmount()

	var ahead time.Duration
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		out, err := node.Cairn(t.Context(), "status", "--json")
		require.NoError(collect, err)
		var s struct {
			Space   struct{ Used, Reclaimable, Overhead float64 }
			Deletes struct{ Waiting, Overdue int }
		}
		require.NoError(collect, json.Unmarshal(out, &s))
		kept, needed := s.Space.Used-s.Space.Reclaimable, (size+cut)*s.Space.Overhead
		require.LessOrEqual(collect, kept, 1.3*needed, "%s", out)
		// The space of a queued blob is an estimate, which counts shards that may never have been
		// written. The figure is exact once the queue is empty.
		if s.Deletes.Waiting > 0 {
			ahead += 20 * time.Minute
			require.NoError(collect, c.SetClockAhead(ahead))
		}
		require.Zero(collect, s.Deletes, "%s", out)
		require.GreaterOrEqual(collect, kept, needed, "%s", out)
	}, 2*time.Minute, time.Second)

	dir = mountFiles(t, c, t.TempDir())
	for name, want := range map[string][]byte{"db": want, "cut": head} {
		got, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		require.True(t, bytes.Equal(want, got), name)
	}
}
