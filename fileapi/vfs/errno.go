package vfs

import (
	"syscall"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// reasons is the table that machine/reason.go and mount/file.go describe.
var reasons = map[string]syscall.Errno{
	machine.ReasonName:       syscall.ENOENT,
	machine.ReasonStale:      syscall.ESTALE,
	machine.ReasonExists:     syscall.EEXIST,
	machine.ReasonAccess:     syscall.EACCES,
	machine.ReasonOwner:      syscall.EPERM,
	machine.ReasonReadOnly:   syscall.EROFS,
	machine.ReasonNotDir:     syscall.ENOTDIR,
	machine.ReasonIsDir:      syscall.EISDIR,
	machine.ReasonNotEmpty:   syscall.ENOTEMPTY,
	machine.ReasonLoop:       syscall.EINVAL,
	machine.ReasonLong:       syscall.ENAMETOOLONG,
	machine.ReasonLinks:      syscall.EMLINK,
	machine.ReasonSize:       syscall.EFBIG,
	machine.ReasonSpace:      syscall.ENOSPC,
	machine.ReasonQuota:      syscall.EDQUOT,
	machine.ReasonArgument:   syscall.EINVAL,
	machine.ReasonType:       syscall.EINVAL,
	machine.ReasonSupport:    syscall.EOPNOTSUPP,
	machine.ReasonEnd:        syscall.ENXIO,
	machine.ReasonXattr:      syscall.ENODATA,
	machine.ReasonXattrSize:  syscall.E2BIG,
	machine.ReasonXattrSpace: syscall.ENOSPC,
	machine.ReasonDeadlock:   syscall.EDEADLK,
	machine.ReasonLocks:      syscall.ENOLCK,
	mount.ReasonLocked:       syscall.EAGAIN,
	mount.ReasonLost:         syscall.EIO,
	mount.ReasonDevice:       syscall.EXDEV,
	mount.ReasonGoesOn:       syscall.EINTR,
}

// kinds are the errnos of errors without a reason that is in the table. What is not
// here either is EIO.
var kinds = map[store.ErrKind]syscall.Errno{
	store.KindNotFound: syscall.ESTALE, // of an inode's bytes, or the whole filesystem: never ENOENT
	store.KindExists:   syscall.EEXIST,
	store.KindConflict: syscall.EAGAIN,
	store.KindInvalid:  syscall.EINVAL,
	store.KindDenied:   syscall.EACCES,
	store.KindNotEmpty: syscall.ENOTEMPTY,
	store.KindNoSpace:  syscall.ENOSPC,
	store.KindCanceled: syscall.EINTR,
	store.KindTooLarge: syscall.EFBIG,
}

// Errno returns the POSIX error for an error of a [Filesystem].
func Errno(err error) syscall.Errno {
	if e, ok := reasons[store.ReasonOf(err)]; ok {
		return e
	}
	if e, ok := kinds[store.KindOf(err)]; ok {
		return e
	}
	return syscall.EIO
}
