package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// lifecycleDay is how long a day of lifecycle rules lasts in the tests.
const lifecycleDay = "12s"

// testFilesTiers has a file move to another tier and back, while it can be read.
func testFilesTiers(t *testing.T, c *testproc.Cluster, _, _ string) {
	const data = 5 << 20
	cairn := func(args ...string) []byte {
		out, err := c.Node("b2").Cairn(t.Context(), append([]string{"fs"}, args...)...)
		require.NoError(t, err)
		return out
	}
	cairn("create", "cold", "--encrypted")
	cairn("modify", "cold", "--lifecycle", "ia=1,back")
	dir := mountAt(t, c, "cold", t.TempDir())
	name := filepath.Join(dir, "f")
	writeFile(t, name, data)
	want, err := os.ReadFile(name)
	require.NoError(t, err)
	reaches := func(bytes uint64) {
		require.Eventually(t, func() bool {
			var f struct{ Lifecycle struct{ IA uint64 } }
			require.NoError(t, json.Unmarshal(cairn("show", "cold", "--json"), &f))
			return f.Lifecycle.IA == bytes
		}, 2*time.Minute, time.Second)
	}
	reaches(data)
	got, err := os.ReadFile(filepath.Join(mountAt(t, c, "cold", t.TempDir()), "f"))
	require.NoError(t, err)
	require.Equal(t, want, got)
	reaches(0)
	got, err = os.ReadFile(name)
	require.NoError(t, err)
	require.Equal(t, want, got)
}
