package fusefs

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// The kernel's own way to follow another host's writes is not safe for a file that is being read.
// When attributes show a change, it first takes the new size and only then drops the pages, without a
// lock. A concurrent reader gets the old bytes, or the zeros that pad the old last page. And it
// misses a change that keeps size and mtime.
//
// So no reply shows a change of an open file before the server itself has dropped the pages, waited for
// the readers that still hold one, and then set the size. The notices make the kernel discard the
// attributes of all requests in flight, including that reply. It asks for them again, and finds the
// size that it already has.
//
// This host's writes through the page cache need none of that. See padding.go for reads and writes,
// readers.go for how readers are held back, and shrink.go for how a size is lowered.

// Shared is a [vfs.Filesystem] whose files other hosts change in place. Its attributes have the version of
// a file's data.
type Shared interface {
	// OnlyWrittenHere reports whether nothing but writes to this filesystem's open files lies between
	// two versions.
	OnlyWrittenHere(n machine.Ino, from, to uint64) bool
	// OnlyChangedHereSince reports whether no other host has changed an open file since a version. It commits nothing.
	OnlyChangedHereSince(ctx context.Context, n machine.Ino, from uint64) bool
}

var _ Shared = (*mount.FS)(nil)

// lockedPageWait is how long a write waits for its pages to be dropped. It may hold one of them itself.
const lockedPageWait = 10 * time.Millisecond

// maxDrops is how often pages are dropped before a new size, if reads keep bringing them back.
const maxDrops = 8

// cachedFile is what the kernel was last told of a regular file.
type cachedFile struct {
	ino        machine.Ino
	opens      int
	known      bool // false if another process told it
	data, size uint64
	extent     uint64        // size, raised by this host's writes since
	updated    uint64        // pages.events when data and size were set
	truncated  uint64        // and when this host last truncated the file
	refreshing chan struct{} // closed when the pages are dropped; nil: none are being dropped
	confirmed  confirmedSize // for the writes of mappings
	bypassed   bool          // an open file has written past the page cache

	// See guardAppend.
	guards   appendGuards
	checking sync.Mutex // held by checkPlace, for which the writes of mappings wait
	agreed   uint64     // a version of the data at which the kernel had the true size; 0: none
	paged    bool       // the kernel has ever had a page that a mapping can use
	bare     bool       // an append has dropped the pages, and a mapping can use none that was added since

	// See wrote.
	exposed, reread bool
	dropper         uint32 // the thread for which pages were dropped; 0: several

	readers, writers recentThreads
	link             string   // where borrow found a descriptor last
	admitted         []*reply // to the latest GETATTRs
	unused           bool     // nothing has used the page cache since excludeReaders
	writable         bool     // an open file may write through the page cache
	mappers          []uint32 // threads that opened it with O_RDWR; 0: unknown ones

	most     uint64        // the kernel's size is no larger
	shrunk   bool          // it may have been lowered since the pages were dropped
	lowering sync.Mutex    // held by a read that lowers it
	resizes  []*kernelCall // the server's own changes of it
	appended uint64        // pages.events when this host last appended
	ends     writeEnds     // of its other writes and its truncations
	write    *reply        // to the last write
	// overtaken is set if the size was set since then by a call that waits for writes.
	overtaken bool

	padded   uint64   // cached pages have no padding before this offset
	repadded bool     // some was added since the last write
	short    []*reply // to the latest short reads

	fills    uint64 // counts reads into the page cache
	claimed  uint64 // pages.events when the last refresh began
	furthest uint64 // since then, the highest end of a read
	shortest uint64 // and the lowest end of a short one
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
	device func() uint64 // of the mount
	dir    string        // where it is mounted

	replies sync.Map // by request: *reply that is not sent yet
	shrinks sync.Map // by thread: *shrink
	openers sync.Map // by thread: it is in openByHandle
	held    sync.Map // by thread: its read(2) waits for attributes

	mu    sync.Mutex
	files map[machine.Ino]*cachedFile // those that the kernel has
}

// begin is called before attributes are read. Its result is for show.
func (p *pages) begin(thread uint32) ticket { return ticket{p.events.Load(), thread} }

func (p *pages) fileLocked(n machine.Ino) *cachedFile {
	f := p.files[n]
	if f == nil {
		f = &cachedFile{ino: n, most: noOffset, padded: noOffset}
		p.files[n] = f
	}
	return f
}

// show returns when attributes may be sent to the kernel. It waits for reads and writes of pages, so
// it must not be called for these, nor for a truncation, during which the kernel holds back writes.
// The result is false if a pause intervened.
func (p *pages) show(a *machine.Attr, began ticket) bool {
	if p.shared == nil || a.Type != machine.TypeFile {
		return true
	}
	f := p.claim(a, began, false)
	if f != nil {
		return p.refresh(f, a, began)
	}
	if p.lowers(a) { // they are older than a write, which the kernel may not have finished
		p.kernel.dropAttributes(uint64(a.Ino))
	}
	return true
}

func (p *pages) lowers(a *machine.Attr) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return a.Size < p.fileLocked(a.Ino).extent
}

