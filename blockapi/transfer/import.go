package transfer

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/arena"
)

// Target is what a snapshot is read back into: zeroes, and what an earlier attempt has
// written. Its methods may be called concurrently.
type Target interface {
	// Has reports whether an earlier attempt has written a chunk.
	Has(chunk int) bool
	// Write writes a chunk. It does not keep p, of ChunkSize.
	Write(ctx context.Context, chunk int, p []byte) error
}

// Import reads a complete snapshot into a target. Every byte has passed its checksum
// before it is written. What is missing or damaged is [store.KindCorrupt], and named.
func (a *Archive) Import(ctx context.Context, x *Entry, dst Target, p *Progress) error {
	m, err := a.manifest(ctx, x.pointer, x.at)
	if err != nil {
		return err
	}
	for number, at := range m.Maps {
		refs, err := a.getMap(ctx, at)
		if err != nil {
			return err
		}
		g, within := errgroup.WithContext(ctx)
		g.SetLimit(parallel)
		for i, r := range refs {
			if chunk := number*chunksAMap + i; r != "" && !dst.Has(chunk) {
				g.Go(func() error { return a.fetch(within, r, chunk, dst, p) })
			}
		}
		if err := g.Wait(); err != nil {
			return err
		}
		p.Done.Add(chunksAMap * ChunkSize)
	}
	return nil
}

// fetch copies one chunk.
func (a *Archive) fetch(ctx context.Context, r ref, chunk int, dst Target, p *Progress) error {
	plain, buf := arena.Get(ChunkSize), arena.Get(packedSize)
	defer arena.Put(plain)
	defer arena.Put(buf)
	b, err := a.get(ctx, r, asData, buf, plain)
	if err != nil {
		return err
	}
	if len(b) != ChunkSize {
		return a.damaged(r, errors.New("it is not a 4 MiB chunk"))
	}
	p.Read.Add(ChunkSize)
	if err := dst.Write(ctx, chunk, b); err != nil {
		return err
	}
	p.Sent.Add(ChunkSize)
	return nil
}
