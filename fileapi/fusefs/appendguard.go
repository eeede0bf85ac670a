package fusefs

import (
	"context"
	"slices"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// After another host's truncation an append lands before the offset that the kernel gave it, perhaps inside
// a page that a mapping has changed. That page has old bytes or padding there, and is written back whole. So
// such an append cuts the writes of mappings at the file's earlier end, until the kernel has dropped its pages.

// appendGuard is the state of that for one append. It is guarded by pages.mu.
type appendGuard struct {
	expected uint64 // the kernel's offset for the append
	cut      uint64 // noOffset unless the file was found to end before that
}

// appendGuards are those of a file's appends that run, or whose pages are being dropped.
type appendGuards []*appendGuard

// found notes that the file ended at an offset, so that cached pages may lack what follows.
func (all appendGuards) found(end uint64) {
	for _, g := range all {
		if end < g.expected {
			g.cut = min(g.cut, end)
		}
	}
}

// dropped notes that all pages were dropped after the file had a size. New ones are right up to it.
func (all appendGuards) dropped(size uint64) {
	for _, g := range all {
		g.cut = max(g.cut, size)
	}
}

// limit returns where a mapping's write has to end.
func (all appendGuards) limit(end uint64) uint64 {
	for _, g := range all {
		end = min(end, g.cut)
	}
	return end
}

// guardAppend is called before an append is executed. Whatever the status, the caller calls done afterwards.
func (b *bridge) guardAppend(cancel <-chan struct{}, in *fuse.WriteIn, n machine.Ino, direct bool) (done func(), status fuse.Status) {
	p := &b.pages
	if p.shared == nil {
		return func() {}, fuse.OK
	}
	g := &appendGuard{expected: in.Offset, cut: noOffset}
	p.mu.Lock()
	f := p.fileLocked(n)
	f.guards = append(f.guards, g)
	changeable := len(f.mappers) > 0 && !f.unused
	p.mu.Unlock()
	done = func() { p.endAppend(f, g, direct) }
	if !changeable { // filled reports the end for the pages that are fetched from now on
		return done, fuse.OK
	}
	var a *machine.Attr
	status = b.do(&in.InHeader, cancel, func(ctx context.Context) (err error) {
		a, err = b.fs.Attr(ctx, n)
		return err
	})
	if !status.Ok() || a.Size >= in.Offset {
		return done, status
	}
	p.mu.Lock()
	f.guards.found(a.Size)
	p.mu.Unlock()
	// This waits for writes that are past the limit already, and leaves none to a successor.
	if direct && !b.kernel.writePages(b.node(n)) {
		return done, statusRestart
	}
	return done, fuse.OK
}

// endAppend removes a guard once the pages are dropped. A direct append has done that, unless a pause
// intervened. Any other may have locked a page, so only the refresh that shows the true size waits for it.
func (p *pages) endAppend(f *cachedFile, g *appendGuard, direct bool) {
	dropped := direct && !p.kernel.isPaused()
	removeLocked := func() { f.guards = slices.DeleteFunc(f.guards, func(x *appendGuard) bool { return x == g }) }
	p.mu.Lock()
	defer p.mu.Unlock()
	if dropped || g.cut == noOffset {
		removeLocked()
		return
	}
	k := newKernelCall()
	f.addResizeLocked(k)
	go k.send(func() {
		p.kernel.dropPages(uint64(f.ino), 0)
		p.mu.Lock()
		defer p.mu.Unlock()
		removeLocked()
	})
}
