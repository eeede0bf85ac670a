package e2e

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// Zones die one after the other with kill -9, so each node that the mounts speak to and each
// leader of their metadata does, while programs work on four mounts. Nobody sees more than a
// pause, and what they saw is what one machine would have shown.
func testFilesOutliveNodes(t *testing.T, c *testproc.Cluster, here, there string) {
	dirs := []string{here, there}
	cache := t.TempDir()
	for _, flags := range [][]string{{"--cache-dir", cache}, append(oneServer(t, c), "--strict")} {
		dirs = append(dirs, filepath.Join(mountAt(t, c, filesystem, t.TempDir(), flags...), filepath.Base(here)))
	}
	r := newChaosRun(t, c)
	var each []fault
	for _, zone := range []string{"a", "b", "c"} {
		each = append(each, fault{name: "kill zone " + zone, hold: 2 * time.Second, begin: killZoneOf(zone), bounded: true})
	}
	r.bear(newFileLoad(t, r.seed, dirs), each)
	r.readBack("everything is up")
	require.NoError(t, r.rows.Flush())
	t.Logf("%s", r.table.String())
	cached, err := filepath.Glob(filepath.Join(cache, "*", "*"))
	require.NoError(t, err)
	require.NotEmpty(t, cached)
}

// oneServer returns the flags of a mount that is told of one node only.
func oneServer(t *testing.T, c *testproc.Cluster) []string {
	fs := locateFilesystem(t, c)
	return []string{"--server", fs.Addresses[0], "--fingerprint", fs.Fingerprint, "--region", fs.Region}
}

// location is what a mount on another machine is told.
type location struct {
	Addresses           []string
	Fingerprint, Region string
}

func locateFilesystem(t *testing.T, c *testproc.Cluster) (fs location) {
	out, err := c.Node("a1").Cairn(t.Context(), "fs", "show", filesystem, "--json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(out, &fs))
	return fs
}

// The process of a mount dies. What was synced is there for others at once, and the directory
// can be mounted again as it is. Its locks are free when its lease has run out. It has a filesystem
// of its own, in which no removed file is freed for the next ten minutes.
func testFilesOutliveMount(t *testing.T, c *testproc.Cluster, _, _ string) {
	const name = "crashed"
	_, err := c.Node("a1").Cairn(t.Context(), "fs", "create", name)
	require.NoError(t, err)
	dir, there := t.TempDir(), mountAt(t, c, name, t.TempDir())
	m, err := c.Mount(t.Context(), name, dir)
	require.NoError(t, err)
	path := func(name string) string { return filepath.Join(dir, name) }
	f, err := os.Create(path("f"))
	require.NoError(t, err)
	defer f.Close()
	synced := random(1, 3<<20)
	_, err = f.Write(synced)
	require.NoError(t, err)
	require.NoError(t, f.Sync())
	require.NoError(t, flocked(f, 0, true))
	require.NoError(t, recordLocked(f, 0, true))
	removed, err := os.Create(path("removed"))
	require.NoError(t, err)
	defer removed.Close()
	require.NoError(t, os.Remove(removed.Name()))

	other, err := os.OpenFile(filepath.Join(there, "f"), os.O_RDWR, 0)
	require.NoError(t, err)
	defer other.Close()
	require.Equal(t, unix.EWOULDBLOCK, unix.Flock(int(other.Fd()), unix.LOCK_EX|unix.LOCK_NB))
	require.Equal(t, unix.EAGAIN, unix.FcntlFlock(other.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_RDLCK}))
	m.Kill()
	died := time.Now()
	_, err = os.Stat(path("f")) // a kernel remembers attributes, and no names
	require.ErrorIs(t, err, syscall.ENOTCONN)
	for _, dir := range []string{there, mountAt(t, c, name, dir)} {
		b, err := os.ReadFile(filepath.Join(dir, "f"))
		require.NoError(t, err)
		require.Equal(t, synced, b)
	}
	require.NoError(t, recordLocked(other, 0, true))
	require.NoError(t, flocked(other, 0, true))
	t.Logf("others have its locks after %v", time.Since(died).Round(time.Millisecond))
}

// requireNothingNameless waits until all inodes have names: the others were removed, and nobody
// has them open.
func requireNothingNameless(t *testing.T, c *testproc.Cluster, root string) {
	t.Helper()
	inodes := map[uint64]bool{}
	require.NoError(t, filepath.WalkDir(root, func(path string, _ os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		var s unix.Stat_t
		err = unix.Lstat(path, &s)
		inodes[s.Ino] = true
		return err
	}))
	// This runs as a cleanup after parallel subtests, where FailNow would hide the test's output.
	assert.EventuallyWithT(t, func(collect *assert.CollectT) {
		out, err := c.Node("a1").Cairn(context.Background(), "fs", "show", filesystem, "--json")
		require.NoError(collect, err)
		var info struct{ Inodes int }
		require.NoError(collect, json.Unmarshal(out, &info))
		require.Equal(collect, len(inodes), info.Inodes, "%s", out)
	}, 2*time.Minute, time.Second, "%d have names", len(inodes))
}
