package fusefs

import (
	"context"
	"math"
	"os"
	"slices"
	"time"
	"unsafe"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// After another host has changed a file's size, an append does not land at the offset that the kernel gave it.
// It may land inside a page that a mapping has changed. That page has stale bytes or padding there, and is
// written back whole. So the writes of mappings leave out the stale bytes until the kernel has dropped its pages.

// maxDropWait bounds an append's wait for stale pages to be dropped.
const maxDropWait = 10 * time.Second

// appendGuard is the state of that for one append. It is guarded by pages.mu.
type appendGuard struct {
	expected span   // where the kernel believes that the bytes go
	began    uint64 // pages.events when the append arrived
	fresh    spans  // the bytes that the page cache has got since then
	stale    spans  // the bytes that cached pages may have wrong
	drops    bool   // it leaves the file bare
}

// markStale marks bytes, except those that were fetched during the append.
func (g *appendGuard) markStale(x span) {
	for _, old := range (spans{x}).except(g.fresh) {
		g.stale = g.stale.with(old)
	}
}

// appendGuards are those of a file's appends that run, or whose pages are being dropped.
type appendGuards []*appendGuard

// outdate reports whether a read of n bytes began before an append, and may have some that are stale.
func (all appendGuards) outdate(off uint64, n int, began ticket) bool {
	return n > 0 && slices.ContainsFunc(all, func(g *appendGuard) bool {
		return began.event < g.began && g.stale.overlap(sized(off, n))
	})
}

// renewed notes that the page cache gets n bytes that the file had after an event.
func (all appendGuards) renewed(off uint64, n int, event uint64) {
	for _, g := range all {
		if n > 0 && event >= g.began {
			g.fresh = g.fresh.with(sized(off, n))
			g.stale = g.stale.without(sized(off, n))
		}
	}
}

// padded notes the padding of a short read.
func (all appendGuards) padded(padding span) {
	for _, g := range all {
		if padding.start < g.expected.start {
			g.stale = g.stale.with(padding)
		}
	}
}

// withoutStale returns the parts of a mapping's write that may be stored, in order.
func (all appendGuards) withoutStale(write span) spans {
	parts := spans{write}
	for _, g := range all {
		parts = parts.except(g.stale)
	}
	return parts
}

// addsPage reports whether a write may cache a page that a mapping can use. A partly written one is read first.
func addsPage(in *fuse.WriteIn, direct bool) bool { return !direct && int(in.Size) >= os.Getpagesize() }

// addPageLocked notes that a page is cached that a mapping can use.
func (f *cachedFile) addPageLocked() {
	f.paged = true
	f.bare = false
}

// guardAppend is called before an append is executed. Whatever the status, the caller calls done afterwards,
// and tells it whether all pages were dropped after the append.
func (b *bridge) guardAppend(cancel <-chan struct{}, in *fuse.WriteIn, n machine.Ino, direct bool) (done func(emptied bool), status fuse.Status) {
	p := &b.pages
	if p.shared == nil {
		return func(bool) {}, fuse.OK
	}
	p.mu.Lock()
	f := p.fileLocked(n)
	g := &appendGuard{expected: sized(in.Offset, int(in.Size)), began: p.events.Add(1), drops: f.bare && addsPage(in, direct)}
	f.guards = append(f.guards, g)
	f.paged = f.paged || addsPage(in, direct)
	changeable := len(f.mappers) > 0 && f.paged && !f.unused && !f.bare
	p.mu.Unlock()
	done = func(emptied bool) { p.endAppend(f, g, emptied) }
	if !changeable { // filled reports the padding of the pages that are fetched from now on
		return done, fuse.OK
	}
	misplaced := false
	status = b.do(&in.InHeader, cancel, func(ctx context.Context) (err error) {
		misplaced, err = b.checkPlace(ctx, f, g, direct)
		return err
	})
	// This waits for writes that have passed the guard already, and leaves none to a successor.
	if misplaced && direct && !b.kernel.writePages(b.node(n)) {
		return done, statusRestart
	}
	return done, status
}

// checkPlace compares the file's size with an append's offset, and marks the bytes that a difference makes stale.
func (b *bridge) checkPlace(ctx context.Context, f *cachedFile, g *appendGuard, direct bool) (misplaced bool, err error) {
	p := &b.pages
	f.checking.Lock()
	defer f.checking.Unlock()
	p.mu.Lock()
	agreed := f.agreed
	p.mu.Unlock()
	if agreed != 0 && p.shared.OnlyChangedHereSince(ctx, f.ino, agreed) {
		return false, nil
	}
	a, err := b.fs.Attr(ctx, f.ino) // this commits the earlier appends
	if err != nil {
		return false, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch offset := g.expected.start; {
	case a.Size == offset:
		f.agreed = a.Data
		return false, nil
	case a.Size < offset:
		g.markStale(span{a.Size, math.MaxInt64})
	case direct, min(f.size, f.most) > offset: // it puts no bytes into a page, or a refresh has dropped that since
		return false, nil
	default:
		g.markStale(g.expected)
	}
	g.drops = true
	f.bare = true
	return true, nil
}

// endAppend removes a guard once the stale pages are dropped. It waits for that, so that no change
// after the append goes into one of them.
func (p *pages) endAppend(f *cachedFile, g *appendGuard, emptied bool) {
	remove := func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		f.guards = slices.DeleteFunc(f.guards, func(x *appendGuard) bool { return x == g })
	}
	p.mu.Lock()
	needed := !emptied && (g.drops || len(g.stale) > 0) && len(f.mappers) > 0
	p.mu.Unlock()
	if !needed {
		remove()
		return
	}
	// The append may keep its last page locked until it is answered. No mapping has that page then.
	lastPage := int64(g.expected.end - g.expected.end%uint64(os.Getpagesize()))
	earlier, last := newKernelCall(), newKernelCall()
	go earlier.send(func() { p.kernel.dropPagesBefore(uint64(f.ino), lastPage) })
	go last.send(func() { p.kernel.dropPages(uint64(f.ino), lastPage) })
	go func() {
		<-earlier.done
		<-last.done
		remove()
	}()
	p.awaitDrop(f, earlier)
	p.kernel.unlessPaused(last.awaitEffect)
}

// awaitDrop returns when pages are dropped, a pause begins, or the call seems to be stuck at the page
// of a read. That read may be waiting for the caller.
func (p *pages) awaitDrop(f *cachedFile, k *kernelCall) {
	reads := func(h *fuse.InHeader) bool { return h.NodeId == uint64(f.ino) && h.Opcode == opRead }
	writesBack := func(h *fuse.InHeader) bool {
		return h.NodeId == uint64(f.ino) && h.Opcode == opWrite && (*fuse.WriteIn)(unsafe.Pointer(h)).WriteFlags&fuse.WRITE_CACHE != 0
	}
	began := time.Now()
	for stuck := 0; stuck < stuckPolls && time.Since(began) < maxDropWait && !p.kernel.isPaused(); {
		select {
		case <-k.done:
			return
		case <-time.After(stuckStep):
		}
		stuck++
		if !k.entered.Load() || !k.mayBeBlocked() || !p.kernel.serves(reads) || p.kernel.serves(writesBack) {
			stuck = 0
		}
	}
}
