package durable

import (
	"errors"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// MkdirAll makes a directory and its missing parents. When it returns without error,
// the names of those that it made are on disk.
func MkdirAll(fs vfs.FS, dir string, mode os.FileMode) error {
	parent := fs.PathDir(fs.PathJoin(dir)) // joining drops a slash at the end
	if _, err := fs.Stat(dir); !errors.Is(err, os.ErrNotExist) || parent == dir {
		return fs.MkdirAll(dir, mode)
	}
	if err := MkdirAll(fs, parent, mode); err != nil {
		return err
	}
	if err := fs.MkdirAll(dir, mode); err != nil {
		return err
	}
	return SyncDir(fs, parent)
}

// SyncDir makes the names in a directory durable.
func SyncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
