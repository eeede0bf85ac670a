package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Compact puts copies of a chunk's bytes in the place of where they were, if the
// chunk is still as it was read. To readers nothing changes.
type Compact struct {
	Caller
	ChunkCopy
}

func (x *Compact) wire(c *wire.Coder) {
	x.Caller.wire(c)
	x.ChunkCopy.wire(c)
}

func (x *Compact) apply(c *change) (wirer, error) { return nil, x.lay(c) }

// ChunkCopy are copies of a chunk's bytes.
type ChunkCopy struct {
	Ino     Ino
	Chunk   uint32
	Version uint64  // of the chunk, from [Map]
	Slices  []Slice // within the chunk; offsets are those of the file
	Blobs   []store.Placed
	Home    Ino // see [Write]
}

func (x *ChunkCopy) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Chunk)
	wire.Uvarint(c, &x.Version)
	wireSlices(c, &x.Slices)
	wirePlaced(c, &x.Blobs, MaxBlobs)
	wire.Uvarint(c, &x.Home)
}

// lay puts the copies in their places, if the chunk is still as it was read.
func (x *ChunkCopy) lay(c *change) error {
	n, err := c.file(x.Ino)
	if err != nil {
		return err
	}
	k, err := c.data.chunk(n, x.Chunk)
	if err != nil {
		return err
	}
	if k.version != x.Version || k.was == nil {
		return refuse(store.KindConflict, ReasonVersion, "%v chunk %d", x.Ino, x.Chunk)
	}
	// The row needs a version of its own, but attributes and data do not change.
	n.Version++
	n.changed, n.altered = true, true
	c.data.placed = x.Blobs
	for i := range x.Slices {
		s := &x.Slices[i]
		p, err := s.piece(x.Blobs, x.Home)
		if err != nil {
			return err
		}
		p.off = s.Off
		if s.Off/ChunkSize != uint64(x.Chunk) || s.Off%ChunkSize+uint64(p.len) > ChunkSize {
			return refuse(store.KindInvalid, ReasonArgument, "%d bytes from %d on, in chunk %d", p.len, s.Off, x.Chunk)
		}
		if err := c.data.lay(n, p); err != nil {
			return err
		}
	}
	return nil
}

// Ragged are chunks that should be compacted.
type Ragged struct {
	List []Place
	// Next is where to go on looking; zero: everything was looked at.
	Next Place
}

// Place is a chunk of a file.
type Place struct {
	Ino   Ino
	Chunk uint32
}

func (p *Place) wire(c *wire.Coder) {
	wire.Uvarint(c, &p.Ino)
	wire.Uvarint(c, &p.Chunk)
}

func (r *Ragged) wire(c *wire.Coder) {
	wire.List(c, &r.List, stepChunks, func(p *Place) { p.wire(c) })
	r.Next.wire(c)
}

// askRagged looks for chunks to compact from a place on: those with too many
// extents, and with all, those with anything that is not in blobs.
type askRagged struct {
	From Place
	All  bool
}

func (x *askRagged) wire(c *wire.Coder) {
	x.From.wire(c)
	c.Bool(&x.All)
}

func (x *askRagged) read(v view) (wirer, error) {
	it, err := v.rd.Iter(colChunk, nil, nil)
	if err != nil {
		return nil, err
	}
	out := &Ragged{}
	err = x.look(it, out)
	if cerr := it.Close(); err == nil {
		err = cerr
	}
	return out, err
}

func (x *askRagged) look(it store.Iterator, out *Ragged) error {
	seen := 0
	for ok := it.SeekGE(x.From.Ino.Key(), be32(x.From.Chunk)); ok; ok = it.Next() {
		at := Place{inoOf(it.Key()), suffix32(it.Suffix())}
		if seen++; seen > stepChunks {
			out.Next = at
			return nil
		}
		var r chunkRec
		if err := decodeRow(it.Value(), &r, "chunk row"); err != nil {
			return err
		}
		if r.ragged() || x.All && len(r.inline) > 0 {
			out.List = append(out.List, at)
		}
	}
	return nil
}
