package cluster

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/testcluster"
)

// Status says that writes fail when they do: from two full voters of three.
func TestStatusFollowsFullMetadataDisks(t *testing.T) {
	t.Parallel()
	full := map[string]*atomic.Bool{"a1": {}, "b1": {}, "c1": {}}
	c, cl := smallCluster(t, testcluster.Options{Equip: func(name string, o *node.Options) { o.MetaFS = crampedFS{vfs.Default, full[name]} }})
	await := func(words string, holds func(*health.Status) bool) {
		t.Helper()
		n := c.Node("a1")
		require.Eventually(t, func() bool {
			s := health.Compute(health.Collect(t.Context(), n.Fabric(), n.Root()))
			return strings.Contains(s.Headline, words) && holds(s)
		}, patience, patience/500, words)
	}
	unavailable := func(s *health.Status) bool { return s.Verdict == health.Unavailable }

	full["b1"].Store(true)
	await("b1 is down to its reserved space. Reads and writes continue.", func(s *health.Status) bool { return s.Verdict == health.Degraded })
	require.NoError(t, putFilled(cl, "one full", 100, 1))

	full["c1"].Store(true)
	await("some writes fail", unavailable)
	require.Eventually(t, func() bool { return putFilled(cl, "two full", 100, 1) != nil }, patience, patience/500)
}
