package compaction

import (
	"cmp"
	"context"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/pages"
	"github.com/cairn-storage/cairn/store"
)

// targetSize is the size up to which live ranges are packed into one blob. The ranges of a single
// old blob always stay together, and may be more.
const targetSize = machine.ChunkSize

// source is a blob that is sparse, or too small for an erasure code.
type source struct {
	machine.Move
	group
	ref        store.Ref
	size, live int // in bytes of files
	unreadable error
}

// group is what blobs must have in common to be packed together.
type group struct {
	files [sha256.Size]byte // digest of the inode numbers that refer to the blob
	class store.Class
}

// examine returns the blobs that may be rewritten, of some candidates and their small neighbors.
func (p *pass) examine(ctx context.Context, candidates []machine.BlobKey) (found []*source, err error) {
	queue := slices.Clone(candidates)
	seen := make(map[machine.BlobKey]bool)
	for i := 0; i < len(queue); i++ {
		key := queue[i]
		if seen[key] {
			continue
		}
		seen[key] = true
		if time.Since(p.claimed) >= renewEvery {
			if err := p.yield(ctx); err != nil {
				return nil, err
			}
		}
		u, err := p.rows.BlobUse(ctx, key)
		if err != nil {
			return nil, err
		}
		if i < len(candidates) {
			queue = append(queue, u.Neighbors...)
		}
		s := &source{Move: machine.Move{From: key, Live: u.Live}, ref: u.Ref, size: int(u.Ref.Len), live: u.Live.Bytes()}
		if p.encrypted {
			s.size, _ = pages.Plain(s.size) // a blob of another length fails to decrypt
		}
		if s.live == 0 || len(s.Live) > machine.MaxSpans || machine.Dense(s.live, s.size) && u.Ref.Len >= machine.SmallBlob {
			continue
		}
		var files []byte
		for _, n := range u.Inos {
			files = append(files, n.Key()...)
		}
		s.group = group{sha256.Sum256(files), p.classOf(u)}
		found = append(found, s)
	}
	return found, nil
}

// classOf returns the class in which a blob is stored. The tier of its files decides where the
// engine stores classes alike, or has changed its codes since.
func (p *pass) classOf(u *machine.BlobUse) store.Class {
	if c, ok := p.blobs.(store.Classifier); ok {
		for _, t := range []machine.Tier{u.Tier, machine.TierStandard, machine.TierIA, machine.TierArchive} {
			if c.InClass(u.Ref, t.Class()) {
				return t.Class()
			}
		}
	}
	return u.Tier.Class()
}

// batch is the sources of one new blob.
type batch struct {
	sources           []*source
	size, live, spans int // totals of the sources
}

func (b *batch) fits(s *source) bool {
	return b.live+s.live <= targetSize && len(b.sources) < machine.MaxMoves && b.spans+len(s.Live) <= machine.MaxSpans
}

// futile reports whether the batch would only turn dense small blobs into another small one.
func (b *batch) futile() bool {
	return b.live < machine.SmallBlob && !slices.ContainsFunc(b.sources, func(s *source) bool { return !machine.Dense(s.live, s.size) })
}

// plan packs sources into batches, ordered by the bytes that they free per byte copied.
func plan(sources []*source) (all []*batch) {
	slices.SortStableFunc(sources, func(a, b *source) int { return emptier(a.live, a.size, b.live, b.size) })
	open := make(map[group]*batch)
	for _, s := range sources {
		b := open[s.group]
		if b == nil || !b.fits(s) {
			b = &batch{}
			open[s.group], all = b, append(all, b)
		}
		b.sources = append(b.sources, s)
		b.size += s.size
		b.live += s.live
		b.spans += len(s.Live)
	}
	all = slices.DeleteFunc(all, (*batch).futile)
	slices.SortStableFunc(all, func(a, b *batch) int { return emptier(a.live, a.size, b.live, b.size) })
	return all
}

// emptier compares the live shares of a and b.
func emptier(aLive, aSize, bLive, bSize int) int {
	return cmp.Compare(int64(aLive)*int64(bSize), int64(bLive)*int64(aSize))
}
