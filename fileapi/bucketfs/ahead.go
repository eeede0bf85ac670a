package bucketfs

import (
	"context"
	"slices"
	"sync"
)

// How much is asked for at a time, in bytes. Who reads from front to back gets twice as much
// with each request; who reads here and there, only what he wants.
const (
	leastAhead = 1 << 20
	mostAhead  = 8 << 20
	// near is how far reads may be from where the last one ended and still go on from there: the
	// kernel sends several at once, in any order.
	near = 2 << 20
	// aheadMemory bounds what all files have read ahead.
	aheadMemory = 128 << 20
)

// window is what was read of an open file, and is not behind its reader yet.
type window struct {
	mu     sync.Mutex
	next   int64 // where the last read ended
	run    int64 // how much is asked for; 0: only what is wanted
	pieces []*piece
}

// piece is a stretch of an object. Its bytes are there when ready is closed.
type piece struct {
	off   int64
	b     []byte
	ready chan struct{}
	err   error
}

// read fills p with what the object has.
func (h *handle) read(ctx context.Context, p []byte, off int64) (int, error) {
	size := h.size()
	if off >= size {
		return 0, nil
	}
	p = p[:min(int64(len(p)), size-off)]
	for done := 0; done < len(p); {
		at := off + int64(done)
		x := h.piece(at, int64(len(p)-done), size)
		select {
		case <-x.ready:
		case <-ctx.Done():
			return 0, errGoesOn
		}
		if x.err != nil {
			h.ahead.forget(h.fs, x)
			return 0, x.err
		}
		done += copy(p[done:], x.b[at-x.off:])
	}
	return len(p), nil
}

// piece returns one that has an offset, and has the next one fetched.
func (h *handle) piece(off, want, size int64) *piece {
	w := &h.ahead
	w.mu.Lock()
	defer w.mu.Unlock()
	if off < w.next-near || off > w.next+near {
		w.run = 0
	} else if off > 0 || want == size {
		w.run = min(max(2*w.run, leastAhead), mostAhead)
	}
	w.next = max(off+want, w.next)
	if w.run == 0 {
		w.next = off + want
	}
	w.dropLocked(h.fs, func(x *piece) bool { return w.run == 0 || x.off+int64(len(x.b)) <= off-near })
	ahead := w.run
	if !h.fs.mayAhead() {
		ahead = 0
	}
	x := w.pieceLocked(off)
	if x == nil {
		x = h.fetch(off, min(max(want, ahead), size-off))
	}
	if behind := x.off + int64(len(x.b)); ahead > 0 && behind < size && w.pieceLocked(behind) == nil {
		h.fetch(behind, min(ahead, size-behind))
	}
	return x
}

func (w *window) pieceLocked(off int64) *piece {
	for _, x := range w.pieces {
		if x.off <= off && off < x.off+int64(len(x.b)) {
			return x
		}
	}
	return nil
}

// fetch begins to read a piece. REQUIRES: h.ahead.mu.
func (h *handle) fetch(off, n int64) *piece {
	x := &piece{off: off, b: make([]byte, n), ready: make(chan struct{})}
	h.ahead.pieces = append(h.ahead.pieces, x)
	h.fs.count(n)
	h.fs.work.Go(func() {
		defer close(x.ready)
		x.err = h.fs.pinned(h.n, x.b, off)
	})
	return x
}

// pinned reads the object that a file is. If it got another name meanwhile, it is read there.
func (fs *FS) pinned(n *node, p []byte, off int64) error {
	for {
		fs.mu.Lock()
		key, named := fs.keyLocked(n)
		tag, asked := n.tag, fs.moves
		fs.mu.Unlock()
		if !named {
			return stale(n.no)
		}
		err := changed(n.no, fs.get(fs.ctx, key, tag, p, off))
		if err == nil || !fs.moved(n, asked) {
			return err
		}
	}
}

func (w *window) forget(fs *FS, x *piece) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dropLocked(fs, func(y *piece) bool { return x == y })
}

func (w *window) dropLocked(fs *FS, which func(*piece) bool) {
	w.pieces = slices.DeleteFunc(w.pieces, func(x *piece) bool {
		gone := which(x)
		if gone {
			fs.count(-int64(len(x.b)))
		}
		return gone
	})
}

// end forgets all pieces.
func (w *window) end(fs *FS) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dropLocked(fs, func(*piece) bool { return true })
}

func (fs *FS) count(n int64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.ahead += n
}

func (fs *FS) mayAhead() bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.ahead < aheadMemory
}
