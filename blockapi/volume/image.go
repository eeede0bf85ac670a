package volume

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/overlay"
	"github.com/cairn-storage/cairn/store"
)

// rowsAhead is how many chunk rows are read at a time: 64 MiB of a volume.
const rowsAhead = 16

// image is bytes that can be read: what the rows of a volume or a snapshot say, and
// over that, in a volume, the writes that are not flushed.
//
// Rows are cached for as long as there is room. Of a volume that is exact, because
// only its owner changes them: a flush lays what it wrote over the cached rows in
// the moment in which its layer goes. Compaction moves pages behind the owner's
// back; then a read finds a blob gone and reads the row again.
type image struct {
	blobs   store.Blobs
	pages   crypt.Pages // of the blobs
	rows    *machine.Client
	pageMap func(context.Context, store.NS, machine.Target, uint32, int) (*machine.PageMap, error) // of rows
	family  store.NS
	target  machine.Target
	cache   *Cache
	id      uint64 // of its rows in the cache

	ahead ahead
	scan  *scanner

	mu struct {
		sync.Mutex
		layers  []*layer // oldest first; the last takes writes
		fetches []*fetch
	}
}

// layer is the writes of a stretch of the log.
type layer struct {
	*overlay.Layer
	upto  machine.LSN // of the last record; 0: it takes more
	bytes int64       // that the records have, overwritten ones too
	// placed are the blobs that records name, of overwritten ones too.
	placed []store.Placed
	direct int       // how many records name them
	aged   bool      // they are too old to be referred to: their bytes are flushed
	began  time.Time // when the first came

	unsure map[uint32]struct{} // chunks of flushes whose outcome is unknown

	// What a flush that found no space has achieved, so that the next takes no space for it again.
	committed int64                     // the pages below are in the rows, except for placed ones
	made      map[pageSpan]store.Placed // blobs that no command has named yet
	punched   bool                      // see punchAhead
}

// fetch is a read of rows that is under way.
type fetch struct {
	from uint32
	done chan struct{}
	// What was flushed meanwhile: the reply may or may not show it. Laying it over
	// the reply is right either way.
	flushed []machine.ChunkRuns
	stale   bool // something else changed
}

func newImage(cfg *Config, family store.NS, t machine.Target) image {
	rows := machine.NewClient(cfg.Store)
	return image{
		blobs: cfg.Store, rows: rows, pageMap: rows.PageMap, family: family, target: t,
		cache: cfg.Cache, id: cfg.Cache.ids.Add(1),
		scan: &scanner{Blobs: cfg.Store, memory: cfg.Cache.scans},
	}
}

// row returns the row of a chunk if it is in the cache.
func (m *image) row(number uint32) (*chunk, bool) {
	k := rowKey{m.id, number}
	return m.cache.rowsOf(k).get(k)
}

func (m *image) keepRow(number uint32, c *chunk) {
	k := rowKey{m.id, number}
	m.cache.rowsOf(k).put(k, c, c.size())
}

func (f *fetch) covers(number uint32) bool { return number-f.from < rowsAhead }

// fetch reads the row of a chunk, and those around it, into the cache, or waits for
// who does already.
func (m *image) fetch(ctx context.Context, number uint32) error {
	m.mu.Lock()
	for _, f := range m.mu.fetches {
		if f.covers(number) {
			m.mu.Unlock()
			select {
			case <-f.done:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	f := &fetch{from: number &^ (rowsAhead - 1), done: make(chan struct{})}
	m.mu.fetches = append(m.mu.fetches, f)
	m.mu.Unlock()

	var p *machine.PageMap
	alone := false
	err := patiently(ctx, func() (err error) {
		p, err = m.pageMap(ctx, m.family, m.target, f.from, rowsAhead)
		alone = store.NoQuorum(err) // an undecided command may change a neighbour only
		if alone {
			p, err = m.pageMap(ctx, m.family, m.target, number, 1)
		}
		return err
	})
	m.mu.Lock()
	defer m.mu.Unlock()
	m.mu.fetches = slices.DeleteFunc(m.mu.fetches, func(o *fetch) bool { return o == f })
	close(f.done)
	if err != nil || f.stale {
		return err
	}
	var got [rowsAhead]*chunk
	for i := range got {
		got[i] = nowhere
	}
	for _, x := range append(p.Chunks, f.flushed...) {
		got[x.Chunk-f.from] = got[x.Chunk-f.from].with(x.Runs)
	}
	if alone {
		m.keepRow(number, got[number-f.from])
		return nil
	}
	// The one that is wanted comes last: a full cache drops newcomers first.
	for i := range got {
		number := (number+1+uint32(i))%rowsAhead + f.from
		c := got[number-f.from]
		m.keepRow(number, c)
	}
	return nil
}

// flushedLocked lays what was flushed over the rows that are known.
func (m *image) flushedLocked(chunks []machine.ChunkRuns) {
	for _, x := range chunks {
		if c, ok := m.row(x.Chunk); ok {
			m.keepRow(x.Chunk, c.with(x.Runs))
		}
		for _, f := range m.mu.fetches {
			if f.covers(x.Chunk) {
				f.flushed = append(f.flushed, x)
			}
		}
	}
}

// forgetLocked drops the row of a chunk, which may have changed.
func (m *image) forgetLocked(number uint32) {
	k := rowKey{m.id, number}
	m.cache.rowsOf(k).remove(k)
	for _, f := range m.mu.fetches {
		f.stale = f.stale || f.covers(number)
	}
}
