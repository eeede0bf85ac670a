package fusefs

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// Buffering is what a [vfs.Filesystem] has whose changes may be committed after their calls returned.
// The methods are those of [mount.FS].
type Buffering interface {
	SyncDir(ctx context.Context, dir machine.Ino) error
	Drain(ctx context.Context) error
	Lost() error
}

var _ Buffering = (*mount.FS)(nil)

// The kernel passes on neither syncfs(2) nor the beginning of an unmount. So `cairn umount` reads
// one of these attributes of a mount's root, which, unlike a socket, reaches the process in any
// network namespace. The value is empty, or an error as [store.AppendError] encodes it.
const (
	lostXattr  = "system.cairn.lost"  // Lost
	drainXattr = "system.cairn.drain" // Drain, then Lost
)

const (
	// drainTimeout is how long the cluster gets to commit what is buffered.
	drainTimeout = 30 * time.Second
	// answerTimeout is how long the process gets to answer beyond that. One that is stopped never answers.
	answerTimeout = 3 * time.Second
)

// drain answers for lostXattr and drainXattr.
func (b *bridge) drain(cancel <-chan struct{}, in *fuse.InHeader, name string, p []byte) (uint32, fuse.Status) {
	fs, ok := b.fs.(Buffering)
	if !ok {
		return 0, fuse.OK
	}
	var outcome error
	status := b.do(in, cancel, func(ctx context.Context) (err error) {
		if name == drainXattr {
			ctx, stop := context.WithTimeout(ctx, drainTimeout)
			defer stop()
			err = fs.Drain(ctx)
		}
		outcome = fs.Lost()
		if errors.Is(err, context.DeadlineExceeded) {
			outcome, err = notDrained(""), nil
		}
		return err
	})
	if outcome == nil {
		return 0, status
	}
	return answer(p, store.AppendError(nil, outcome), status)
}

func notDrained(dir string) error {
	return &store.Error{
		Op: "unmount", Kind: store.KindUnavailable, Resource: dir, Err: errors.New("buffered changes could not be committed in time"),
		Hint: "the filesystem is still mounted; check the network and `cairn status` and try again, or discard the changes with --force",
	}
}

// Drain has the mount commit all that it has buffered. lost is what it could not keep, now or
// earlier, without a program having been told. After err, unmounting might lose changes.
func (m *Mounted) Drain(ctx context.Context) (lost, err error) {
	lost, err = m.report(ctx, drainXattr, drainTimeout+answerTimeout)
	if store.Is(lost, store.KindUnavailable) || errors.Is(err, context.DeadlineExceeded) {
		return nil, notDrained(m.Dir)
	}
	return lost, err
}

// Lost is [Mounted.Drain] without the commit, and returns nil if the mount does not answer.
func (m *Mounted) Lost(ctx context.Context) error {
	lost, _ := m.report(ctx, lostXattr, answerTimeout)
	return lost
}

func (m *Mounted) report(ctx context.Context, name string, timeout time.Duration) (lost, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	value := make([]byte, machine.MaxXattr)
	done := make(chan error, 1)
	go func() {
		n, err := unix.Getxattr(m.Dir, name, value)
		if errors.Is(err, syscall.ECONNABORTED) { // the process crashed, and another may answer
			n, err = unix.Getxattr(m.Dir, name, value)
		}
		value = value[:max(n, 0)]
		done <- err
	}()
	select {
	case err = <-done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	switch {
	case errors.Is(err, syscall.EINTR):
		return nil, cannot(m.Dir, err, "try again")
	case err != nil || len(value) == 0: // the process has died, or has nothing to report
		return nil, nil
	}
	return store.DecodeError(value), nil
}
