package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

var splitFiles = flag.Bool("split", false, "give each part of TestFiles a range of its own")

// isolate gives a directory a range of its own, in a group.
func isolate(t *testing.T, c *testproc.Cluster, filesystem, dir string, group int) {
	for _, args := range [][]string{{"split", "fs:" + filesystem, dir}, {"move", "fs:" + filesystem, dir, "--to", fmt.Sprint(group)}} {
		_, err := c.Node("a1").Cairn(t.Context(), append([]string{"metadata"}, args...)...)
		require.NoError(t, err)
	}
}

// A mounted filesystem is split over three groups. Programs notice nothing.
func testFilesSplit(t *testing.T, c *testproc.Cluster, _, _ string) {
	cairn := func(args ...string) []byte {
		out, err := c.Node("b1").Cairn(t.Context(), args...)
		require.NoError(t, err)
		return out
	}
	cairn("fs", "create", "spread")
	here, there, was := mountAt(t, c, "spread", t.TempDir()), mountAt(t, c, "spread", t.TempDir()), t.TempDir()
	makeTree(t, was)
	for i, dir := range []string{"a", "b", "c"} {
		program(t, "cp", "--archive", was, filepath.Join(here, dir))
		isolate(t, c, "spread", "/"+dir, 1+i)
	}
	var list client.RangeList
	require.NoError(t, json.Unmarshal(cairn("metadata", "ranges", "fs:spread", "--json"), &list))
	for group := range uint32(3) {
		require.True(t, slices.ContainsFunc(list.Ranges, func(r client.Range) bool { return r.Group == 1+group }), "%+v", list)
	}
	require.Eventually(t, func() bool { // the names are left out if they take long
		table, _ := c.Node("b1").Cairn(t.Context(), "metadata", "ranges", "fs:spread")
		return regexp.MustCompile(`(?m)^fs:spread +"\w+" +3 .* /c\b`).Match(table)
	}, time.Minute, 100*time.Millisecond, "/c is shown in group 3")
	cairn("fs", "limit", "spread:/c", "--inodes", "100000")
	for path, limited := range map[string]bool{"c": true, "c/dir": true, "c/one": true, "b": false, ".": false} {
		var s syscall.Statfs_t
		require.NoError(t, syscall.Statfs(filepath.Join(there, path), &s))
		require.Equal(t, limited, s.Files == 100000, "df of %s shows %d inodes", path, s.Files)
	}
	_, err := c.Node("b1").Cairn(t.Context(), "metadata", "split", "fs:spread", "/")
	require.ErrorContains(t, err, "the root's region")

	cairn("fs", "snapshot", "spread", "--name", "before")
	program(t, "cp", "--archive", "--link", filepath.Join(here, "a"), filepath.Join(here, "b", "linked"))
	require.NoError(t, os.RemoveAll(filepath.Join(there, "a")))
	require.NoError(t, os.Rename(filepath.Join(here, "b", "linked"), filepath.Join(here, "c", "moved")))
	requireSame(t, was, filepath.Join(there, "c", "moved"))
	program(t, "cp", "--archive", filepath.Join(there, ".snapshots", "before", "a"), filepath.Join(there, "b", "restored"))
	cairn("fs", "delete", "spread@before")
	requireSame(t, was, filepath.Join(here, "b", "restored"))
}

// TestSplitCosts times the same work through a mount before and after its filesystem is split over three groups.
func TestSplitCosts(t *testing.T) {
	if needFUSE(t); !*long {
		t.Skip("needs -long")
	}
	const dirs, each = 6, 300
	c := startCluster(t, testproc.Options{})
	_, err := c.Node("a1").Cairn(t.Context(), "fs", "create", filesystem)
	require.NoError(t, err)
	root := mountFiles(t, c, t.TempDir())
	at := func(dir int, name ...any) string { return filepath.Join(root, fmt.Sprint(dir), fmt.Sprint(name...)) }
	timed := func(what string, threads int, op func(thread, i int) error) {
		var g errgroup.Group
		began := time.Now()
		for thread := range threads {
			g.Go(func() (err error) {
				for i := 0; i < each && err == nil; i++ {
					err = op(thread, i)
				}
				return err
			})
		}
		require.NoError(t, g.Wait(), what)
		t.Logf("%s: %.0f a second", what, float64(threads*each)/time.Since(began).Seconds())
	}
	work := func(layout string) {
		timed(layout+", create", 1, func(_, i int) error { return os.WriteFile(at(0, layout, i), []byte("text"), 0o644) })
		timed(layout+", create in six directories", dirs, func(dir, i int) error { return os.WriteFile(at(dir, layout, "-", i), []byte("text"), 0o644) })
		timed(layout+", rename to another directory", 1, func(_, i int) error { return os.Rename(at(0, layout, i), at(1, layout, i)) })
		require.FileExists(t, at(1, layout, each-1))
	}
	for dir := range dirs {
		require.NoError(t, os.Mkdir(at(dir), 0o755))
	}
	work("warm")
	work("whole")
	for dir := range dirs {
		isolate(t, c, filesystem, fmt.Sprint("/", dir), 1+dir%3)
	}
	work("split")
}
