package fusefs

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// stuck has an inode whose attributes take until the request is interrupted, the first
// time. Then it says so.
type stuck struct {
	*rows
	n     machine.Ino
	calls atomic.Int32
	asked chan struct{}
}

func newStuck(t *testing.T) *stuck {
	r := newRows(t)
	return &stuck{rows: r, n: r.put(t, "f", "data"), asked: make(chan struct{})}
}

func (s *stuck) Attr(ctx context.Context, n machine.Ino) (*machine.Attr, error) {
	if n == s.n && s.calls.Add(1) == 1 {
		close(s.asked)
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return s.rows.Attr(ctx, n)
}

// signalled runs a system call in a thread and sends that a signal once it waits. The
// signal is the one that Go's runtime sends to itself all the time.
func signalled(t *testing.T, waits <-chan struct{}, call func() error) <-chan error {
	thread, result := make(chan int), make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		thread <- unix.Gettid()
		result <- call()
	}()
	tid := <-thread
	<-waits
	require.NoError(t, unix.Tgkill(os.Getpid(), tid, unix.SIGURG))
	return result
}

func TestSignalsDoNotEndRequests(t *testing.T) {
	s := newStuck(t)
	dir := mounted(t, s)
	require.NoError(t, <-signalled(t, s.asked, func() error { return unix.Stat(filepath.Join(dir, "f"), new(unix.Stat_t)) }))
	require.Greater(t, s.calls.Load(), int32(1), "it was tried again")
}

func TestDeathEndsRequests(t *testing.T) {
	s := newStuck(t)
	served := served(t, s)
	c := exec.CommandContext(t.Context(), "cat", filepath.Join(served.dir, "f"))
	require.NoError(t, c.Start())
	<-s.asked
	n, _ := served.Stalled(0)
	require.Equal(t, 1, n)
	require.NoError(t, c.Process.Kill())
	require.Error(t, c.Wait())
	n, _ = served.Stalled(0)
	require.Zero(t, n)
	require.EqualValues(t, 1, s.calls.Load(), "nobody waits for a second answer")
}

// The kernel begins to wait again if the signal's handler wants that, as Go's do.
func TestSignalsEndWaitingForLocks(t *testing.T) {
	r := newRows(t)
	f := openFiles(t, mounted(t, r), 2)
	require.NoError(t, unix.Flock(int(f[0].Fd()), unix.LOCK_EX))
	got := signalled(t, r.waits, func() error { return unix.Flock(int(f[1].Fd()), unix.LOCK_EX) })
	<-r.waits
	require.NoError(t, unix.Flock(int(f[0].Fd()), unix.LOCK_UN))
	require.NoError(t, <-got)
}

// TestChildrenDoNotHoldTheFilesystem looks for the kernel's device in a child.
func TestChildrenDoNotHoldTheFilesystem(t *testing.T) {
	mounted(t, newRows(t))
	out, err := exec.CommandContext(t.Context(), "ls", "-l", "/proc/self/fd").Output()
	require.NoError(t, err)
	require.NotContains(t, string(out), device)
}
