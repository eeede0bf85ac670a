package volume

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// compactEvery is how often a volume is tidied.
	compactEvery = 10 * time.Minute
	// daily: so often is a volume looked at that nobody writes to. Snapshots of its family
	// may have been deleted.
	daily = int(24 * time.Hour / compactEvery)
	// sparsePercent: a blob is copied when rows name fewer of its pages than this.
	sparsePercent = 40
	// copyRest is for how many times as long as a copy took nothing is copied after it:
	// clients want the disks too.
	copyRest = 3
)

// compactor copies pages, so that chunks lie in one piece and blobs are not kept for a
// few pages. Chunks that are still written to are left alone: random writes would make
// it copy a chunk for every few pages. Several owners in a family may copy the same
// blobs; the second copy is collected as an orphan.
func (v *Volume) compactor() {
	tick := time.NewTicker(compactEvery)
	defer tick.Stop()
	task := v.track("volume-compaction")
	defer task.Done()
	var flushes uint64
	for quiet := 0; ; quiet++ {
		select {
		case <-tick.C:
		case <-v.space.compact:
			quiet--
			if err := v.compactForSpace(v.ctx); err != nil && v.ctx.Err() == nil {
				v.cfg.Logger.Info("compaction for space stopped", "family", v.family.ID(), "volume", v.branch, "err", err)
			}
			retry.Sleep(v.ctx, spaceRetry)
			continue
		case <-v.ctx.Done():
			return
		}
		if n := v.Stats().Flushes; n != flushes {
			flushes, quiet = n, 0
		}
		if quiet > 1 && quiet%daily != 0 {
			task.Done()
			continue
		}
		err := v.compact(v.ctx)
		task.Note(err)
		if err != nil && v.ctx.Err() == nil {
			v.cfg.Logger.Info("compaction stopped, and is tried again later", "family", v.family.ID(), "volume", v.branch, "err", err)
		}
	}
}

func (v *Volume) compact(ctx context.Context) error {
	defer lenientRead(v.blobs).Done()
	v.mu.Lock()
	busy := v.flush.busy
	v.flush.busy = make(map[uint32]struct{})
	v.mu.Unlock()
	c := copier{image: &v.image, from: make(map[store.BlobID]store.Ref)}
	for from, more := uint32(0), true; more; {
		p, err := v.rows.Fragmented(ctx, v.family, v.branch, from)
		if err != nil {
			return err
		}
		for _, number := range p.Chunks {
			if _, ok := busy[number]; ok {
				continue
			}
			if err := c.chunk(ctx, number); err != nil {
				return err
			}
		}
		from, more = p.Next, p.More
	}
	return c.sparse(ctx)
}

// Compact copies what is left of the sparse blobs of a family. The owners of its volumes
// do so by themselves; this is for families without any.
func Compact(ctx context.Context, cfg Config, family store.NS) error {
	m := newImage(&cfg, family, machine.Target{})
	e, err := crypt.Of(ctx, m.rows, family)
	if err != nil || e == nil { // there is nothing in it
		return err
	}
	if m.pages, err = crypt.Open(ctx, cfg.Keys, family, e); err != nil {
		return err
	}
	defer lenientRead(m.blobs).Done()
	c := copier{image: &m, from: make(map[store.BlobID]store.Ref)}
	return c.sparse(ctx)
}

// lenientRead begins a read that keeps no blob from a cluster that is short of space. A
// copier skips what was deleted.
func lenientRead(b store.Blobs) capacity.Read {
	r := capacity.BeginRead(b)
	r.Narrow(nil)
	return r
}

// copier gathers pages until a blob is full.
type copier struct {
	*image
	count int // of the pages
	limit int // of a copy, in pages, unless one move has more; 0: as many as a blob takes
	moves []machine.Move
	from  map[store.BlobID]store.Ref
	// copied, if set, is given each copy after the rows were told of it.
	copied func(context.Context, store.Placed)
	// freed counts the dead pages of the sparse blobs that were taken. No more are taken once it
	// reaches enough, unless that is 0.
	freed, enough int
	// room, unless 0, skips blobs with as many live pages: a copy of a part would free nothing.
	room int
}

func (c *copier) hasEnough() bool { return c.enough > 0 && c.freed >= c.enough }

// chunk adds the pages of a chunk.
func (c *copier) chunk(ctx context.Context, number uint32) error {
	p, err := c.rows.PageMap(ctx, c.family, c.target, number, 1)
	if err != nil || len(p.Chunks) == 0 || !scattered(p.Chunks[0].Runs) {
		return err
	}
	if c.count > c.pages.Most()-machine.ChunkPages { // a chunk lies in one blob
		if err := c.finish(ctx); err != nil {
			return err
		}
	}
	for _, r := range p.Chunks[0].Runs {
		m := machine.Move{Chunk: number, Page: r.Page, Pages: r.Pages, From: r.Blob.Blob, FromOff: r.Off}
		if err := c.add(ctx, r.Blob, []machine.Move{m}); err != nil {
			return err
		}
	}
	return nil
}

