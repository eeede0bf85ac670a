package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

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
