package vfs

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// Filesystem is what a kernel can be given. The structs and their promises are those
// of [machine.Client]; the session in a Caller or a Lock is the filesystem's affair.
//
// Errors are [store.Error]s. ctx ends when a signal interrupts the caller. A call that
// gives up for it has done nothing and says so with an error of a kind that allows to
// make it again: canceled, unavailable, moved. Nothing that was passed may be kept, ctx
// included.
type Filesystem interface {
	Names
	Inodes
	Files
}

// Numbering is what a [Filesystem] has that makes up the numbers of its inodes, and must know
// one as long as the kernel does.
type Numbering interface {
	// Forget says that the kernel has let go of an inode so many times. It gets one each time
	// that Lookup, Make, Create or Link returns it, or Entries with its attributes.
	Forget(n machine.Ino, times uint64)
}

// Names are the entries of directories.
type Names interface {
	Lookup(ctx context.Context, who *machine.Caller, dir machine.Ino, name string) (*machine.Attr, error)
	Entries(ctx context.Context, dir machine.Ino, after uint64, max int, attrs bool) (*machine.Entries, error)
	Make(ctx context.Context, x *machine.Make) (*machine.Made, error)
	Link(ctx context.Context, x *machine.Link) (*machine.Attr, error)
	Remove(ctx context.Context, x *machine.Remove) (*machine.Removed, error)
	Rename(ctx context.Context, x *machine.Rename) (*machine.Renamed, error)
	// Sync makes durable what was done to names and attributes.
	Sync(ctx context.Context) error
}

// Inodes are what has the names, and the whole.
type Inodes interface {
	Attr(ctx context.Context, n machine.Ino) (*machine.Attr, error)
	// Fresh returns how long the kernel may believe what Attr says when it is called next, for a
	// thread. If others change that, OnChange tells before they do.
	Fresh(n machine.Ino, thread uint32) time.Duration
	SetAttr(ctx context.Context, x *machine.SetAttr) (*machine.Attr, error)
	ReadLink(ctx context.Context, n machine.Ino) (string, error)
	Xattr(ctx context.Context, who *machine.Caller, n machine.Ino, name string) ([]byte, error)
	Xattrs(ctx context.Context, who *machine.Caller, n machine.Ino) (*machine.Xattrs, error)
	SetXattr(ctx context.Context, x *machine.SetXattr) (*machine.Attr, error)
	SpaceAt(ctx context.Context, at, top machine.Ino) (*machine.Space, error)
}
