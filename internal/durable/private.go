package durable

import (
	"os"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// MkdirPrivate is [MkdirAll] for a directory that only its owner may enter, also if it exists. It is
// for files that get the permissions of the umask, such as Pebble's. A directory of another user stays as it is.
func MkdirPrivate(fs vfs.FS, dir string) error {
	if err := MkdirAll(fs, dir, 0o700); err != nil {
		return err
	}
	info, err := fs.Stat(dir)
	if err != nil {
		return err
	}
	stat, onDisk := info.Sys().(*syscall.Stat_t)
	if !onDisk || int(stat.Uid) != os.Geteuid() || info.Mode().Perm()&0o077 == 0 {
		return nil
	}
	return os.Chmod(dir, info.Mode()&^0o077)
}
