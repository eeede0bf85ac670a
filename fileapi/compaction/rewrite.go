package compaction

import (
	"bytes"
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// readGap is the largest dead range that is read along with its live neighbors to save a request.
const readGap = 256 << 10

// rewrite copies the live ranges of a batch into a new blob, verifies it and switches the extents
// to it. Sources that cannot be read are left out, and say why.
//
// It holds no [store.Blobs.Reading], which would delay all deletions: a source that is deleted
// meanwhile needs no copy.
func (p *pass) rewrite(ctx context.Context, b *batch) error {
	if p.data == nil {
		contents, err := p.files.Open(ctx, p.fs, p.blobs, p.keys)
		if err != nil {
			return err
		}
		p.data = contents.Data
	}
	buf := p.data.Buffer(b.live)
	defer p.data.FreeBuffer(buf)
	x := &machine.Relocate{Home: b.sources[0].From.Home}
	size := 0
	read := &batch{}
	for _, s := range b.sources {
		if err := p.readLive(ctx, s, buf[size:size+s.live]); err != nil {
			s.unreadable = fmt.Errorf("read a blob of %v: %w", s.From.Home, err)
			continue
		}
		size += s.live
		x.Moves = append(x.Moves, s.Move)
		read.sources = append(read.sources, s)
		read.live = size
	}
	if read.futile() {
		return ctx.Err()
	}
	// The copy frees more than it takes, and may be the only way out of a full cluster.
	var err error
	x.To, err = p.data.Put(capacity.WithReserve(ctx), p.rows.Owner(x.Home), b.sources[0].class, buf[:size])
	if err != nil {
		return err
	}
	used := false
	err = p.verify(ctx, x.To.Ref, buf[:size])
	if err == nil {
		used, err = p.rows.Relocate(ctx, x)
	}
	p.progress = p.progress || used
	if !used {
		_ = p.rows.Discard(ctx, x.Home, x.To) // else the orphan scan finds it
	}
	return err
}

// readLive fills dst with the live ranges of a blob, one after the other.
func (p *pass) readLive(ctx context.Context, s *source, dst []byte) error {
	for rest := s.Live; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].At-rest[n-1].End() <= readGap {
			n++
		}
		at := int(rest[0].At)
		got, err := p.data.Get(ctx, s.ref, at, int(rest[n-1].End())-at)
		if err != nil {
			return err
		}
		for _, span := range rest[:n] {
			copyParts(dst[:span.Len], got.Parts(), int(span.At)-at)
			dst = dst[span.Len:]
		}
		got.Release()
		rest = rest[n:]
	}
	return nil
}

// copyParts fills dst with the bytes of parts from off on.
func copyParts(dst []byte, parts [][]byte, off int) {
	for _, part := range parts {
		skip := min(off, len(part))
		dst, off = dst[copy(dst, part[skip:]):], off-skip
	}
}

// verify reads a new blob back and compares it with the bytes that were stored.
func (p *pass) verify(ctx context.Context, ref store.Ref, want []byte) error {
	got, err := p.data.Get(ctx, ref, 0, len(want))
	if err != nil {
		return fmt.Errorf("verify the copy: %w", err)
	}
	defer got.Release()
	same := true
	for _, part := range got.Parts() {
		var ok bool
		want, ok = bytes.CutPrefix(want, part)
		same = same && ok
	}
	if !same || len(want) > 0 {
		return &store.Error{Op: "verify the copy", Kind: store.KindCorrupt, Resource: ref.Blob.String(), Hint: "the old blobs stay in use; run `cairn doctor`"}
	}
	return nil
}
