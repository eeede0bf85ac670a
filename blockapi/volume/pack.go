package volume

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxBlobs is how many blobs are made for one Flush.
	maxBlobs = 16
	// maxPuts is how many blobs a flush makes at the same time.
	maxPuts = 3
	// maxFills is how many pages each of them reads at the same time.
	maxFills = 16
)

// bundle is what one Flush command changes.
type bundle struct {
	chunks []machine.ChunkRuns
	blobs  []*blob
	most   int                 // pages that a blob can have
	placed []machine.ChunkRuns // what the last command of the layer names besides
}

// blob is one to be made, and where its pages go.
type blob struct {
	pages int
	steps []slot
	runs  []runAt // those that name it
}

// slot is a step of one chunk at most, and where it is in the blob.
type slot struct {
	step
	at int // in pages
}

// runAt is a run of a bundle.
type runAt struct{ chunk, run int }

// add takes as much of a step as lies in one chunk, and has room. It returns how many
// pages that were; 0 if the bundle is full.
func (b *bundle) add(s step) int64 {
	number, page := uint32(s.page/machine.ChunkPages), int(s.page%machine.ChunkPages)
	s.pages = min(s.pages, int64(machine.ChunkPages-page))
	last := len(b.chunks) - 1
	fresh := last < 0 || b.chunks[last].Chunk != number
	if fresh && len(b.chunks) == machine.MaxFlushChunks-len(b.placed) || s.how != zeroed && !b.room() {
		return 0
	}
	if fresh {
		b.chunks = append(b.chunks, machine.ChunkRuns{Chunk: number})
		last++
	}
	run := machine.Run{Page: page, Pages: int(s.pages)}
	if s.how != zeroed {
		x := b.blobs[len(b.blobs)-1]
		s.pages = min(s.pages, int64(b.most-x.pages))
		run.Pages, run.Off = int(s.pages), x.pages
		x.steps = append(x.steps, slot{s, x.pages})
		x.runs = append(x.runs, runAt{last, len(b.chunks[last].Runs)})
		x.pages += run.Pages
	}
	b.chunks[last].Runs = append(b.chunks[last].Runs, run)
	return s.pages
}

// room sees to it that the last blob has room, if there may be one more.
func (b *bundle) room() bool {
	if n := len(b.blobs); n == 0 || b.blobs[n-1].pages == b.most {
		if n == maxBlobs {
			return false
		}
		b.blobs = append(b.blobs, &blob{})
	}
	return true
}

// makeBlobs makes the blobs of a bundle, and lets the runs name them.
func (v *Volume) makeBlobs(ctx context.Context, l *layer, b *bundle) ([]store.Placed, error) {
	placed := make([]store.Placed, len(b.blobs))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxPuts)
	var full atomic.Pointer[error] // cancels no other put: that would leave an orphan
	for i, x := range b.blobs {
		placed[i] = l.made[x.span()]
		delete(l.made, x.span())
		g.Go(func() (err error) {
			if placed[i].Len > 0 || full.Load() != nil {
				return nil
			}
			if placed[i], err = v.makeBlob(ctx, l, x); store.Is(err, store.KindNoSpace) {
				full.Store(new(err))
				return nil
			}
			return err
		})
	}
	err := g.Wait()
	if noSpace := full.Load(); err == nil && noSpace != nil {
		l.made = make(map[pageSpan]store.Placed)
		for i, x := range b.blobs {
			l.made[x.span()] = placed[i]
		}
		return nil, *noSpace
	}
	for i, x := range b.blobs {
		for _, r := range x.runs {
			b.chunks[r.chunk].Runs[r.run].Blob = placed[i].Ref
		}
	}
	return placed, err
}

func (v *Volume) makeBlob(ctx context.Context, l *layer, x *blob) (store.Placed, error) {
	buf := v.blobs.Buffer(x.pages * machine.PageSize)
	defer v.blobs.FreeBuffer(buf)
	if err := v.fillPatched(ctx, x, buf); err != nil {
		return store.Placed{}, err
	}
	for _, s := range x.steps {
		base := s.page * machine.PageSize
		to := buf[s.at*machine.PageSize:]
		for p := range l.Pieces(base, base+s.pages*machine.PageSize) {
			if b := p.Bytes(); b != nil {
				copy(to[p.Off-base:], b)
			} else {
				clear(to[p.Off-base : p.End-base])
			}
		}
	}
	runs := make([]crypt.Run, len(x.steps))
	for i, s := range x.steps {
		runs[i] = crypt.Run{At: s.at, Pages: int(s.pages), Place: s.page}
	}
	var placed store.Placed
	if err := patiently(ctx, func() (err error) {
		placed, err = v.pages.Put(ctx, v.blobs, v.family, store.ClassStandard, buf, runs)
		return err
	}); err != nil {
		return placed, err
	}
	// What small writes made is likely to be read, or patched again.
	for _, s := range x.steps {
		for i := range int(s.pages) {
			if s.how == patched {
				v.cache.keepPage(pageKey{placed.Blob, s.at + i}, [][]byte{buf}, (s.at+i)*machine.PageSize)
			}
		}
	}
	return placed, nil
}

// fillPatched reads what is below the pages that are not written whole.
func (v *Volume) fillPatched(ctx context.Context, x *blob, buf []byte) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxFills)
	for _, s := range x.steps {
		if s.how != patched {
			continue
		}
		g.Go(func() error {
			to := buf[s.at*machine.PageSize:][:s.pages*machine.PageSize]
			var holes nbd.Holes
			if _, err := v.read(ctx, to, s.page*machine.PageSize, &holes, true); err != nil {
				return err
			}
			return holes.Fill(to)
		})
	}
	return g.Wait()
}
