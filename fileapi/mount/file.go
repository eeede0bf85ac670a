package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// File is an open file: one open(2), however many descriptors share it. Its methods
// are safe for concurrent use.
type File interface {
	// Read fills p from off on, and returns less only at the end of the file, without
	// an error. It sees all that this mount has written, and what others had committed
	// when it was called.
	Read(ctx context.Context, p []byte, off int64) (int, error)

	// Write puts p at off; if off is negative, at the end, wherever that is when the
	// machine gets it. That is for who knows that an application has written with
	// O_APPEND: a kernel's dirty pages have offsets, however the file was opened. The
	// bytes are in memory on return, and durable after Flush or Sync; with O_SYNC or
	// O_DSYNC, at once. p may be reused.
	Write(ctx context.Context, p []byte, off int64) (int, error)

	// Kept reports whether pages that a kernel has from earlier opens are still right.
	Kept() bool

	// Flush is close(2) of one descriptor: what was written is durable and seen by
	// others, and the record locks of the owner are released. It returns the error of
	// an earlier write that could not be kept, once to each owner, until Sync has returned it.
	Flush(ctx context.Context, owner uint64) error

	// Sync makes durable what was written, and returns the error of an earlier write, once.
	Sync(ctx context.Context) error

	// Allocate is fallocate(2) with its mode. Space is not set aside.
	Allocate(ctx context.Context, off, n int64, mode uint32) error

	// Seek is lseek(2) with SEEK_DATA or SEEK_HOLE.
	Seek(ctx context.Context, off int64, whence int) (int64, error)

	// Copy is copy_file_range(2): n bytes from off on go to the place at of another file
	// of this mount, or of the same, by reference. It returns how many there were.
	Copy(ctx context.Context, to File, from, at, n int64) (int64, error)

	// Close ends the use of the file, once, when no descriptor is left. What was
	// written and not flushed, as through a mapping, is committed. An flock or OFD lock
	// has an owner that Close does not know: give it back before. It returns an error
	// that no Flush or Sync has returned.
	Close() error
}

// Change is what a kernel must forget: attributes of an inode, or its pages too, or with a
// name, an entry of a directory.
type Change struct {
	Ino   machine.Ino
	Name  string
	Pages bool
}

// These reasons go beside those of package machine.
const (
	ReasonLocked = "locked"  // [Conflict] another owner has the lock - EAGAIN
	ReasonLost   = "lost"    // [Precondition] locks or changes went with the mount's session - EIO
	ReasonDevice = "device"  // [Invalid] it cannot be moved there: copy and remove it - EXDEV
	ReasonGoesOn = "goes-on" // [Canceled] it is being done, and who asks again waits for its end - EINTR
)
