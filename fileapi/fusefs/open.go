package fusefs

import (
	"context"
	"errors"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// opened gives the kernel an open file. One that appends passes the page cache by, as
// the kernel would put the bytes where it believes the end is; one with O_DIRECT does so
// that writes go on side by side.
func (b *bridge) opened(f mount.File, n machine.Ino, flags, thread uint32, out *fuse.OpenOut) {
	out.Fh = b.open.add(&handle{File: f, ino: n, writable: flags&syscall.O_ACCMODE != syscall.O_RDONLY})
	b.pages.opened(n)
	if flags&syscall.O_ACCMODE == syscall.O_RDWR {
		b.pages.mayMap(n, thread)
	}
	if flags&syscall.O_TRUNC != 0 {
		b.pages.truncated(n, 0)
	}
	if flags&(syscall.O_APPEND|syscall.O_DIRECT) != 0 {
		out.OpenFlags = fuse.FOPEN_DIRECT_IO | fuse.FOPEN_PARALLEL_DIRECT_WRITES
		return
	}
	if f.Kept() {
		out.OpenFlags = fuse.FOPEN_KEEP_CACHE
	}
	if flags&syscall.O_ACCMODE != syscall.O_RDONLY {
		b.pages.writer(n, thread)
	}
}

// Open opens a file.
func (b *bridge) Open(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	who, n := b.caller(&in.InHeader), b.inode(in.NodeId)
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		f, err := b.fs.Open(ctx, &who, n, in.Flags)
		if err == nil {
			b.opened(f, n, in.Flags, in.Pid, out)
		}
		return err
	})
}

// Create makes a file, or finds it, and opens it.
func (b *bridge) Create(cancel <-chan struct{}, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	x := &machine.Make{
		Caller: b.caller(&in.InHeader), Dir: b.inode(in.NodeId), Name: name, Type: machine.TypeFile,
		Mode: uint16(in.Mode & machine.ModeAll), Umask: umask(in.Umask), Exclusive: in.Flags&syscall.O_EXCL != 0,
	}
	b.removers.create(threadGroup(in.Pid), x.Dir)
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		began := b.pages.begin(in.Pid)
		m, f, err := b.fs.Create(ctx, x, in.Flags)
		if err == nil {
			b.enter(&out.EntryOut, &m.Attr, began)
			b.opened(f, m.Ino, in.Flags, in.Pid, &out.OpenOut)
		}
		return err
	})
}

// Flush is one close(2).
func (b *bridge) Flush(cancel <-chan struct{}, in *fuse.FlushIn) fuse.Status {
	h := b.open.get(in.Fh)
	b.pages.endSeries(h.ino)
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		err := h.Flush(ctx, in.LockOwner)
		if err == nil && h.flushed(in.LockOwner) {
			b.open.holders.forget(h, owner{in.LockOwner, machine.LockPOSIX})
		}
		return err
	})
}

// Release ends an open file.
func (b *bridge) Release(_ <-chan struct{}, in *fuse.ReleaseIn) { b.end(b.open.get(in.Fh)) }

// end closes a file and gives back the locks that belong to it. Nobody waits for that, so
// an error goes to the log. After a crash it may be called twice.
func (b *bridge) end(h *handle) { h.ended.Do(func() { b.close(h) }) }

func (b *bridge) close(h *handle) {
	h.closing.Store(true)
	h.record()
	b.pages.closed(h.ino)
	var err error
	for _, o := range h.owners {
		err = errors.Join(err, b.open.holders.release(h, o))
	}
	if err = errors.Join(err, h.Close()); err != nil {
		b.log.Error("closing a file failed", "inode", h.ino, "err", err)
	}
}