// sparse adds what is left of sparse blobs, and finishes.
func (c *copier) sparse(ctx context.Context) error { return c.sparseBelow(ctx, sparsePercent) }

func (c *copier) sparseBelow(ctx context.Context, percent int) error {
	ctx = capacity.WithReserve(ctx) // each copy frees more than it takes
	for after, more := (store.BlobID{}), true; more; {
		p, err := c.rows.Sparse(ctx, c.family, after, percent, machine.MaxPage)
		if err != nil {
			return err
		}
		for _, b := range p.Blobs {
			if c.hasEnough() {
				return c.finish(ctx)
			}
			live := 0
			for _, m := range b.Pages {
				live += m.Pages
			}
			if c.room > 0 && live >= c.room {
				continue
			}
			c.freed += int(b.Ref.Len)/c.pages.Size(1) - live
			if err := c.add(ctx, b.Ref, b.Pages); err != nil {
				return err
			}
		}
		after, more = p.Next, p.More
	}
	return c.finish(ctx)
}

// scattered reports whether copying would halve the number of runs. Between holes there
// is at least one.
func scattered(runs []machine.Run) bool {
	least := 0
	for i, r := range runs {
		if i == 0 || runs[i-1].Page+runs[i-1].Pages < r.Page {
			least++
		}
	}
	return len(runs) >= 2*least
}

func (c *copier) add(ctx context.Context, from store.Ref, moves []machine.Move) error {
	for _, m := range moves {
		if c.count+m.Pages > cmp.Or(c.limit, c.pages.Most()) || len(c.moves) == machine.MaxMoves || c.overlaps(&m) {
			if err := c.finish(ctx); err != nil {
				return err
			}
		}
		m.ToOff = c.count
		c.count += m.Pages
		c.moves = append(c.moves, m)
		c.from[m.From] = from
	}
	return nil
}

// overlaps reports whether a page of a chunk would be copied twice: once as it is, and
// once as a snapshot has it. One command does one of the two.
func (c *copier) overlaps(m *machine.Move) bool {
	return slices.ContainsFunc(c.moves, func(o machine.Move) bool {
		return o.Chunk == m.Chunk && o.Page < m.Page+m.Pages && m.Page < o.Page+o.Pages
	})
}

// finish copies what was gathered and makes all rows of the family name the copies.
//
// Pages are copied from the blobs that the moves name, not from the volume: a snapshot
// may want what has been written over.
func (c *copier) finish(ctx context.Context) error {
	if len(c.moves) == 0 {
		return nil
	}
	defer func() {
		c.count, c.moves = 0, nil
		clear(c.from)
	}()
	began := time.Now()
	placed, err := c.copy(ctx)
	if store.ReasonOf(err) == capacity.ReasonDeleted { // the others are copied in the next round
		return nil
	}
	if err != nil {
		return err
	}
	took := time.Since(began)
	defer retry.Sleep(ctx, copyRest*took)
	order := func(a, b machine.Move) int {
		return int(a.Chunk)*machine.ChunkPages + a.Page - int(b.Chunk)*machine.ChunkPages - b.Page
	}
	slices.SortFunc(c.moves, order)
	x := &machine.Compact{To: placed, Moves: c.moves}
	for more := true; more; {
		r, err := c.rows.Compact(ctx, c.family, x)
		if err != nil {
			return err
		}
		x.At, more = r.Next, r.More
	}
	if c.copied != nil {
		c.copied(ctx, placed)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.moves {
		c.forgetLocked(m.Chunk)
	}
	return nil
}

func (c *copier) copy(ctx context.Context) (store.Placed, error) {
	buf := c.blobs.Buffer(c.count * machine.PageSize)
	defer c.blobs.FreeBuffer(buf)
	r := &read{}
	runs := make([]crypt.Run, len(c.moves))
	for i, m := range c.moves {
		place := int64(m.Chunk)*machine.ChunkPages + int64(m.Page)
		runs[i] = crypt.Run{At: m.ToOff, Pages: m.Pages, Place: place}
		r.gets = append(r.gets, get{
			ref: c.from[m.From], page: m.FromOff, pages: m.Pages, place: place, at: m.ToOff * machine.PageSize, n: m.Pages * machine.PageSize,
		})
	}
	if err := c.runGets(ctx, r, buf); err != nil {
		return store.Placed{}, err
	}
	return c.pages.Put(ctx, c.blobs, c.family, store.ClassStandard, buf, runs)
}
