package cluster

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
)

// Only one of a group's backfills that finish together can update its row. The others must neither
// report a failure nor back off as after one.
func TestBackfillsFinishTogether(t *testing.T) { inVirtualTime(t, testBackfillsFinishTogether) }

func testBackfillsFinishTogether(t *testing.T) {
	const tick = 20 * time.Millisecond
	const backoff = 5 * time.Second
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	t.Cleanup(func() { log.Close() })
	c := startWithBucket(t, testcluster.Options{
		Machines: objects,
		Configure: func(cfg *config.Config) {
			cfg.Disks = []config.Disk{{Path: cfg.Dir + "-disk", Bytes: 1 << 30, Class: "ssd"}}
		},
		Equip: func(name string, o *node.Options) {
			o.Logger = slog.New(slog.NewTextHandler(log, nil))
			o.Killpoint = func(point string) {
				if point == "fill/complete" {
					time.Sleep(time.Until(time.Now().Truncate(tick).Add(tick)))
				}
				if point == "fill/shard-rebuilt" && name == "c2" { // it still copies while the others collide
					time.Sleep(10 * tick)
				}
			}
		},
	})
	for i := range 4 {
		c.object(fmt.Sprint(i), 1<<20)
	}
	root := c.Node("a1").Root()
	var lost []placement.DiskID
	for _, name := range []string{"a2", "b2", "c2"} {
		d, _ := diskOf(c.Cluster, name)
		lost = append(lost, d)
		restart(c.Cluster, name, func() { unmount(t, c.DiskPath(name)) })
	}
	for _, d := range lost {
		c.await(func() bool { return root.MarkReplaced(t.Context(), d) == nil })
	}
	moving := map[placement.PGID]time.Duration{}
	deadline := time.Now().Add(patience)
	for left := true; left; time.Sleep(5 * tick) {
		left = false
		for _, pg := range root.View().PGs() {
			left = left || slices.ContainsFunc(lost, pg.Has)
			if pg.Moving() > 0 {
				moving[pg.ID] += 5 * tick
			}
			require.Less(t, moving[pg.ID], backoff, "group %d", pg.ID)
		}
		require.True(t, time.Now().Before(deadline), "the repair does not end")
	}
	lines, err := os.ReadFile(log.Name())
	require.NoError(t, err)
	require.Regexp(t, "slot filled.*copied=[1-9]", string(lines))
	require.Empty(t, regexp.MustCompile("backfill of a slot failed.*(conflict|stale).*").FindString(string(lines)))
}
