package fusefs

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// The kernel's own way to follow another host's writes is not safe for a file that is being read.
// When attributes show a change, it first takes the new size and only then drops the pages, without a
// lock. A concurrent reader gets the old bytes, or the zeros that pad the old last page. And it
// misses a change that keeps size and mtime.
//
// So no reply shows a change of an open file before the server itself has dropped the pages and then
// raised the size. The notices make the kernel discard the attributes of all requests in flight,
// including that reply. It asks for them again, and finds the size that it already has.
//
// A smaller size is left to the kernel, as only attributes and short reads can lower it. So are this
// host's writes through the page cache, which it has in the right order.

// Shared is a [Filesystem] whose files other hosts change in place. Its attributes have the version of
// a file's data.
type Shared interface {
	// OnlyWrittenHere reports whether nothing but writes to this filesystem's open files lies between
	// two versions.
	OnlyWrittenHere(n machine.Ino, from, to uint64) bool
}

var _ Shared = (*mount.FS)(nil)

// lockedPageWait is how long a write waits for its pages to be dropped. It may hold one of them itself.
const lockedPageWait = 10 * time.Millisecond

// cachedFile is what the kernel was last told of a regular file.
type cachedFile struct {
	opens      int
	known      bool // false if another process told it
	data, size uint64
	updated    uint64        // pages.events when data and size were set
	truncated  uint64        // and when this host last truncated the file
	refreshing chan struct{} // closed when the pages are dropped; nil: none are being dropped
	bypassed   bool          // an open file has written past the page cache

	// See wrote.
	exposed, reread bool
	dropper         uint32 // the thread for which pages were dropped; 0: several
}

// ticket tells when a request began to read attributes, and for which thread.
type ticket struct {
	event  uint64
	thread uint32
}

// pages keeps the kernel's page cache consistent with the attributes that it gets.
type pages struct {
	kernel *connection
	shared Shared        // nil: the kernel needs no help
	events atomic.Uint64 // orders requests and changes of files

	mu    sync.Mutex
	files map[machine.Ino]*cachedFile // those that the kernel has
}

// begin is called before attributes are read. Its result is for show.
func (p *pages) begin(thread uint32) ticket { return ticket{p.events.Load(), thread} }

func (p *pages) fileLocked(n machine.Ino) *cachedFile {
	f := p.files[n]
	if f == nil {
		f = &cachedFile{}
		p.files[n] = f
	}
	return f
}

// show returns when attributes may be sent to the kernel. It waits for reads and writes of pages, so
// it must not be called for these, nor for a truncation, during which the kernel holds back writes.
func (p *pages) show(a *machine.Attr, began ticket) {
	if p.shared == nil || a.Type != machine.TypeFile {
		return
	}
	f := p.claim(a, began)
	if f == nil {
		return
	}
	node, size := uint64(a.Ino), a.Size
	done := p.kernel.unlessPaused(func() { p.kernel.dropPages(node, 0) })
	if done && size > 0 && !p.truncatedSince(f, began) {
		done = p.kernel.unlessPaused(func() { p.kernel.extend(node, size) })
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if done && f.truncated <= began.event {
		p.setLocked(f, a)
	}
	close(f.refreshing)
	f.refreshing = nil
}

// claim waits until no other request drops the file's pages. It returns the file if the caller is to
// do so now.
func (p *pages) claim(a *machine.Attr, began ticket) *cachedFile {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(a.Ino)
	for f.refreshing != nil {
		done := f.refreshing
		p.mu.Unlock()
		<-done
		p.mu.Lock()
	}
	switch {
	case f.truncated > began.event, f.updated > began.event && a.Data < f.data: // the kernel has newer attributes
	case f.known && a.Data == f.data && a.Size <= f.size:
	case f.opens == 0, a.Size < f.size, f.known && !f.bypassed && p.shared.OnlyWrittenHere(a.Ino, f.data, a.Data):
		p.setLocked(f, a)
	default:
		if !f.exposed {
			f.dropper = began.thread
		} else if f.dropper != began.thread {
			f.dropper = 0
		}
		f.exposed = true
		f.refreshing = make(chan struct{})
		return f
	}
	return nil
}

func (p *pages) truncatedSince(f *cachedFile, began ticket) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return f.truncated > began.event
}

func (p *pages) setLocked(f *cachedFile, a *machine.Attr) {
	f.known, f.data, f.size = true, a.Data, a.Size
	f.updated = p.events.Add(1)
}

// truncated notes that the reply to a request of this host will set a file's size. The kernel
// must not be raised to an earlier size afterwards.
func (p *pages) truncated(n machine.Ino, size uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	f.size = size
	f.truncated = p.events.Add(1)
}

// bypass is called before a write that goes past the page cache.
func (p *pages) bypass(n machine.Ino) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fileLocked(n).bypassed = true
}

// read is called before the kernel's read is executed.
func (p *pages) read(n machine.Ino) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	f.reread = f.exposed
}

// wrote is called before a write through the page cache is answered. The kernel puts the bytes into
// its pages before it sends them. If show has dropped those meanwhile and they were read again, they
// lack the bytes, and must go once more. That can happen only to the first write after show.
func (p *pages) wrote(n machine.Ino, off int64, thread uint32) {
	p.mu.Lock()
	f := p.fileLocked(n)
	lacking := f.reread && (f.dropper == 0 || f.dropper != thread)
	f.exposed, f.reread = f.refreshing != nil, false
	p.mu.Unlock()
	if !lacking {
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.kernel.dropPages(uint64(n), off)
	}()
	select {
	case <-done:
	case <-time.After(lockedPageWait):
	}
}

// opened counts an open file. Only those can be read.
func (p *pages) opened(n machine.Ino) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fileLocked(n).opens++
}

func (p *pages) closed(n machine.Ino) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	f.opens--
	f.bypassed = f.bypassed && f.opens > 0
}

// forget is for a FORGET. If the kernel has the file all the same, its pages are dropped once more.
func (p *pages) forget(n machine.Ino) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f := p.files[n]; f != nil && f.opens == 0 && f.refreshing == nil {
		delete(p.files, n)
	}
}
