package cli

import (
	"bytes"
	"context"
	"iter"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/transfer"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// The format of archives and the admin API have the same chunks.
var _ = [1]struct{}{}[transfer.ChunkSize-client.ChunkSize]

// chunks is a snapshot's data over the admin API.
type chunks struct {
	api *cluster
	id  string
}

// source is a snapshot that is exported.
type source struct {
	chunks
	snapshots []client.Snapshot // that the cluster has
}

// target is a snapshot that is put together.
type target struct {
	chunks
	written map[int]bool // by an earlier attempt
	blocks  atomic.Int64 // that are not zeroes
}

// list returns the blocks that a query asks for.
func (s *chunks) list(ctx context.Context, query client.ListBlocksOptions) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		for query, more := query, true; more; {
			p, err := s.api.ListSnapshotBlocks(ctx, s.id, query)
			if err != nil {
				yield(0, asStoreError(err))
				return
			}
			query.From, more = p.Next, p.More
			for _, b := range p.Blocks {
				if !yield(b, nil) {
					return
				}
			}
		}
	}
}

// Has implements [transfer.Source].
func (s *source) Has(base *transfer.Snapshot) bool {
	mine, err1 := catalog.ParseSnapshotID(s.id)
	other, err2 := catalog.ParseSnapshotID(base.ID)
	return err1 == nil && err2 == nil && mine.Family == other.Family &&
		slices.ContainsFunc(s.snapshots, func(x client.Snapshot) bool { return x.State == "completed" && exported(&x).Same(base) })
}

// Chunks implements [transfer.Source].
func (s *source) Chunks(ctx context.Context, base *transfer.Snapshot) iter.Seq2[int, error] {
	var query client.ListBlocksOptions
	if base != nil {
		query.Since = base.ID
	}
	return func(yield func(int, error) bool) {
		for b, err := range s.list(ctx, query) {
			if !yield(int(b/client.BlocksPerChunk), err) {
				return
			}
		}
	}
}

// patiently repeats a call that may be repeated, for about a minute: a node that is started
// again does not end a transfer.
func patiently(ctx context.Context, call func() error) error {
	const attempts = 7
	backoff := retry.Exponential(time.Second, 32*time.Second)
	for attempt := 1; ; attempt++ {
		err := asStoreError(call())
		if !store.Is(err, store.KindUnavailable) && !store.Is(err, store.KindTimeout) || attempt == attempts {
			return err
		}
		if err := backoff.Wait(ctx); err != nil {
			return err
		}
	}
}

// Read implements [transfer.Source].
func (s *source) Read(ctx context.Context, chunk int, p []byte) error {
	return patiently(ctx, func() error { return s.api.ReadSnapshotChunk(ctx, s.id, chunk, p) })
}

// resume finds out what an earlier attempt has written.
func (t *target) resume(ctx context.Context) error {
	t.written = map[int]bool{}
	for b, err := range t.list(ctx, client.ListBlocksOptions{Uploaded: true}) {
		if err != nil {
			return err
		}
		t.written[int(b/client.BlocksPerChunk)] = true
		t.blocks.Add(1)
	}
	return nil
}

// Has implements [transfer.Target].
func (t *target) Has(chunk int) bool { return t.written[chunk] }

// Write implements [transfer.Target].
func (t *target) Write(ctx context.Context, chunk int, p []byte) error {
	err := patiently(ctx, func() error { return t.api.WriteSnapshotChunk(ctx, t.id, chunk, p) })
	if err != nil {
		return err
	}
	for b := range slices.Chunk(p, len(p)/client.BlocksPerChunk) {
		if b[0] != 0 || !bytes.Equal(b[1:], b[:len(b)-1]) {
			t.blocks.Add(1)
		}
	}
	return nil
}
