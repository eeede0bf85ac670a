package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// filesystem is the one that all tests of files share.
const filesystem = "projects"

// TestFiles mounts one filesystem twice, in processes of their own, as two machines would.
func TestFiles(t *testing.T) {
	needFUSE(t)
	o := chaosOptions()
	o.Settings = append(o.Settings, "lifecycle_day: "+lifecycleDay)
	c := startCluster(t, o)
	_, err := c.Node("a1").Cairn(t.Context(), "fs", "create", filesystem)
	require.NoError(t, err)
	here, there := mountFiles(t, c, t.TempDir()), mountFiles(t, c, t.TempDir())
	t.Cleanup(func() { requireNothingNameless(t, c, here) })
	for i, test := range []struct {
		name string
		run  func(t *testing.T, c *testproc.Cluster, here, there string)
	}{
		{"NodesDie", testFilesOutliveNodes},
		{"MountDies", testFilesOutliveMount},
		{"MountSleeps", testMountOutlivesSession},
		{"WhatOneWritesTheOtherReads", testFilesShared},
		{"ChangesAreSeen", testFilesSeen},
		{"Snapshots", testFilesSnapshots},
		{"Git", testFilesGit},
		{"Bucket", testFilesBucket},
		{"Replica", testFilesReplica},
		{"Commands", testMountCommands},
		{"Reconnect", testMountReconnects},
		{"Crashes", testMountSurvivesCrashes},
		{"Tmpfile", testTmpfile},
		{"Upgrades", testUpgrades},
		{"AWS", testFilesAWS},
		{"Tiers", testFilesTiers},
		{"Deleted", testFilesystemDeleted},
		{"Split", testFilesSplit},
	} {
		sub := filepath.Join(here, test.name)
		require.NoError(t, os.Mkdir(sub, 0o755))
		if *splitFiles {
			isolate(t, c, filesystem, test.name, 1+i%3)
		}
		t.Run(test.name, func(t *testing.T) {
			if test.name != "NodesDie" {
				t.Parallel() // most of the time one of them waits for a lease to run out
			}
			test.run(t, c, sub, filepath.Join(there, test.name))
		})
	}
}

func canMount() bool {
	_, err := os.Stat("/dev/fuse")
	return err == nil && os.Geteuid() == 0
}

func needFUSE(t *testing.T) {
	t.Helper()
	if !canMount() {
		t.Skip("mounting needs root and /dev/fuse")
	}
}

// mountFiles mounts the filesystem and returns the directory.
func mountFiles(t *testing.T, c *testproc.Cluster, dir string) string {
	t.Helper()
	return mountAt(t, c, filesystem, dir)
}

// mountAt mounts a filesystem and returns the directory. Nothing of it stays behind the test.
func mountAt(t *testing.T, c *testproc.Cluster, filesystem, dir string, flags ...string) string {
	t.Helper()
	m, err := c.Mount(t.Context(), filesystem, dir, flags...)
	require.NoError(t, err)
	t.Cleanup(func() {
		m.Unmount()
		if b, _ := os.ReadFile(m.Log); t.Failed() && len(b) > 0 {
			t.Logf("the mount on %s said: %s", dir, b)
		}
	})
	return dir
}

func testFilesShared(t *testing.T, _ *testproc.Cluster, here, there string) {
	makeTree(t, here)
	requireSame(t, here, there)
	require.NoError(t, os.Rename(filepath.Join(there, "dir"), filepath.Join(there, "moved")))
	require.NoError(t, os.Remove(filepath.Join(there, "one")))
	writeFile(t, filepath.Join(there, "empty"), 5<<20)
	requireSame(t, there, here)
	require.NoFileExists(t, filepath.Join(here, "one"))
}

// Git commits some of our own source on one mount; on the other the repository is sound, and
// nothing in the files or their times differs from what the index says.
func testFilesGit(t *testing.T, _ *testproc.Cluster, here, there string) {
	const source = "../../chaos/testproc"
	git := func(dir string, args ...string) string {
		return program(t, "git", append([]string{
			"-C", dir, "-c", "safe.directory=*", "-c", "user.name=test", "-c", "user.email=test@localhost",
		}, args...)...)
	}
	program(t, "cp", "-r", source, here)
	git(here, "init", "--quiet", "--template=")
	git(here, "add", ".")
	git(here, "commit", "--quiet", "--message=all")
	require.Empty(t, git(there, "status", "--porcelain"))
	git(there, "fsck", "--full", "--strict")
	program(t, "diff", "-r", source, filepath.Join(there, filepath.Base(source)))
}
