package diskfs

import (
	"errors"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// ErrDisplaced marks the errors of a directory that is [Displaced].
var ErrDisplaced = errors.New("its directory was unmounted or replaced")

// OutOfDescriptors reports whether a file could not be opened for lack of descriptors. The call
// has then written and synced nothing.
func OutOfDescriptors(err error) bool { return isAny(err, unix.EMFILE, unix.ENFILE) }

// Exhausted reports whether the process or the kernel lacked descriptors, memory or locks.
func Exhausted(err error) bool {
	return OutOfDescriptors(err) || isAny(err, unix.ENOMEM, unix.ENOBUFS, unix.ENOLCK)
}

// Denied reports whether the host forbids a change: by a permission, an immutable file or a
// read-only filesystem. Unlike a shortage, that lasts until an operator acts.
func Denied(err error) bool { return isAny(err, unix.EACCES, unix.EPERM, unix.EROFS) }

// Transient reports whether err is caused by the host and proves nothing about a device or its
// data: an exhausted resource, a limit, a permission, or a filesystem that is read-only or not
// mounted.
func Transient(err error) bool {
	return Exhausted(err) || Denied(err) || isAny(err, unix.EFBIG, unix.EINTR, ErrDisplaced)
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// retryPause is the time between two attempts of [RetryWhile].
const retryPause = 20 * time.Millisecond

// RetryWhile repeats op as long as it fails and again accepts the error. Before each repetition
// it closes idle cached descriptors. op must be safe to repeat, so it must not be a sync.
func RetryWhile(again func(error) bool, op func() error) error {
	for {
		err := op()
		if err == nil || !again(err) {
			return err
		}
		if !OutOfDescriptors(err) || descriptors.shed() == 0 {
			time.Sleep(retryPause)
		}
	}
}

// Retry repeats op while it fails for lack of descriptors, for at most timeout.
func Retry(timeout time.Duration, op func() error) error {
	deadline := time.Now().Add(timeout)
	return RetryWhile(func(err error) bool { return OutOfDescriptors(err) && time.Now().Before(deadline) }, op)
}
