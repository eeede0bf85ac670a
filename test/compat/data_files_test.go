package compat

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// filesystem is the history of a filesystem. Replaying it on a local directory gives the
// expected tree.
type filesystem struct {
	Changes   []change
	Snapshots map[string]int // how many of the changes each snapshot contains
}

// change is one operation on Path: mkdir, write, symlink, link, rename or remove.
type change struct {
	Op, Path           string
	From               string
	Seed, Offset, Size int
}

func (c change) apply(root string) error {
	path := filepath.Join(root, c.Path)
	switch c.Op {
	case "mkdir":
		return errors.Join(os.Mkdir(path, 0o700), os.Chmod(path, 0o751))
	case "symlink":
		return os.Symlink(c.From, path)
	case "link":
		return os.Link(filepath.Join(root, c.From), path)
	case "rename":
		return os.Rename(filepath.Join(root, c.From), path)
	case "remove":
		return os.Remove(path)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(content(c.Seed, c.Size), int64(c.Offset))
	return errors.Join(err, f.Close())
}

// writeFiles adds small files to both filesystems, overwrites parts of a large one, and takes a snapshot.
func (inv *inventory) writeFiles(t *testing.T, c *cluster) {
	for name, history := range inv.Filesystems {
		dir := fmt.Sprint("round", inv.Round)
		changes := []change{{Op: "mkdir", Path: dir}}
		write := func(path string, offset, size int) {
			changes = append(changes, change{
				Op: "write", Path: path, Seed: len(history.Changes) + len(changes), Offset: offset, Size: inv.limit(size, name == encrypted),
			})
		}
		for i, size := range []int{0, 1, 700, 3000, 9000, 20_000} { // inline and in blobs
			write(fmt.Sprint(dir, "/", i), 0, size)
		}
		for _, size := range []int{6 << 20, 30_000, 100} {
			write("large", inv.Round*4096+size%1000, size)
		}
		changes = append(changes,
			change{Op: "symlink", Path: dir + "/symlink", From: "../large"},
			change{Op: "link", Path: dir + "/link", From: dir + "/2"},
			change{Op: "rename", Path: "replaced", From: dir + "/3"},
			change{Op: "remove", Path: dir + "/1"},
		)
		c.mounted(t, name, func(root string) {
			for _, ch := range changes {
				require.NoError(t, ch.apply(root))
			}
		})
		c.run(t, "fs", "snapshot", name, "--name", dir)
		history.Changes = append(history.Changes, changes...)
		history.Snapshots[dir] = len(history.Changes)
	}
}

func (inv *inventory) verifyFiles(t *testing.T, c *cluster) {
	if !canMount() {
		t.Skip("mounting needs root and /dev/fuse")
	}
	for name, history := range inv.Filesystems {
		c.mounted(t, name, func(root string) {
			requireTree(t, history.Changes, root)
			for snapshot, n := range history.Snapshots {
				requireTree(t, history.Changes[:n], filepath.Join(root, ".snapshots", snapshot))
			}
		})
	}
}

func requireTree(t *testing.T, changes []change, root string) {
	t.Helper()
	model := t.TempDir()
	for _, ch := range changes {
		require.NoError(t, ch.apply(model))
	}
	require.Equal(t, describeTree(t, model), describeTree(t, root), root)
}

// describeTree returns the mode of everything below root, with the contents of files and symlinks.
func describeTree(t *testing.T, root string) map[string]string {
	t.Helper()
	tree, entries := os.DirFS(root), map[string]string{}
	require.NoError(t, fs.WalkDir(tree, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		var detail string
		switch d.Type() {
		case fs.ModeSymlink:
			detail, err = fs.ReadLink(tree, path)
		case 0:
			var data []byte
			data, err = fs.ReadFile(tree, path)
			detail = fmt.Sprint(info.Sys().(*syscall.Stat_t).Nlink, " links, ", digest(data))
		}
		entries[path] = fmt.Sprint(info.Mode(), " ", detail)
		return err
	}))
	return entries
}
