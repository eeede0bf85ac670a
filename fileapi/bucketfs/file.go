package bucketfs

import (
	"context"
	"errors"
	"io"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// atOpen is how old an answer may be that counts when a file is opened. The kernel has looked
// its name up just before, so mostly that is not asked again.
const atOpen = 10 * time.Millisecond

// handle is an open file.
type handle struct {
	fs    *FS
	n     *node
	flags uint32
	kept  bool
	ahead window
}

var _ mount.File = (*handle)(nil)

// Open opens a file with the flags of open(2). What is read from then on is the object that it
// is now.
func (fs *FS) Open(ctx context.Context, _ *machine.Caller, no machine.Ino, flags uint32) (mount.File, error) {
	n, err := fs.node(no)
	if err != nil {
		return nil, err
	}
	if n.dir {
		return nil, refuse(store.KindInvalid, machine.ReasonIsDir, "open", n.no.String())
	}
	if err := fs.current(ctx, n, atOpen); err != nil {
		return nil, err
	}
	h := fs.open(n, flags)
	h.kept = fs.pagesKept(n)
	if flags&syscall.O_TRUNC != 0 {
		if err := fs.resize(n, 0, false); err != nil {
			return nil, errors.Join(err, h.Close())
		}
	}
	return h, nil
}

func (fs *FS) open(n *node, flags uint32) *handle {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	h := &handle{fs: fs, n: n, flags: flags}
	n.opens++
	if h.writes() {
		n.writers++
	}
	return h
}

func (h *handle) writes() bool { return h.flags&syscall.O_ACCMODE != syscall.O_RDONLY }

// pagesKept reports whether nothing was written since the kernel has opened a file before.
func (fs *FS) pagesKept(n *node) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	kept := n.opened == n.changes
	n.opened = n.changes
	return kept
}

// Create makes a file and opens it, or opens what has the name. The bucket hears of a new file
// when that is closed.
func (fs *FS) Create(ctx context.Context, x *machine.Make, flags uint32) (*machine.Made, mount.File, error) {
	n, existed, err := fs.enter(ctx, x)
	if err != nil {
		return nil, nil, err
	}
	var f mount.File
	if existed {
		f, err = fs.Open(ctx, &x.Caller, n.no, flags)
	} else {
		h := fs.open(n, flags)
		if f, err = h, fs.resize(n, 0, false); err != nil {
			err = errors.Join(err, h.Close())
		}
	}
	if err != nil {
		fs.Forget(n.no, 1)
		return nil, nil, err
	}
	return fs.made(n, existed), f, nil
}

// Read reads what was written here, or else the object.
func (h *handle) Read(ctx context.Context, p []byte, off int64) (int, error) {
	h.n.io.RLock()
	if h.n.content != nil {
		defer h.n.io.RUnlock()
		n, err := h.n.content.ReadAt(p, off)
		if errors.Is(err, io.EOF) {
			err = nil
		}
		return n, spoolFailed(err)
	}
	h.n.io.RUnlock()
	return h.read(ctx, p, off)
}

// Write writes to the local disk. The first write gets the rest of the file there.
func (h *handle) Write(ctx context.Context, p []byte, off int64) (int, error) {
	if off > machine.MaxSize-int64(len(p)) {
		return 0, refuse(store.KindTooLarge, machine.ReasonSize, "write", h.n.no.String())
	}
	h.fs.mu.Lock()
	local := h.n.local // and stays so, as it is open
	h.fs.mu.Unlock()
	if !local {
		if err := h.fs.wait(ctx, h.n, h.fs.load); err != nil {
			return 0, err
		}
	}
	if err := h.write(p, off); err != nil {
		return 0, err
	}
	if h.flags&(syscall.O_SYNC|syscall.O_DSYNC) != 0 {
		if err := h.fs.save(h.n); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func (h *handle) write(p []byte, off int64) error {
	n := h.n
	n.io.Lock()
	defer n.io.Unlock()
	h.fs.mu.Lock()
	size := n.size
	h.fs.mu.Unlock()
	if off < 0 {
		off = size
	}
	if _, err := n.content.WriteAt(p, off); err != nil {
		return spoolFailed(err)
	}
	h.fs.wrote(n, max(size, off+int64(len(p))))
	return nil
}

// Kept reports whether the kernel may use the pages that it has.
func (h *handle) Kept() bool { return h.kept }

// Flush uploads what was written. Locks are the kernel's.
func (h *handle) Flush(ctx context.Context, _ uint64) error {
	if !h.writes() {
		return nil
	}
	return h.Sync(ctx)
}

// Sync uploads what was written.
func (h *handle) Sync(ctx context.Context) error {
	return h.fs.wait(ctx, h.n, h.fs.save)
}

// Allocate makes a file longer. There are no holes to make in it.
func (h *handle) Allocate(_ context.Context, off, n int64, mode uint32) error {
	if mode&^unix.FALLOC_FL_KEEP_SIZE != 0 {
		return refuse(store.KindInvalid, machine.ReasonSupport, "allocate", h.n.no.String())
	}
	if mode != 0 {
		return nil
	}
	return h.fs.resize(h.n, uint64(off+n), true)
}

// Seek finds data everywhere, and a hole at the end.
func (h *handle) Seek(_ context.Context, off int64, whence int) (int64, error) {
	size := h.size()
	if off < 0 || off >= size {
		return 0, refuse(store.KindNotFound, machine.ReasonEnd, "seek", h.n.no.String())
	}
	if whence == unix.SEEK_HOLE {
		return size, nil
	}
	return off, nil
}

func (h *handle) size() int64 {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	return h.n.size
}

// Copy leaves copying to the kernel, which reads and writes.
func (h *handle) Copy(context.Context, mount.File, int64, int64, int64) (int64, error) {
	return 0, refuse(store.KindInvalid, machine.ReasonSupport, "copy", h.n.no.String())
}

// Close uploads what was written and not flushed, as through a mapping.
func (h *handle) Close() error {
	err := h.fs.save(h.n)
	h.end()
	return err
}

// end is Close for who has heard already what cannot be saved.
func (h *handle) end() {
	h.ahead.end(h.fs)
	h.fs.mu.Lock()
	h.n.opens--
	if h.writes() {
		h.n.writers--
	}
	last := h.n.opens == 0
	h.fs.mu.Unlock()
	if last {
		h.fs.unload(h.n)
	}
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	h.fs.dropLocked(h.n)
}
