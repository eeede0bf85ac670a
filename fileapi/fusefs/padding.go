package fusefs

import (
	"math"
	"os"
	"slices"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// The kernel pads a short read with zeros, and gives programs whatever lies below its size of the file.
// This file keeps reads and writes from putting padding below that size; pages.go does so for attributes.

const (
	// noOffset is after every offset in a file.
	noOffset = math.MaxUint64
	// maxRecentThreads is how many readers, and how many writers, of a file are remembered.
	maxRecentThreads = 32
)

// reply is the answer to a short read, a write or a GETATTR.
type reply struct {
	thread uint32
	end    uint64
	sent   chan struct{}
}

// newReply returns the reply to a request that is being executed.
func (p *pages) newReply(in *fuse.InHeader, end uint64) *reply {
	r := &reply{thread: in.Pid, end: end, sent: make(chan struct{})}
	p.replies.Store(in.Unique, r)
	return r
}

// answered is called when the kernel has got a [reply], or will get none.
func (p *pages) answered(unique uint64) {
	r, ok := p.replies.LoadAndDelete(unique)
	if ok {
		close(r.(*reply).sent)
	}
}

func (r *reply) isSent() bool {
	select {
	case <-r.sent:
		return true
	default:
		return false
	}
}

func (f *cachedFile) padLocked(from uint64) {
	f.padded = min(f.padded, from)
	f.repadded = true
}

func (f *cachedFile) addResizeLocked(k *kernelCall) {
	f.resizes = append(slices.DeleteFunc(f.resizes, (*kernelCall).returned), k)
}

// recentThreads are the threads that did something last, the latest at the end.
type recentThreads []uint32

func (r *recentThreads) add(thread uint32) {
	if thread == 0 { // it is in another PID namespace
		return
	}
	all := slices.DeleteFunc(*r, func(t uint32) bool { return t == thread })
	if len(all) == maxRecentThreads {
		all = slices.Delete(all, 0, 1)
	}
	*r = append(all, thread)
}

// reader notes a thread that may be in read(2).
func (p *pages) reader(n machine.Ino, thread uint32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f := p.files[n]; f != nil && f.opens > 0 {
		f.readers.add(thread)
	}
}

// writer notes a thread that may write through the page cache.
func (p *pages) writer(n machine.Ino, thread uint32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	f.writers.add(thread)
	f.writable = true
	f.unused = false
}

// letUsersRun waits for readers that have found a page and have not compared it with the size yet, because
// dropping the page does not take it from them. It also waits for writers that have read the size and are
// about to clear the gap between it and their offset.
func (p *pages) letUsersRun(f *cachedFile) {
	p.mu.Lock()
	users := slices.Concat(f.writers, f.readers)
	p.mu.Unlock()
	letRun(slices.DeleteFunc(users, p.isHeld)...)
}

// readOutcome is what becomes of a read into the page cache.
type readOutcome int

const (
	readAnswer  readOutcome = iota
	readAgain               // this host has extended the file meanwhile, or is appending to it
	readRestart             // a pause intervened
	readFail                // the kernel repeats a read-ahead page by page, and gives a program EINTR otherwise
)

// filled is called before a read into the page cache is answered with n bytes. If the file ends before
// the kernel's size, it lowers that size first.
func (p *pages) filled(ino machine.Ino, in *fuse.ReadIn, n int, began ticket) readOutcome {
	if p.shared == nil {
		return readAnswer
	}
	end := in.Offset + uint64(n)
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(ino)
	if n > 0 {
		f.furthest = max(f.furthest, end)
	}
	if n > 0 && end > f.most { // a write that leaves a gap after the kernel's size clears these bytes
		f.padLocked(f.most)
	}
	short := n < int(in.Size)
	if short && began.event >= f.claimed {
		f.shortest = min(f.shortest, end)
	}
	var awaited *reply
	for lowered := false; ; lowered = true {
		p.awaitResizesLocked(f)
		f.fills++
		f.addPageLocked()
		if f.guards.outdate(in.Offset, n, began) {
			return readAgain
		}
		if !short {
			f.guards.renewed(in.Offset, n, began.event)
			return readAnswer
		}
		if !f.stillEndsAt(end, began) && end < f.most {
			return readAgain
		}
		raising := f.write != nil && f.write != awaited && f.write.end > end
		if !raising && (lowered || end >= f.most) {
			break
		}
		awaited = f.write
		f.shrunk = true
		p.mu.Unlock()
		outcome := p.lowerForRead(f, in, end, began)
		p.mu.Lock()
		if outcome != readAnswer {
			return outcome
		}
	}
	f.padLocked(end)
	f.guards.renewed(in.Offset, n, began.event)
	f.guards.padded(sized(end, int(in.Size)-n))
	f.short = append(slices.DeleteFunc(f.short, (*reply).isSent), p.newReply(&in.InHeader, end))
	return readAnswer
}

// awaitResizesLocked waits until no change of the size is on its way into the kernel. It releases p.mu
// meanwhile.
func (p *pages) awaitResizesLocked(f *cachedFile) {
	for {
		i := slices.IndexFunc(f.resizes, func(k *kernelCall) bool { return !k.effective() })
		if i < 0 {
			return
		}
		k := f.resizes[i]
		p.mu.Unlock()
		k.awaitEffect()
		p.mu.Lock()
	}
}

// lowerForRead lowers the size to the end of a short read. The kernel then clears the rest of the page at
// that offset, which the read keeps locked, so nobody is copying from it.
func (p *pages) lowerForRead(f *cachedFile, in *fuse.ReadIn, end uint64, began ticket) readOutcome {
	if !p.awaitWrite(f, end) && p.yieldsToWrite(f, in, end, began) {
		return readFail
	}
	fd := p.borrow(f)
	if fd < 0 {
		return readAnswer // as for a mapping, whose last page is padded on any filesystem
	}
	defer unix.Close(fd)
	f.lowering.Lock()
	defer f.lowering.Unlock()
	l := &lowering{file: f, fd: fd, reading: true, size: func() (uint64, bool) { return end, f.stillEndsAt(end, began) }}
	done := p.lower(l)
	// The call that keeps the size up may wait for this read. A page fault would get SIGBUS from an error.
	fail := l.failed && !p.mayBeMapped(f, in.Pid)
	p.mu.Lock()
	defer p.mu.Unlock()
	if l.rounded && f.truncated <= began.event {
		p.raiseLocked(f, end)
		p.awaitResizesLocked(f)
	}
	if !done {
		return readRestart
	}
	if fail {
		return readFail
	}
	return readAnswer
}

// yieldsToWrite reports whether a short read is to fail because the last write's thread is blocked. That write
// may wait for one of the read's pages, even after its answer, and would then raise the size over the padding.
func (p *pages) yieldsToWrite(f *cachedFile, in *fuse.ReadIn, end uint64, began ticket) bool {
	if int(in.Size) > os.Getpagesize() { // it reads ahead, so no program gets the error
		return true
	}
	p.mu.Lock()
	last := f.write
	pending := last != nil && f.writable && !f.overtaken
	current := f.stillEndsAt(end, began) // otherwise the read is repeated
	p.mu.Unlock()
	if !pending || !current {
		return false
	}
	page, known := waitsForPage(last.thread)
	return (page || !known) && !p.mayBeMapped(f, in.Pid)
}

// awaitWrite waits until the last write has raised the kernel's size, if that goes beyond size. The result
// is false if the writer is blocked, and may still do so.
func (p *pages) awaitWrite(f *cachedFile, size uint64) bool {
	p.mu.Lock()
	last := f.write
	p.mu.Unlock()
	if last == nil || last.end <= size {
		return true
	}
	<-last.sent
	letRun(last.thread)
	if threadState(last.thread) == stateBlocked {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if f.write == last {
		f.write = nil
	}
	return true
}

// grew is called before a reply that may raise the kernel's size to end.
func (p *pages) grew(n machine.Ino, end uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.grewLocked(p.fileLocked(n), end, false)
}

func (p *pages) grewLocked(f *cachedFile, end uint64, appends bool) {
	f.most = max(f.most, end)
	f.extent = max(f.extent, end)
	if appends {
		f.appended = p.events.Add(1)
	} else {
		f.ends.add(p.events.Add(1), end)
	}
}

// unpad is called before a write of n bytes is answered, which raises the kernel's size to their end. It
// drops padding below that, unless the kernel has put the bytes over it.
func (p *pages) unpad(ino machine.Ino, in *fuse.WriteIn, n int, direct bool) {
	if p.shared == nil {
		return
	}
	end := in.Offset + uint64(n)
	p.mu.Lock()
	f := p.fileLocked(ino)
	appends := in.Flags&unix.O_APPEND != 0
	p.grewLocked(f, end, appends)
	if !appends && !direct {
		f.guards.renewed(in.Offset, n, p.events.Load())
	}
	if !appends && addsPage(in, direct) {
		f.addPageLocked()
	}
	f.write = p.newReply(&in.InHeader, end) // reads that end before it wait from here on
	f.overtaken = false
	from, short := f.padded, slices.Clone(f.short)
	// A page that was read since the last write may have replaced the one with the bytes, and another
	// host may have written into a gap.
	drop := from < end && (direct || f.repadded || in.Offset > from)
	if drop {
		f.padded = noOffset
	} else {
		f.padded = max(from, end)
	}
	f.repadded = false
	p.mu.Unlock()
	if drop {
		p.dropPadding(f, from, short)
	}
}

// dropPadding drops the pages from an offset on, unless the first is locked. Once the short reads are
// done, the lock is that of the write itself or of a later read, and the page has no old padding.
func (p *pages) dropPadding(f *cachedFile, from uint64, short []*reply) {
	for _, r := range short {
		<-r.sent
		letRun(r.thread) // it may have to unlock the page itself
	}
	k := newKernelCall()
	go k.send(func() { p.kernel.dropPages(uint64(f.ino), int64(from)) })
	k.awaitEffect()
	p.letUsersRun(f)
}