// refresh drops the pages of a claimed file and sets its size. The result is false if a pause intervened.
func (p *pages) refresh(f *cachedFile, a *machine.Attr, began ticket) bool {
	p.mu.Lock()
	smaller, maybeSmaller := a.Size < f.size, a.Size < f.most
	f.confirmed = confirmedSize{}
	resized := a.Size != f.size || a.Size != f.most || f.shrunk
	p.mu.Unlock()
	fd := -1
	if maybeSmaller {
		fd = p.borrow(f)
	}
	if fd >= 0 {
		defer unix.Close(fd)
	}
	done := true
	emptied := fd >= 0 || !smaller
	if emptied { // otherwise only the reply can lower the size, and a notice would void it
		done = p.empty(f, resized) && p.resize(f, fd, a.Size, began)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if done && f.truncated <= began.event {
		p.setLocked(f, a, began)
		size, valid := f.sizeSince(a.Size, began)
		f.known = !maybeSmaller || valid && size == a.Size // a write beyond it keeps the size from being lowered
	}
	close(f.refreshing)
	f.refreshing = nil
	return done
}

// empty drops a file's pages. Before a new size it repeats that until nobody uses, clears or reads
// any. That ends soon, because each new read(2) waits for the refresh.
func (p *pages) empty(f *cachedFile, resized bool) bool {
	return p.kernel.unlessPaused(func() {
		if resized { // a reader whose page is dropped would read it again
			p.awaitReaders(f)
		}
		for range maxDrops {
			p.mu.Lock()
			fills, resizes := f.fills, slices.Clone(f.resizes)
			writers := slices.Clone(f.writers)
			resized = resized || f.shrunk
			f.shrunk = false
			p.mu.Unlock()
			for _, k := range resizes {
				<-k.done
			}
			p.kernel.dropPages(uint64(f.ino), 0)
			p.mu.Lock()
			resized = resized || f.shrunk // by a read that the notice has waited for
			p.mu.Unlock()
			if !resized {
				return
			}
			blocked := slices.ContainsFunc(writers, func(t uint32) bool { return threadState(t) == stateBlocked })
			if blocked { // perhaps on a page that somebody else is dropping
				time.Sleep(pollStep)
			}
			p.awaitReaders(f)
			letRun(writers...)
			// This waits for the reads that they have sent meanwhile. And one that was left beyond a lower
			// size has got a page of zeros without a request.
			p.kernel.dropPages(uint64(f.ino), 0)
			p.mu.Lock()
			quiet := !blocked && f.fills == fills && !f.shrunk
			if quiet {
				f.padded = noOffset
			}
			p.mu.Unlock()
			if quiet {
				return
			}
		}
	})
}

// resize gives the kernel a size after the pages were dropped. Reads since then may have found a later
// state of the file, so it neither cuts their bytes off nor uncovers their padding. fd is for lower, or -1.
func (p *pages) resize(f *cachedFile, fd int, size uint64, began ticket) bool {
	wanted := func() (uint64, bool) { return f.sizeSince(max(size, f.furthest), began) }
	if fd >= 0 && !p.lower(&lowering{file: f, fd: fd, size: wanted}) {
		return false
	}
	p.mu.Lock()
	to := min(size, f.shortest)
	if to == 0 || f.truncated > began.event {
		p.mu.Unlock()
		p.kernel.dropAttributes(uint64(f.ino)) // as extend does: a reply in flight must not raise the size
		return true
	}
	k := p.raiseLocked(f, to)
	p.mu.Unlock()
	return p.kernel.unlessPaused(func() { <-k.done })
}

// claim waits until no other request drops the file's pages. It returns the file if the caller is to
// do so now. With force, that does not depend on a change.
func (p *pages) claim(a *machine.Attr, began ticket, force bool) *cachedFile {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(a.Ino)
	p.awaitRefreshLocked(f)
	f.unused = false
	size, valid := f.sizeSince(a.Size, began)
	// The size includes a write until its commit has returned, so a truncation can show in the version first.
	force = force || valid && size < f.extent && f.updated <= began.event
	switch {
	case f.truncated > began.event, f.updated > began.event && a.Data < f.data: // the kernel has newer attributes
	case f.opens == 0:
		p.setLocked(f, a, began)
		f.most = a.Size
	case !force && f.known && a.Data == f.data && a.Size <= min(f.size, f.most):
	case !force && f.known && !f.bypassed && a.Size >= f.size && p.shared.OnlyWrittenHere(a.Ino, f.data, a.Data):
		p.setLocked(f, a, began)
		f.most = max(f.most, a.Size)
	default:
		f.claimed = p.events.Add(1)
		f.furthest = 0
		f.shortest = noOffset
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

func (p *pages) setLocked(f *cachedFile, a *machine.Attr, began ticket) {
	size, valid := f.sizeSince(a.Size, began)
	if valid || size > f.extent {
		f.extent = size
	}
	f.known = true
	f.data = a.Data
	f.size = a.Size
	f.updated = p.events.Add(1)
}

// truncated notes that the reply to a request of this host will set a file's size. The kernel
// must not be raised to an earlier size afterwards.
func (p *pages) truncated(n machine.Ino, size uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	f.shrunk = f.shrunk || size < f.most
	f.size = size
	f.extent = size
	if size > 0 {
		f.padLocked(size)
	}
	p.grewLocked(f, size, false)
	f.truncated = p.events.Add(1)
	f.overtaken = true
	p.awaitResizesLocked(f)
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
	f.unused = false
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
	f := p.fileLocked(n)
	if f.updated == 0 { // the kernel has it from another process
		f.padLocked(0)
		f.writable = true
		f.mappers = []uint32{0}
		f.addPageLocked()
	}
	f.opens++
}

func (p *pages) closed(n machine.Ino) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	f.opens--
	f.bypassed = f.bypassed && f.opens > 0
	if f.opens == 0 {
		f.readers, f.writers = nil, nil
		f.link, f.write, f.short = "", nil, nil
		f.writable = false
		f.mappers = nil
		f.agreed = 0
		f.bare = false
	}
}

// forget is for a FORGET. If the kernel has the file all the same, its pages are dropped once more.
func (p *pages) forget(n machine.Ino) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f := p.files[n]; f != nil && f.opens == 0 && f.refreshing == nil {
		delete(p.files, n)
	}
}
