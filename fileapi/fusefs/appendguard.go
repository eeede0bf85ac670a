package fusefs

import (
	"context"
	"math"
	"os"
	"slices"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// After another host has changed a file's size, an append does not land at the offset that the kernel gave it.
// It may land inside a page that a mapping has changed. That page has stale bytes or padding there, and is
// written back whole. So the writes of mappings leave out the stale bytes until the kernel has dropped its pages.

// maxDropWait is how long an append waits for stale pages to be dropped. A read that has
// locked one of them may be waiting for the append.
const maxDropWait = time.Second

// appendGuard is the state of that for one append. It is guarded by pages.mu.
type appendGuard struct {
	expected uint64 // the kernel's offset for the append
	stale    spans  // the bytes that cached pages may have wrong
	since    uint64 // pages.events when the append found another size
}

func (g *appendGuard) markStaleFrom(off uint64) { g.stale = g.stale.with(span{off, math.MaxInt64}) }

// appendGuards are those of a file's appends that run, or whose pages are being dropped.
type appendGuards []*appendGuard

// outdate reports whether a read may have bytes from before the size that an append has found.
func (all appendGuards) outdate(began ticket) bool {
	return slices.ContainsFunc(all, func(g *appendGuard) bool { return began.event < g.since })
}

// padded notes that a page is padded from an offset on.
func (all appendGuards) padded(from uint64) {
	for _, g := range all {
		if from < g.expected {
			g.markStaleFrom(from)
		}
	}
}

// renewed notes that the page cache gets n of the file's current bytes.
func (all appendGuards) renewed(off uint64, n int) {
	if n == 0 {
		return
	}
	for _, g := range all {
		g.stale = g.stale.without(span{off, off + uint64(n) - 1})
	}
}

// withoutStale returns the parts of a mapping's write that may be stored, in order.
func (all appendGuards) withoutStale(write span) spans {
	parts := spans{write}
	for _, g := range all {
		for _, stale := range g.stale {
			parts = parts.without(stale)
		}
	}
	return parts
}

// sizeCheck is the last time that an append compared the file's size with its offset. That commits earlier
// appends, so it is repeated only if pages may have become stale.
type sizeCheck struct {
	data  uint64 // the version of the file's data
	fills uint64 // cachedFile.fills
	equal bool
}

// covers reports whether an append needs no new check, unless another host has changed the file. Only a read
// or the write of a whole page adds a page that a mapping can use.
func (c *sizeCheck) covers(in *fuse.WriteIn, fills uint64) bool {
	return c != nil && c.fills == fills && (c.equal || int(in.Size) < os.Getpagesize())
}

// guardAppend is called before an append is executed. Whatever the status, the caller calls done afterwards,
// and tells it whether all pages were dropped after the append.
func (b *bridge) guardAppend(cancel <-chan struct{}, in *fuse.WriteIn, n machine.Ino, direct bool) (done func(emptied bool), status fuse.Status) {
	p := &b.pages
	if p.shared == nil {
		return func(bool) {}, fuse.OK
	}
	g := &appendGuard{expected: in.Offset}
	p.mu.Lock()
	f := p.fileLocked(n)
	f.guards = append(f.guards, g)
	changeable := len(f.mappers) > 0 && !f.unused
	last, fills := f.checked, f.fills
	p.mu.Unlock()
	done = func(emptied bool) { p.endAppend(f, g, in, emptied) }
	if !changeable { // filled reports the padding of the pages that are fetched from now on
		return done, fuse.OK
	}
	var a *machine.Attr
	status = b.do(&in.InHeader, cancel, func(ctx context.Context) (err error) {
		if last.covers(in, fills) && p.shared.OnlyWrittenHereSince(ctx, n, last.data) {
			return nil
		}
		a, err = b.fs.Attr(ctx, n)
		return err
	})
	if !status.Ok() || a == nil {
		return done, status
	}
	// A direct append puts no bytes into a page, so it does no harm beyond the kernel's size.
	misplaced := a.Size < in.Offset || a.Size > in.Offset && !direct
	p.mu.Lock()
	f.checked = &sizeCheck{data: a.Data, fills: fills, equal: a.Size == in.Offset}
	if misplaced {
		g.markStaleFrom(min(a.Size, in.Offset))
		g.since = p.events.Add(1)
	}
	p.mu.Unlock()
	// This waits for writes that have passed the guard already, and leaves none to a successor.
	if misplaced && direct && !b.kernel.writePages(b.node(n)) {
		return done, statusRestart
	}
	return done, fuse.OK
}

// endAppend removes a guard once the stale pages are dropped. It waits for that, so that no change
// after the append goes into one of them.
func (p *pages) endAppend(f *cachedFile, g *appendGuard, in *fuse.WriteIn, emptied bool) {
	remove := func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		f.guards = slices.DeleteFunc(f.guards, func(x *appendGuard) bool { return x == g })
	}
	p.mu.Lock()
	needed := !emptied && len(g.stale) > 0 && len(f.mappers) > 0
	p.mu.Unlock()
	if !needed {
		remove()
		return
	}
	// The append may keep its last page locked until it is answered. No mapping has that page then.
	lastByte := in.Offset + uint64(in.Size) - 1
	lastPage := int64(lastByte - lastByte%uint64(os.Getpagesize()))
	earlier, last := newKernelCall(), newKernelCall()
	go earlier.send(func() { p.kernel.dropPagesBefore(uint64(f.ino), lastPage) })
	go last.send(func() { p.kernel.dropPages(uint64(f.ino), lastPage) })
	go func() {
		<-earlier.done
		<-last.done
		remove()
	}()
	p.kernel.unlessPaused(func() {
		last.awaitEffect()
		select {
		case <-earlier.done:
		case <-time.After(maxDropWait):
		}
	})
}
