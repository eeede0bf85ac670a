package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/testcluster"
)

func TestNoTombstoneIsDroppedRemotelyBeforeVersion4(t *testing.T) {
	inVirtualTime(t, testNoTombstoneIsDroppedRemotelyBeforeVersion4)
}

func testNoTombstoneIsDroppedRemotelyBeforeVersion4(t *testing.T) {
	c := startWithBucket(t, testcluster.Options{Machines: objects, Configure: func(c *config.Config) { c.MaxVersion = version.V3 }})
	blob := c.object("k", 1<<20)
	want := c.read("k")
	c.deleteAt(blob, 0, 2, 4)
	switched := reencodeGroup(t, c.Node("a1"), c.group(blob))
	c.await(func() bool {
		f := factsAt(t, c.Cluster, "a1")
		for _, n := range f.Nodes {
			if strings.Contains(fmt.Sprint(f.ReportOf(n.Id)), "re-encode a blob that a disk has deleted") {
				return true
			}
		}
		return false
	})
	require.False(t, switched())
	require.True(t, want == c.read("k"), "the object is lost")
}
