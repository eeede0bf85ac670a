package fusefs

import (
	"context"
	"os"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// maxCopy is the most that an answer can say was copied.
const maxCopy = 1 << 31

// Read reads into the buffer that goes to the kernel, or has the answer sent from the cache.
func (b *bridge) Read(cancel <-chan struct{}, in *fuse.ReadIn, p []byte) (fuse.ReadResult, fuse.Status) {
	h, n := b.open.get(in.Fh), 0
	cached := in.ReadFlags&fuse.READ_LOCKOWNER == 0 // as in Write
	if cached {
		b.pages.reader(h.ino, in.Pid)
	}
	for {
		b.pages.read(h.ino)
		began := b.pages.begin(in.Pid)
		status := b.do(&in.InHeader, cancel, func(ctx context.Context) (err error) {
			n, err = b.kernel.readInto(ctx, in, h.File, p)
			return err
		})
		if !status.Ok() || !cached {
			return fuse.ReadResultData(p[:n]), status
		}
		switch b.pages.filled(h.ino, in, n, began) {
		case readAnswer:
			return fuse.ReadResultData(p[:n]), fuse.OK
		case readFail:
			return fuse.ReadResultData(nil), fuse.EINTR
		case readRestart:
			return fuse.ReadResultData(nil), statusRestart
		}
	}
}

// Write writes what came from the kernel. If a part was written, the rest is the
// caller's to try again. What was changed through a mapping has its place, though the
// kernel may write it by a file that was opened for appending.
func (b *bridge) Write(cancel <-chan struct{}, in *fuse.WriteIn, p []byte) (uint32, fuse.Status) {
	h, off := b.open.get(in.Fh), int64(in.Offset)
	if in.Flags&syscall.O_APPEND != 0 {
		off = -1
	}
	direct := in.WriteFlags&fuse.WRITE_LOCKOWNER != 0 // only a write that bypasses the page cache names its lock owner
	if direct {
		b.pages.bypass(h.ino)
	} else {
		b.pages.writer(h.ino, in.Pid)
	}
	if in.WriteFlags&fuse.WRITE_CACHE != 0 {
		return b.writeBack(cancel, in, h, p)
	}
	emptied := false
	if off < 0 {
		done, status := b.guardAppend(cancel, in, h.ino, direct)
		defer func() { done(emptied) }()
		if !status.Ok() {
			return 0, status
		}
	}
	n, status := b.writeAt(cancel, in, h, p, off)
	if n == 0 {
		return 0, status
	}
	switch {
	case !direct:
		b.pages.wrote(h.ino, int64(in.Offset), in.Pid)
	case off < 0 || off%int64(os.Getpagesize()) != 0: // only a write that starts inside a page can follow a partial one
		var release func()
		emptied, release = b.pages.excludeReaders(h.ino)
		defer release()
	}
	b.pages.unpad(h.ino, in, n, direct)
	return uint32(n), status
}

// writeAt writes at an offset, or appends if that is negative. It fails only if it has written nothing.
func (b *bridge) writeAt(cancel <-chan struct{}, in *fuse.WriteIn, h *handle, p []byte, off int64) (n int, status fuse.Status) {
	status = b.do(&in.InHeader, cancel, func(ctx context.Context) (err error) {
		if n, err = h.Write(ctx, p, off); n > 0 {
			return nil
		}
		return err
	})
	return n, status
}

// Fsync makes a file durable.
func (b *bridge) Fsync(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	h := b.open.get(in.Fh)
	b.pages.endSeries(h.ino)
	return b.do(&in.InHeader, cancel, h.Sync)
}

// Fallocate makes a file longer, or holes in it.
func (b *bridge) Fallocate(cancel <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	h := b.open.get(in.Fh)
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		err := h.Allocate(ctx, int64(in.Offset), int64(in.Length), in.Mode)
		if err == nil && in.Mode&unix.FALLOC_FL_KEEP_SIZE == 0 {
			b.pages.grew(h.ino, in.Offset+in.Length)
		}
		return err
	})
}

// Lseek finds data and holes; the kernel does the rest of lseek itself.
func (b *bridge) Lseek(cancel <-chan struct{}, in *fuse.LseekIn, out *fuse.LseekOut) fuse.Status {
	h := b.open.get(in.Fh)
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		off, err := h.Seek(ctx, int64(in.Offset), int(in.Whence))
		out.Offset = uint64(off)
		return err
	})
}

// CopyFileRange copies from file to file.
func (b *bridge) CopyFileRange(cancel <-chan struct{}, in *fuse.CopyFileRangeIn) (uint32, fuse.Status) {
	from, to, n := b.open.get(in.FhIn), b.open.get(in.FhOut), int64(0)
	status := b.do(&in.InHeader, cancel, func(ctx context.Context) (err error) {
		n, err = from.Copy(ctx, to.File, int64(in.OffIn), int64(in.OffOut), int64(min(in.Len, maxCopy)))
		if n > 0 {
			b.pages.grew(to.ino, in.OffOut+uint64(n))
			return nil
		}
		return err
	})
	return uint32(n), status
}
