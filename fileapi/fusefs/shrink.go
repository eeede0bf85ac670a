package fusefs

import (
	"context"
	"os"
	"slices"
	"time"
	"unsafe"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// No notice lowers the size that the kernel has for a file. A short read does, but only if nothing has
// touched the attributes since it was sent. So the server makes a system call on a borrowed descriptor,
// and answers its own request with the size.
//
// The kernel then clears the rest of the last page, even under a write(2) that the server has yet to read,
// whose zeros would be stored. So the call is a chown(2) that changes nothing: it holds the inode's lock,
// as each write does, and the kernel never discards its answer. If the lock's holder waits for the
// server, the call is a statx(2), which takes no lock.

const (
	// maxShrinks is how often the server asks, with pauses that double. The kernel discards the answer to a
	// statx if this host writes or truncates the file meanwhile.
	maxShrinks = 10
	// stuckPolls is how often in a row the holder of the inode's lock must be found idle to count as waiting.
	stuckPolls = 8
	stuckStep  = time.Millisecond
	// maxInodeWait bounds the wait for the lock while the file has other requests.
	maxInodeWait = 2 * time.Second
)

// lowering is a smaller size that the kernel is to get.
type lowering struct {
	file *cachedFile
	fd   int
	// size returns false if a write of this host has outdated it. It is called under pages.mu.
	size    func() (size uint64, valid bool)
	reading bool // the caller is a read, and has the last page locked
	rounded bool // the kernel got the start of that page instead; under pages.mu
	failed  bool // the kernel discarded every answer, as it does while a write extends the file
}

// shrink is one system call for a [lowering].
type shrink struct {
	*kernelCall
	*lowering
	locking   bool // it is the chown
	abandoned bool // under pages.mu
}

// lower makes the kernel's size of a file no larger than wanted. The result is false if a pause intervened.
func (p *pages) lower(l *lowering) bool {
	for try := 0; p.tooLarge(l); try++ {
		if try == maxShrinks {
			l.failed = true
			break
		}
		if try > 0 {
			time.Sleep(pollStep << try)
		}
		p.mu.Lock()
		locking := l.file.writable || try > 0
		p.mu.Unlock()
		if locking && p.ask(l, true) {
			continue
		}
		p.mu.Lock()
		size, _ := l.size()
		discards := l.besideWritesLocked(size) < size
		p.mu.Unlock()
		if discards && p.mayBeMapped(l.file) { // padding in a read does less harm than a lost change
			return !p.kernel.isPaused()
		}
		if !p.ask(l, false) && p.kernel.isPaused() {
			return false
		}
	}
	return true
}

// tooLarge reports whether the kernel's size has yet to be lowered.
func (p *pages) tooLarge(l *lowering) bool {
	f := l.file
	p.mu.Lock()
	want, _ := l.size()
	appended := f.appended
	p.mu.Unlock()
	settled := p.awaitWrite(f, want)
	has := kernelSize(l.fd)
	p.mu.Lock()
	defer p.mu.Unlock()
	want, valid := l.size()
	if valid && settled && f.appended == appended && has <= want {
		f.most = min(f.most, want)
	}
	return valid && has > want
}

// besideWritesLocked returns the size that can be set without the inode's lock. The lock's holder may
// be a write that waits for a read's page, and gets it just before the kernel clears it. At the start of that
// page the kernel clears nothing, but it discards the page, with the changes of a mapping.
func (l *lowering) besideWritesLocked(size uint64) uint64 {
	if l.reading && l.file.writable {
		return size - size%uint64(os.Getpagesize())
	}
	return size
}

// ask makes one call. It reports whether that was answered with a size, and then waits for the effect.
func (p *pages) ask(l *lowering, locking bool) bool {
	if p.kernel.isPaused() {
		return false
	}
	fd, err := unix.FcntlInt(uintptr(l.fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return false
	}
	s := &shrink{kernelCall: newKernelCall(), lowering: l, locking: locking}
	go s.run(func() {
		defer unix.Close(fd)
		p.shrinks.Store(s.thread.Load(), s)
		defer p.shrinks.Delete(s.thread.Load())
		// lower checks the effect.
		if locking {
			_ = unix.Fchownat(fd, "", -1, -1, unix.AT_EMPTY_PATH)
		} else {
			_ = unix.Statx(fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_FORCE_SYNC, unix.STATX_SIZE, new(unix.Statx_t))
		}
	})
	p.awaitAnswer(s)
	p.mu.Lock()
	s.abandoned = true
	p.mu.Unlock()
	if !s.entered.Load() {
		return false
	}
	s.awaitEffect()
	return true
}

// awaitAnswer returns when a call is answered, a pause begins, or the holder of the inode's lock seems to
// wait for the caller.
func (p *pages) awaitAnswer(s *shrink) {
	began := time.Now()
	for idle := 0; idle < stuckPolls && !s.entered.Load() && !p.kernel.isPaused(); {
		select {
		case <-s.done:
			return
		case <-time.After(stuckStep):
		}
		waits := s.locking && s.thread.Load() != 0 && s.mayBeBlocked()
		if !waits || time.Since(began) < maxInodeWait && p.kernel.serves(s.mayFreeInode) {
			idle = 0
			continue
		}
		idle++
		if idle == stuckPolls/2 {
			p.mu.Lock()
			writers := slices.Clone(s.file.writers)
			p.mu.Unlock()
			letRun(writers...)
		}
	}
}

// mayFreeInode reports whether the holder of the inode's lock may wait for a request that ends by itself.
func (l *lowering) mayFreeInode(h *fuse.InHeader) bool {
	if h.NodeId != uint64(l.file.ino) {
		return false
	}
	switch h.Opcode {
	case opRead:
		return !l.reading
	case opWrite: // one that bypasses the page cache waits in excludeReaders, and that of a mapping has no lock
		return (*fuse.WriteIn)(unsafe.Pointer(h)).WriteFlags&(fuse.WRITE_LOCKOWNER|fuse.WRITE_CACHE) == 0
	}
	return h.Opcode == opFsync
}

// raiseLocked raises the kernel's size of a file, and returns the call that does so.
func (p *pages) raiseLocked(f *cachedFile, size uint64) *kernelCall {
	k := newKernelCall()
	f.most = max(f.most, size)
	f.addResizeLocked(k)
	go k.send(func() { p.kernel.extend(uint64(f.ino), size) })
	return k
}

// shrinking returns the call that a thread makes for lower, or nil.
func (p *pages) shrinking(thread uint32) *shrink {
	v, _ := p.shrinks.Load(thread)
	s, _ := v.(*shrink)
	return s
}

// answerShrink answers the server's own request for attributes. It never raises the size.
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
	f := s.file
	b.pages.mu.Lock()
	defer b.pages.mu.Unlock()
	b.pages.awaitResizesLocked(f)
	size, valid := s.size()
	if s.abandoned || !valid || kernelSize(s.fd) <= size {
		return fuse.EAGAIN
	}
	out.Size = size
	if !s.locking {
		out.Size = s.besideWritesLocked(size)
	}
	s.rounded = s.rounded || out.Size < size
	f.padLocked(out.Size)
	f.shrunk = true
	f.overtaken = f.overtaken || s.locking
	f.addResizeLocked(s.kernelCall)
	s.entered.Store(true)
	return fuse.OK
}
