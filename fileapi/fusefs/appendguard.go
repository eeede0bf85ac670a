package fusefs

import (
	"context"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// After another host's truncation an append lands before the offset that the kernel gave it, perhaps inside
// a page that a mapping has changed. That page has old bytes or padding there, and is written back whole. So
// such an append cuts the writes of mappings at the file's earlier end, until the kernel has dropped its pages.

// appendGuard is the state of that for one file.
type appendGuard struct {
	appends  int    // those that run, or whose pages are being dropped
	expected uint64 // the kernel's offset for the latest
	cuts     bool
	cut      uint64
}

// found notes that the file ended at an offset, so that cached pages may lack what follows.
func (g *appendGuard) found(end uint64) {
	if g.appends > 0 && end < g.expected {
		g.cut = g.limit(end)
		g.cuts = true
	}
}

// limit returns where a mapping's write has to end.
func (g *appendGuard) limit(end uint64) uint64 {
	if g.cuts {
		return min(end, g.cut)
	}
	return end
}

func (g *appendGuard) release() {
	g.appends--
	if g.appends == 0 {
		*g = appendGuard{}
	}
}

// guardAppend is called before an append is executed. Whatever the status, the caller calls done afterwards.
func (b *bridge) guardAppend(cancel <-chan struct{}, in *fuse.WriteIn, n machine.Ino) (done func(), status fuse.Status) {
	p := &b.pages
	p.mu.Lock()
	f := p.fileLocked(n)
	if p.shared == nil || len(f.mappers) == 0 {
		p.mu.Unlock()
		return func() {}, fuse.OK
	}
	f.guard.appends++
	f.guard.expected = in.Offset
	unused := f.unused
	p.mu.Unlock()
	done = func() { p.endAppend(f) }
	if unused { // no page is cached, and filled reports the end for those that come
		return done, fuse.OK
	}
	return done, b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		a, err := b.fs.Attr(ctx, n)
		if err != nil {
			return err
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		f.guard.found(a.Size)
		return nil
	})
}

// endAppend does not wait for the pages to be dropped, because the append may have locked one. The refresh
// that shows the true size does.
func (p *pages) endAppend(f *cachedFile) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !f.guard.cuts {
		f.guard.release()
		return
	}
	k := newKernelCall()
	f.addResizeLocked(k)
	go k.send(func() {
		p.kernel.dropPages(uint64(f.ino), 0)
		p.mu.Lock()
		defer p.mu.Unlock()
		f.guard.release()
	})
}
