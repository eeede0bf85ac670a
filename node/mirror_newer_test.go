package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/raftlog"
)

// stopAheadOfTheDirectory stops the only node and gives its mirror more writes, as if the directory
// had been put back from a snapshot. It returns the mirror's disk and folder.
func stopAheadOfTheDirectory(t *testing.T, c *processes, writes int) (at, dir string) {
	awaitMirror(t, c.nodes[0], true)
	c.stops[0]()
	disks, err := disksOf(c.cfgs[0].Disks, nil)
	require.NoError(t, err)
	_, dir, err = mirror.Locate(disks)
	require.NoError(t, err)
	l, err := raftlog.Open(filepath.Join(dir, "meta", "raftlog"), raftlog.Options{})
	require.NoError(t, err)
	for range writes {
		require.NoError(t, l.Set(0, "later", []byte("write")).Wait())
	}
	require.NoError(t, l.Close())
	return filepath.Dir(filepath.Dir(dir)), dir
}

func TestDirectoryGetsTheLastWriteOfItsMirror(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	stopAheadOfTheDirectory(t, c, 1)
	c.start(0)
	c.settle()
	require.Empty(t, c.nodes[0].mirror.Kept())
	c.stops[0]()
	l, err := raftlog.Open(filepath.Join(metaDir(c.cfgs[0]), "raftlog"), raftlog.Options{})
	require.NoError(t, err)
	require.Equal(t, "write", string(l.Value(0, "later")))
	require.NoError(t, l.Close())
}

func TestNewerMirrorThatTurnsUpIsKeptAndReported(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	cfg := c.cfgs[0]
	at, dir := stopAheadOfTheDirectory(t, c, 2)
	id, err := LoadIdentity(cfg.Dir)
	require.NoError(t, err)
	_, err = (&Node{cfg: cfg, id: id}).checkMirrorIsNotNewer([]mirror.Disk{{Path: at}})
	require.ErrorContains(t, err, "has later changes", "its key is not needed to see that")

	away := filepath.Join(t.TempDir(), "away")
	require.NoError(t, os.Rename(dir, away))
	c.start(0)
	c.settle() // the directory's log is now the longer one
	c.stops[0]()
	require.NoError(t, os.Rename(away, dir))
	c.start(0)
	reported := func() bool {
		_, problem := c.nodes[0].mirrorState()
		return strings.HasPrefix(problem, health.NewerMirror+dir)
	}
	require.Eventually(t, reported, time.Minute, 20*time.Millisecond)
	require.DirExists(t, filepath.Join(dir, "meta"))
}
