package cluster

import (
	"fmt"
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
	c := startWithBucket(t, testcluster.Options{
		Machines: objects,
		Configure: func(cfg *config.Config) {
			cfg.Disks = []config.Disk{{Path: cfg.Dir + "-disk", Bytes: 1 << 30, Class: "ssd"}}
		},
		Equip: func(_ string, o *node.Options) {
			o.Killpoint = func(point string) {
				if point == "fill/complete" {
					time.Sleep(time.Until(time.Now().Truncate(tick).Add(tick)))
				}
			}
		},
	})
	root := c.Node("a1").Root()
	var lost []placement.DiskID
	for _, name := range []string{"c1", "c2"} {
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
		require.NotContains(t, fmt.Sprint(factsOf(c.Cluster).FillWaits()), "conflict")
		require.True(t, time.Now().Before(deadline), "the repair does not end")
	}
	require.NotEmpty(t, moving)
}
