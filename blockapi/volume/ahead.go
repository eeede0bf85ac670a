package volume

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

const (
	// Once so much was read in sequence, what comes next is read ahead: twice as much
	// as was read so far, within these bounds.
	sequential = 128 << 10
	leastAhead = 256 << 10
	mostAhead  = 4 << 20
)

// ahead reads into the cache what a sequential reader will want next.
type ahead struct {
	mu      sync.Mutex
	next    int64         // where the last read ended
	run     int64         // bytes read in sequence
	upto    int64         // how far was read ahead
	from    int64         // where the running piece begins
	running chan struct{} // closed when it is read; nil: none is
	closed  bool
	tasks   sync.WaitGroup

	// long counts the running reads of leastAhead or more. A client with several of them reads
	// ahead by itself, and its bytes need not pass through the cache page by page.
	long atomic.Int32
}

// follow notes a read and begins another piece when half of the last is used up.
func (a *ahead) follow(ctx context.Context, m *image, off, n int64) {
	m.scan.follow(off, n)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.run += n; off != a.next {
		a.run, a.upto = 0, 0
	}
	a.next = off + n
	window := min(max(2*a.run, leastAhead), mostAhead)
	if a.long.Load() > 1 {
		a.run = 0
	}
	if a.run < sequential || a.running != nil || a.closed || a.upto > a.next+window/2 {
		return
	}
	from := max(a.upto, a.next)
	to := a.next + window
	done := make(chan struct{})
	a.from, a.upto, a.running = from, to, done
	a.tasks.Go(func() {
		m.warm(ctx, from, to)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.running = nil
		close(done)
	})
}

// stop returns when nothing is read ahead any more. The context of what runs must have
// ended.
func (a *ahead) stop() {
	a.mu.Lock()
	a.closed = true
	a.mu.Unlock()
	a.tasks.Wait()
}

// wait waits for the piece that is being read if it has the given byte, and reports
// whether it was read.
func (a *ahead) wait(ctx context.Context, off int64) bool {
	a.mu.Lock()
	running := a.running
	if off < a.from || off >= a.upto {
		running = nil
	}
	a.mu.Unlock()
	if running == nil {
		return false
	}
	select {
	case <-running:
		return true
	case <-ctx.Done():
		return false
	}
}

// warm reads a range into the cache, as far as it is in blobs and that works.
func (m *image) warm(ctx context.Context, from, to int64) {
	r := reads.Get().(*read)
	defer func() {
		r.reset()
		reads.Put(r)
	}()
	defer m.blobs.Reading()()
	for m.resolve(r, from, int(to-from), false); r.missing >= 0; m.resolve(r, from, int(to-from), false) {
		if m.fetch(ctx, uint32(r.missing)) != nil {
			return
		}
	}
	r.gets = r.gets[:0]
	for i := range r.pieces {
		if x := &r.pieces[i]; x.ref.Len != 0 {
			m.wantPages(r, x)
		}
	}
	_ = m.runGets(ctx, r, nil) // whoever reads it will hear of an error
}

// wantPages adds the pages of a piece that are not in the cache to what is read.
func (m *image) wantPages(r *read, x *piece) {
	first := x.off / machine.PageSize
	place := (r.base + int64(x.at)) / machine.PageSize
	for page, missed := first, false; page <= (x.off+x.n-1)/machine.PageSize; page++ {
		k := pageKey{x.ref.Blob, page}
		if _, ok := m.cache.pagesOf(k).get(k); ok {
			missed = false
			continue
		}
		if missed {
			r.gets[len(r.gets)-1].pages++
			continue
		}
		r.gets = append(r.gets, get{ref: x.ref, page: page, pages: 1, place: place + int64(page-first)})
		missed = true
	}
}

// Cache reads a range into the cache, as far as a good part of that goes.
func (v *Volume) Cache(ctx context.Context, off, n int64) error {
	if err := v.sure(ctx); err != nil {
		return err
	}
	for end := off + min(n, v.cache.size/4); off < end; off += mostAhead {
		v.warm(ctx, off, min(off+mostAhead, end))
	}
	return ctx.Err()
}
