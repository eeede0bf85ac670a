package volume

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/internal/arena"
)

// directWrite is a long write on its way into blobs. While it is in a batch, the batch's leader owns it.
type directWrite struct {
	ctx    context.Context
	p      []byte
	off    int64
	parts  []wal.Part
	pieces []directPiece
	pages  int // of the pieces

	// The outcome of the batch.
	records *wal.Record
	lsn     machine.LSN
	err     error
}

// directPiece is a part of a write that goes into a blob.
type directPiece struct {
	crypt.Piece
	part int
}

// directBlob is a blob to be made, and the parts that will name it.
type directBlob struct {
	pieces []crypt.Piece
	parts  []*wal.Part
	pages  int
}

// putDirect is [Volume.put] for a write with parts that go into blobs.
func (v *Volume) putDirect(ctx context.Context, w *directWrite, durable bool) error {
	if err := v.takeMemory(ctx, wal.CostOf(w.p)); err != nil {
		v.freed(wal.CostOf(w.p))
		arena.Put(w.p)
		return err
	}
	shared := v.pages.Most() // the pages that a blob of several parts may have
	v.direct.batches.run(w, shared, func(writes []*directWrite) {
		slices.SortStableFunc(writes, func(a, b *directWrite) int { return cmp.Compare(a.off, b.off) })
		v.place(layOut(writes, shared))
		v.appendBatch(writes)
	})
	defer w.records.ReleaseAll()
	if w.err != nil {
		return unwritten(w.records, w.err)
	}
	return v.await(ctx, w.records, w.lsn, durable)
}

// layOut assigns the pieces of writes to blobs, in their order. Pieces share a blob of up to so many pages.
func layOut(writes []*directWrite, shared int) (blobs []*directBlob) {
	var last *directBlob
	for _, w := range writes {
		if w.ctx.Err() != nil {
			continue // it will not be appended
		}
		for _, x := range w.pieces {
			pages := len(x.Plain) / machine.PageSize
			if last == nil || last.pages+pages > shared {
				last = &directBlob{}
				blobs = append(blobs, last)
			}
			w.parts[x.part].Page = last.pages
			last.parts = append(last.parts, &w.parts[x.part])
			last.pieces = append(last.pieces, x.Piece)
			last.pages += pages
		}
	}
	return blobs
}

// place stores blobs and gives their parts the receipts. The parts of one that fails go into the journal.
func (v *Volume) place(blobs []*directBlob) {
	ctx, cancel := context.WithTimeout(v.ctx, directTime)
	defer cancel()
	var puts sync.WaitGroup
	for _, b := range blobs {
		puts.Go(func() {
			placed, err := v.pages.PutCopy(ctx, v.blobs, v.family, b.pieces)
			if err != nil {
				v.direct.shunned.Store(v.cfg.Clock().Add(directPause).UnixNano())
				return
			}
			for _, part := range b.parts {
				part.Placed = placed
			}
		})
	}
	puts.Wait()
}

// appendBatch appends the writes of a batch under one lock. So no layer ends between two records
// that name the same blob, and one flush takes that blob into the rows.
func (v *Volume) appendBatch(writes []*directWrite) {
	for _, w := range writes {
		w.records = wal.Bytes(w.off, w.p, w.parts, v.freed)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if slices.ContainsFunc(writes, func(w *directWrite) bool { return !v.mayNameLocked(w.records) }) {
		v.mu.Unlock() // for as long as the checksums take
		for _, w := range writes {
			w.records.Unplace()
		}
		v.mu.Lock()
	}
	var last machine.LSN
	for _, w := range writes {
		w.err = w.ctx.Err() // its client may have reconnected and written newer bytes
		if w.err == nil {
			w.lsn, w.err = v.appendLocked(w.records)
		}
		last = max(last, w.lsn)
	}
	if last > 0 {
		v.cutIfFullLocked(last)
	}
}
