package fusefs

import (
	"context"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/fileapi/vfs"
	"github.com/cairn-storage/cairn/store"
)

// interrupt is the context of a request: it ends when the kernel interrupts it. A
// channel, so that it costs no memory. After the request it means nothing.
type interrupt <-chan struct{}

func (c interrupt) Deadline() (time.Time, bool) { return time.Time{}, false }
func (c interrupt) Done() <-chan struct{}       { return c }
func (c interrupt) Value(any) any               { return nil }

func (c interrupt) Err() error {
	select {
	case <-c:
		return context.Canceled
	default:
		return nil
	}
}

// A request that a signal has interrupted goes on for patience steps, as long as the
// caller lives. The bound is for a connection that was cut, of which we hear no more. What goes
// on without the caller needs none.
const (
	patience = 30
	step     = time.Second
)

// do runs a request. The kernel reports the first signal only, so from then on we
// look every step whether the caller is about to die.
func (b *bridge) do(h *fuse.InHeader, cancel <-chan struct{}, f func(context.Context) error) fuse.Status {
	b.dirs.stir()
	if b.dirs != nil {
		b.dirs.renames.pass(h.Pid)
	}
	b.running.begin(h)
	defer b.running.end(h)
	err := f(interrupt(cancel))
	ended := interrupt(cancel).Err() != nil
	for i := 0; ended && undone(err); i++ {
		if i == patience || dying(h.Pid) {
			return fuse.EINTR
		}
		ctx, stop := context.WithCancel(context.Background())
		t := time.AfterFunc(step, stop)
		err = f(ctx)
		ended = ctx.Err() != nil
		t.Stop()
		stop()
		if store.ReasonOf(err) == mount.ReasonGoesOn {
			i = 0
		}
	}
	return b.status(h, err)
}

// undone reports whether an error says that nothing was done, and that it may be
// tried again.
func undone(err error) bool {
	switch store.KindOf(err) {
	case store.KindCanceled, store.KindUnavailable, store.KindMoved, store.KindStaleMap:
		return true
	}
	return store.ReasonOf(err) == machine.ReasonRecall
}

// status makes an error a status. What the caller can do nothing about is logged, as
// he learns only that it was EIO.
func (b *bridge) status(h *fuse.InHeader, err error) fuse.Status {
	if err == nil {
		return fuse.OK
	}
	e := vfs.Errno(err)
	if e == syscall.EIO {
		b.log.Error("request failed", "inode", b.inode(h.NodeId), "pid", h.Pid, "err", err)
	}
	return fuse.Status(e)
}
