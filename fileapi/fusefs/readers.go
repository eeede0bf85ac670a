package fusefs

import (
	"slices"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// A thread in read(2) takes a page first and the size later, and holds no lock. So the size may only rise
// while no thread is in there. Once the kernel has no valid attributes, each read(2) begins with a GETATTR:
// the server holds these back, and waits for the threads that it has admitted before.

// holdReader is called when a thread begins a read(2) with a GETATTR. The thread holds no page until it is admitted.
func (p *pages) holdReader(n machine.Ino, thread uint32) {
	p.held.Store(thread, true)
	p.reader(n, thread)
}

func (p *pages) isHeld(thread uint32) bool {
	_, held := p.held.Load(thread)
	return held
}

// admit is called last before a GETATTR is answered. It returns when the size is not about to rise.
func (p *pages) admit(n machine.Ino, in *fuse.InHeader) {
	p.mu.Lock()
	f := p.files[n]
	if p.shared == nil || f == nil || f.opens == 0 {
		p.mu.Unlock()
		return
	}
	p.awaitRefreshLocked(f)
	f.unused = false
	f.admitted = append(slices.DeleteFunc(f.admitted, (*reply).isSent), p.newReply(in, 0))
	exposed := f.bypassed && len(f.readers) > 0
	p.mu.Unlock()
	if exposed {
		p.awaitWrite(f, 0)
	}
}

// awaitRefreshLocked waits until no other request drops the file's pages. It releases p.mu meanwhile.
func (p *pages) awaitRefreshLocked(f *cachedFile) {
	for f.refreshing != nil {
		done := f.refreshing
		p.mu.Unlock()
		<-done
		p.mu.Lock()
	}
}

// awaitReaders waits until the admitted threads have left read(2), or hold the lock of a page. The caller
// has set f.refreshing.
func (p *pages) awaitReaders(f *cachedFile) {
	p.kernel.dropAttributes(uint64(f.ino))
	p.mu.Lock()
	admitted := slices.Clone(f.admitted)
	readers := slices.Clone(f.readers)
	p.mu.Unlock()
	for _, r := range admitted {
		<-r.sent
	}
	for _, thread := range readers {
		letRead(thread, func() bool { return p.isHeld(thread) })
	}
}

// excludeReaders is for a write that bypasses the page cache, and whose reply may raise the size. It drops
// all pages: after another host's truncation, an append lands before the offset that the kernel gave it.
// The caller notes the write with unpad and then calls release. If a pause intervened, emptied is false.
func (p *pages) excludeReaders(n machine.Ino) (emptied bool, release func()) {
	p.mu.Lock()
	f := p.fileLocked(n)
	p.awaitRefreshLocked(f)
	f.refreshing = make(chan struct{})
	unused := f.unused
	f.unused = true
	p.mu.Unlock()
	emptied = unused || p.empty(f, true) // the write has been executed, so a pause cannot restart it
	return emptied, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		close(f.refreshing)
		f.refreshing = nil
	}
}
