package fusefs

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// No notice lowers the size that the kernel has for a file. A short read does, but only if nothing has
// touched the attributes since it was sent. Attributes do, but nobody may be asking for them. So the
// server asks itself: it borrows a reader's descriptor from /proc, calls statx(2) on it, and answers
// that request with the size. Without a request, the same call tells which size the kernel has.
//
// A size inside a page makes the kernel clear the rest of that page, even under a write that the server has
// yet to read, whose zeros would be stored. So the size of a file with writers is lowered to the start of its
// last page, and then raised.

// maxShrinks is how often the server asks, with pauses that double. The kernel ignores the answer while
// this host extends or truncates the file, and that call may be waiting for the caller's page.
const maxShrinks = 10

// shrink is one statx(2) that is to lower a size.
type shrink struct {
	*kernelCall
	file *cachedFile
	fd   int
	size wantedSize
}

// wantedSize returns the size to lower to, and false if a write of this host has outdated it. It is called
// under pages.mu.
type wantedSize func() (size uint64, valid bool)

// kernelSize returns the size that the kernel has for an open file.
func kernelSize(fd int) uint64 {
	var s unix.Statx_t
	_ = unix.Statx(fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, unix.STATX_SIZE, &s) // it asks nobody
	return s.Size
}

// borrow returns an O_PATH descriptor of a file, or -1. It looks among those of the file's users first,
// which needs no privilege and no request.
func (p *pages) borrow(f *cachedFile) int {
	p.mu.Lock()
	last, users := f.link, slices.Concat(f.writers, f.readers)
	p.mu.Unlock()
	if fd := p.openLink(last, f.ino); fd >= 0 {
		return fd
	}
	for _, thread := range slices.Backward(users) {
		dir := fmt.Sprintf("/proc/%d/fd/", thread)
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			if fd := p.openLink(dir+e.Name(), f.ino); fd >= 0 {
				p.mu.Lock()
				f.link = dir + e.Name()
				p.mu.Unlock()
				return fd
			}
		}
	}
	opened := make(chan int, 1)
	if p.kernel.unlessPaused(func() { opened <- p.openByHandle(f.ino) }) {
		return <-opened
	}
	go func() { _ = unix.Close(<-opened) }()
	return -1
}

// openByHandle is for users in another PID namespace. It returns -1 without CAP_DAC_READ_SEARCH.
func (p *pages) openByHandle(n machine.Ino) int {
	if dev, ok := deviceOf(p.dir); !ok || dev != p.device() || os.Geteuid() != 0 {
		return -1
	}
	root, err := unix.Open(p.dir, unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1
	}
	defer unix.Close(root)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	thread := uint32(unix.Gettid())
	p.openers.Store(thread, true)
	defer p.openers.Delete(thread)
	id := make([]byte, handleSize)
	binary.NativeEndian.PutUint32(id, uint32(n>>32))
	binary.NativeEndian.PutUint32(id[4:], uint32(n))
	fd, err := unix.OpenByHandleAt(root, unix.NewFileHandle(handleType, id), unix.O_PATH|unix.O_CLOEXEC)
	if err != nil {
		return -1
	}
	return fd
}

// openLink opens a link in /proc if it leads to the file, and returns -1 otherwise.
func (p *pages) openLink(link string, n machine.Ino) int {
	matches := func(dir int, path string) bool {
		var s unix.Statx_t
		err := unix.Statx(dir, path, unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC|unix.AT_NO_AUTOMOUNT, unix.STATX_INO, &s)
		return err == nil && s.Ino == uint64(n) && unix.Mkdev(s.Dev_major, s.Dev_minor) == p.device()
	}
	if link == "" || !matches(unix.AT_FDCWD, link) {
		return -1
	}
	fd, err := unix.Open(link, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1
	}
	if !matches(fd, "") { // the reader has reused the number
		_ = unix.Close(fd)
		return -1
	}
	return fd
}

// lower makes the kernel's size of a file no larger than size. The result is false if a pause intervened.
func (p *pages) lower(f *cachedFile, fd int, size wantedSize) bool {
	for try := range maxShrinks {
		p.mu.Lock()
		want, _ := size()
		written := f.written
		p.mu.Unlock()
		settled := p.awaitWrite(f, want)
		has := kernelSize(fd)
		p.mu.Lock()
		want, valid := size()
		if settled && f.written == written && has <= want {
			f.most = min(f.most, want)
		}
		p.mu.Unlock()
		if !valid || has <= want {
			break
		}
		if try > 0 {
			time.Sleep(pollStep << try)
		}
		own, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
		if err != nil {
			continue
		}
		s := &shrink{kernelCall: newKernelCall(), file: f, fd: own, size: size}
		p.mu.Lock()
		f.addResizeLocked(s.kernelCall)
		p.mu.Unlock()
		go s.run(func() { p.ask(s) })
		if !p.kernel.awaitEffect(s.kernelCall) {
			return false
		}
	}
	return true
}

// restoreLastPage raises a size that lower has rounded down, for a read that has that page locked. The result
// is false if a pause intervened.
func (p *pages) restoreLastPage(f *cachedFile, size uint64, began ticket) bool {
	p.mu.Lock()
	if f.truncated > began.event {
		p.mu.Unlock()
		return true
	}
	k := newKernelCall()
	f.most = max(f.most, size)
	f.addResizeLocked(k)
	p.mu.Unlock()
	go k.send(func() { p.kernel.extend(uint64(f.ino), size) })
	return p.kernel.awaitEffect(k)
}

func (p *pages) ask(s *shrink) {
	defer unix.Close(s.fd)
	p.shrinks.Store(s.thread.Load(), s)
	defer p.shrinks.Delete(s.thread.Load())
	// The caller of lower checks the effect.
	_ = unix.Statx(s.fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_FORCE_SYNC, unix.STATX_SIZE, new(unix.Statx_t))
}

// shrinking returns the call that a thread makes for lower, or nil.
func (p *pages) shrinking(thread uint32) *shrink {
	v, _ := p.shrinks.Load(thread)
	s, _ := v.(*shrink)
	return s
}

// answerShrink answers the server's own request for attributes. It never raises the size: if that
// changes after it is read here, the kernel discards the answer.
func (b *bridge) answerShrink(cancel <-chan struct{}, in *fuse.InHeader, s *shrink, out *fuse.AttrOut) fuse.Status {
	status := b.do(in, cancel, func(ctx context.Context) error {
		a, err := b.fs.Attr(ctx, s.file.ino)
		if err == nil {
			fill(&out.Attr, a)
		}
		return err
	})
	if !status.Ok() {
		return status
	}
	has, f := kernelSize(s.fd), s.file
	b.pages.mu.Lock()
	defer b.pages.mu.Unlock()
	size, valid := s.size()
	if !valid || has <= size {
		return fuse.EAGAIN
	}
	out.Size = size
	if f.writable {
		out.Size -= size % uint64(os.Getpagesize())
	}
	f.padLocked(out.Size)
	f.shrunk = true
	s.entered.Store(true)
	return fuse.OK
}
