package volume

import (
	"context"
	"sync"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/store"
)

// maxMoved is how often a read looks where the pages are now, when blobs are gone.
const maxMoved = 5

// piece is a part of a read and where its bytes are: in a record, in a blob, or
// nowhere, when they are zeroes.
type piece struct {
	at, n int // in the buffer
	rec   *wal.Record
	ref   store.Ref
	off   int // in the record or the blob
}

// read is a read under way. It is reused.
type read struct {
	base    int64 // where it begins
	pieces  []piece
	gets    []get
	missing int64       // a chunk whose row is not known; -1: none
	newest  machine.LSN // of the records
	lends   bool        // long runs of pages are lent to the reply, not copied
}

var reads = sync.Pool{New: func() any { return new(read) }}

func (r *read) reset() {
	for i := range r.pieces {
		if rec := r.pieces[i].rec; rec != nil {
			rec.Release()
		}
	}
	for i := range r.gets {
		if b := r.gets[i].lent; b != nil {
			b.Release()
		}
	}
	clear(r.gets)
	clear(r.pieces)
	r.pieces, r.gets, r.missing, r.newest = r.pieces[:0], r.gets[:0], -1, 0
}

// Read fills p with the bytes at off. Parts that read as zeroes are told to holes and
// not filled. It sees each write that has returned, and one that has not only if it
// will be seen from then on.
func (v *Volume) Read(ctx context.Context, p []byte, off int64, holes *nbd.Holes) error {
	if err := v.sure(ctx); err != nil {
		return err
	}
	if len(p) >= leastAhead {
		v.ahead.long.Add(1)
		defer v.ahead.long.Add(-1)
	}
	// A reader that entered a running piece could miss the cache just before the piece arrives,
	// and read it a second time, or pass its end before the next piece may start.
	v.ahead.wait(ctx, off)
	v.ahead.follow(v.ctx, &v.image, off, int64(len(p)))
	newest, err := v.read(ctx, p, off, holes, false)
	if err == nil {
		err = v.served() // else the writes in memory may be gone
	}
	if err != nil || newest == 0 {
		return err
	}
	return v.log.AwaitSpread(ctx, newest)
}

// read fills p with the bytes at off, but for holes. If below is set, it passes over
// the layers. It returns the newest record that it saw.
//
// Where the bytes are is found out in one moment, under the lock, so a read sees a
// flush whole or not at all. It is done again once [store.Blobs.Reading] keeps the
// blobs from being deleted, if any is to be read.
func (m *image) read(ctx context.Context, p []byte, off int64, holes *nbd.Holes, below bool) (machine.LSN, error) {
	r := reads.Get().(*read)
	defer func() {
		r.reset()
		reads.Put(r)
	}()
	r.lends = holes.TakesLoans() && m.pages.Key == nil // decryption writes into p at no cost
	m.resolve(r, off, len(p), below)
	if r.missing >= 0 || !m.fill(r, p) {
		defer m.blobs.Reading()()
		if err := m.readBlobs(ctx, r, p, off, below); err != nil {
			return 0, err
		}
	}
	for i := range r.pieces {
		if x := &r.pieces[i]; x.rec == nil && x.ref.Len == 0 {
			holes.Add(x.at, x.n)
		}
	}
	for i := range r.gets {
		if g := &r.gets[i]; g.lent != nil {
			holes.Lend(g.at, g.lent)
			g.lent = nil
		}
	}
	return r.newest, nil
}

// readBlobs reads what is not in memory.
func (m *image) readBlobs(ctx context.Context, r *read, p []byte, off int64, below bool) error {
	for moved := 0; ; {
		m.resolve(r, off, len(p), below)
		if r.missing >= 0 {
			if err := m.fetch(ctx, uint32(r.missing)); err != nil {
				return err
			}
			continue
		}
		if m.fill(r, p) {
			return nil
		}
		if m.ahead.wait(ctx, off) {
			continue
		}
		err := m.runGets(ctx, r, p)
		if moved++; !store.Is(err, store.KindNotFound) || moved == maxMoved {
			return err
		}
		m.forget(off, int64(len(p)))
	}
}

// forget drops the rows of a range.
func (m *image) forget(off, n int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for c := off / machine.ChunkSize; c <= (off+n-1)/machine.ChunkSize; c++ {
		m.forgetLocked(uint32(c))
	}
}

// resolve finds out where the bytes are.
func (m *image) resolve(r *read, off int64, n int, below bool) {
	r.reset()
	r.base = off
	m.mu.Lock()
	defer m.mu.Unlock()
	layers := m.mu.layers
	if below {
		layers = nil
	}
	m.coverLocked(r, layers, off, off, off+int64(n))
}

// coverLocked adds the pieces of [from, to) of a read that begins at base: those of
// the newest layer, and between them those of what is under it.
func (m *image) coverLocked(r *read, layers []*layer, base, from, to int64) {
	if len(layers) == 0 {
		m.mapLocked(r, base, from, to)
		return
	}
	top := len(layers) - 1
	for p := range layers[top].Pieces(from, to) {
		if p.Off > from {
			m.coverLocked(r, layers[:top], base, from, p.Off)
		}
		x := piece{at: int(p.Off - base), n: int(p.End - p.Off)}
		if p.Rec.Data != nil {
			p.Rec.Retain()
			x.rec, x.off = p.Rec, int(p.Off-p.Rec.Off)
		}
		r.newest = max(r.newest, p.Rec.LSN)
		r.pieces = append(r.pieces, x)
		from = p.End
	}
	if from < to {
		m.coverLocked(r, layers[:top], base, from, to)
	}
}

// mapLocked adds the pieces of [from, to) that the rows know.
func (m *image) mapLocked(r *read, base, from, to int64) {
	for from < to {
		number := from / machine.ChunkSize
		c, ok := m.row(uint32(number))
		if !ok {
			r.missing = number
			return
		}
		for end := min(to, (number+1)*machine.ChunkSize); from < end; {
			in := int(from % machine.PageSize)
			n := int(min(int64(machine.PageSize-in), end-from))
			r.add(c, c.pages[from%machine.ChunkSize/machine.PageSize], in, int(from-base), n)
			from += int64(n)
		}
	}
}

// add adds a piece of a page, or lengthens the last piece by it.
func (r *read) add(c *chunk, p place, in, at, n int) {
	x := piece{at: at, n: n}
	if p.ref != 0 {
		x.ref, x.off = c.refs[p.ref-1], int(p.page)*machine.PageSize+in
	}
	if i := len(r.pieces) - 1; i >= 0 {
		l := &r.pieces[i]
		if l.rec == nil && l.ref == x.ref && l.at+l.n == at && (x.ref.Len == 0 || l.off+l.n == x.off) {
			l.n += n
			return
		}
	}
	r.pieces = append(r.pieces, x)
}
