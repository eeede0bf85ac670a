package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// mover is a worker in a filesystem.
type mover struct {
	catalog.Contents
	token uint64
	heard time.Time // when it last said that it is there
}

// keepTurn is how often a worker says so in a large file.
const keepTurn = 20 * time.Second

var errTurn = errors.New("another worker holds the lease for this job")

// pass says how far the pass is, and keeps the turn.
func (m *mover) pass(ctx context.Context, x *machine.Pass) (*machine.Lifecycle, error) {
	x.Worker, m.heard = m.token, time.Now()
	at, err := m.Rows.Pass(ctx, x)
	if err == nil && at.Worker != m.token {
		err = errTurn
	}
	return at, err
}

// page moves what is to be moved in a page of inodes. What cannot be moved is left to the next
// pass.
func (m *mover) page(ctx context.Context, from machine.Ino) (*machine.Lifecycle, error) {
	p, err := m.Rows.Transitions(ctx, from)
	if err != nil {
		return nil, err
	}
	done := &machine.Pass{From: from, To: p.Next, Counted: p.Counted}
	for i := range p.List {
		x := &p.List[i]
		err := m.file(ctx, x)
		switch why := store.ReasonOf(err); {
		case err == nil:
			done.Counted[x.From] -= x.Bytes
			done.Counted[x.To] += x.Bytes
		case errors.Is(err, errTurn) || ctx.Err() != nil:
			return nil, err
		case why != machine.ReasonVersion && why != machine.ReasonStale: // it was changed, or is gone
			done.Trouble = fmt.Sprintf("%v: %v", x.Ino, err)
		}
	}
	return m.pass(ctx, done)
}

// file moves a file.
func (m *mover) file(ctx context.Context, x *machine.Transition) error {
	for off := uint64(0); off < machine.MaxSize; {
		next, err := m.stretch(ctx, x, off)
		if err != nil {
			return err
		}
		off = next
	}
	return m.Rows.Settle(ctx, &machine.Settle{Ino: x.Ino, Tier: x.To, Data: x.Data})
}

// stretch moves a part of a file from off on, and returns where the next one begins.
func (m *mover) stretch(ctx context.Context, x *machine.Transition, off uint64) (next uint64, err error) {
	defer m.Data.Reading()()
	ctx = capacity.WithoutWaiting(ctx)
	all, err := m.Rows.Map(ctx, x.Ino, off, machine.MaxSize-off)
	if err != nil {
		return 0, err
	}
	for i := range all.Chunks {
		if time.Since(m.heard) > keepTurn {
			if _, err := m.pass(ctx, &machine.Pass{}); err != nil {
				return 0, err
			}
		}
		if k := &all.Chunks[i]; k.Version > x.Settled {
			if err := m.chunk(ctx, x, k); err != nil {
				return 0, err
			}
		}
	}
	return all.Next, nil
}

// chunk puts what a chunk has in blobs into one of another class.
func (m *mover) chunk(ctx context.Context, x *machine.Transition, k *machine.ChunkMap) error {
	slices, n := stretches(k.Extents)
	if len(slices) == 0 {
		return nil
	}
	extents := k.Extents[:n]
	data := m.Data.Buffer(catalog.InBlobs(extents))
	defer m.Data.FreeBuffer(data)
	if err := m.Read(ctx, extents, data); err != nil {
		return err
	}
	b, err := m.Data.Put(ctx, m.Rows.Owner(x.Ino), x.To.Class(), data)
	if err != nil {
		return err
	}
	err = m.Rows.MoveChunk(ctx, &machine.MoveChunk{ChunkCopy: machine.ChunkCopy{
		Ino: x.Ino, Chunk: k.Chunk, Version: k.Version, Slices: slices, Blobs: []store.Placed{b},
	}})
	if err != nil {
		_ = m.Rows.Discard(ctx, x.Ino, b) // else the orphan scan finds it
	}
	return err
}

// stretches returns the slices of a blob that has what the first n extents have in blobs. A command
// has room for so many; the rest of a chunk in more pieces stays where it is.
func stretches(all []machine.Extent) (out []machine.Slice, n int) {
	at := uint32(0)
	for ; n < len(all); n++ {
		e := &all[n]
		if e.Blob.Len == 0 {
			continue
		}
		if last := len(out) - 1; last >= 0 && out[last].Off+uint64(out[last].Len) == e.Off {
			out[last].Len += e.Len
		} else if len(out) == machine.MaxSlices {
			break
		} else {
			out = append(out, machine.Slice{Off: e.Off, Len: e.Len, At: at})
		}
		at += e.Len
	}
	return out, n
}
