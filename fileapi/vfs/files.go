package vfs

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// Files are the bytes of inodes.
type Files interface {
	// Open opens a file with the flags of open(2). O_APPEND means nothing: it is said with
	// each write.
	Open(ctx context.Context, who *machine.Caller, n machine.Ino, flags uint32) (mount.File, error)

	// Create makes a file, as Make does, and opens it. The maker may do with it what the
	// flags say, whatever its mode.
	Create(ctx context.Context, x *machine.Make, flags uint32) (*machine.Made, mount.File, error)

	// OnChange says whom to tell what the kernel must forget. f may wait for requests
	// that are under way, so it is called from a goroutine that none of them waits for.
	OnChange(f func(mount.Change))
}

// Locks are those on files that hold between machines. A [Filesystem] need not have them: then
// the kernel keeps locks by itself, and they hold between the processes of this machine.
type Locks interface {
	// SetLock takes a lock or gives it back. One that another has is refused with
	// [store.KindConflict], or with Wait, waited for until ctx ends.
	SetLock(ctx context.Context, x *machine.SetLock) error
	TestLock(ctx context.Context, n machine.Ino, l machine.Lock) (*machine.Locked, error)
}

var (
	_ Filesystem = (*mount.FS)(nil)
	_ Locks      = (*mount.FS)(nil)
)
