package content

import (
	"context"
	"runtime"
	"sync"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// maxMoved is how often a read asks where the bytes are now, when blobs are gone.
const maxMoved = 5

// Reader reads files. Concurrent reads of one open file share a query, which begins after all of them
// have arrived. So each sees every write that was acknowledged before it.
type Reader struct {
	store store.Store

	mu     sync.Mutex
	newest map[source]*batch // of the files that are being read
}

// source is a file with its user and state.
type source struct {
	fs    store.NS
	query string
}

// batch is a query. The read that has created it sends it, when the one before has ended.
type batch struct {
	stretches []machine.Stretch // guarded by Reader.mu, like sealed
	sealed    bool
	ended     chan struct{}
	maps      []machine.Map // valid once it has ended; may be too short
}

// NewReader returns a reader of all filesystems in a store.
func NewReader(s store.Store) *Reader { return &Reader{store: s, newest: map[source]*batch{}} }

// Read returns the bytes of a stretch of the file of q, or of its beginning, and whether the file ends with
// them. The caller must release them.
func (r *Reader) Read(ctx context.Context, fs store.NS, q machine.AskNFSMap, s machine.Stretch) (data *store.Bytes, eof bool, err error) {
	defer r.store.Reading()()
	for range maxMoved {
		var m *machine.Map
		m, err = r.locate(ctx, fs, q, s)
		if err != nil {
			return nil, false, err
		}
		end := max(s.Off, min(m.Next, m.Size))
		data, err = fetch(ctx, r.store, within(m, s.Off, end), int(end-s.Off))
		if !store.Is(err, store.KindNotFound) {
			return data, end >= m.Size, err
		}
	}
	return nil, false, &store.Error{Op: "read file", Kind: store.KindCorrupt, Resource: q.Ino.String(), Err: err}
}

// locate returns the map of a stretch. A read that its batch leaves without one asks alone.
func (r *Reader) locate(ctx context.Context, fs store.NS, q machine.AskNFSMap, s machine.Stretch) (*machine.Map, error) {
	from := source{fs, string(machine.Encode(&q))}
	b, index, before := r.join(from, s)
	if index == 0 {
		defer r.end(from, b)
		before.wait(ctx)
		runtime.Gosched() // reads that are ready to run may join
		q.Stretches = r.seal(b)
	} else if b.wait(ctx) && index < len(b.maps) {
		return &b.maps[index], nil
	} else {
		q.Stretches = []machine.Stretch{s}
	}
	maps, err := machine.NewClient(r.store, fs).NFSMap(ctx, &q)
	if err != nil {
		return nil, err
	}
	if index == 0 {
		b.maps = maps
	}
	return &maps[0], nil
}

// join adds a stretch to the batch that is gathering. If that is new, before is its predecessor or nil.
func (r *Reader) join(from source, s machine.Stretch) (b *batch, index int, before *batch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	b = r.newest[from]
	if b == nil || b.sealed || len(b.stretches) == machine.MaxStretches {
		before = b
		b = &batch{ended: make(chan struct{})}
		r.newest[from] = b
	}
	b.stretches = append(b.stretches, s)
	return b, len(b.stretches) - 1, before
}

func (r *Reader) seal(b *batch) []machine.Stretch {
	r.mu.Lock()
	defer r.mu.Unlock()
	b.sealed = true
	return b.stretches
}

func (r *Reader) end(from source, b *batch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.newest[from] == b {
		delete(r.newest, from)
	}
	close(b.ended)
}

// wait reports whether a batch, which may be nil, has ended before the context.
func (b *batch) wait(ctx context.Context) bool {
	if b == nil {
		return true
	}
	select {
	case <-b.ended:
		return true
	case <-ctx.Done():
		return false
	}
}
