package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Map tells where the bytes of a stretch of a file are. The stretch ends at Next,
// which may be before what was asked for. What no extent covers, and what is behind
// Size, is zeroes.
type Map struct {
	Size   uint64
	Data   uint64 // see [Attr]
	Next   uint64
	Chunks []ChunkMap
}

// ChunkMap are the extents of a chunk, ascending.
type ChunkMap struct {
	Chunk   uint32
	Version uint64 // for Compact
	Extents []Extent
}

// Extent is a stretch of a file that is no hole. Its bytes are Data, or those of
// Blob from At on. If Data is longer than Len it is sealed, see [Slice], and they are from At on
// in what it stands for.
type Extent struct {
	Off  uint64
	Len  uint32
	Blob store.Ref
	At   uint32
	Data []byte
}

func (m *Map) wire(c *wire.Coder) {
	wire.Uvarint(c, &m.Size)
	wire.Uvarint(c, &m.Data)
	wire.Uvarint(c, &m.Next)
	wire.List(c, &m.Chunks, stepChunks, func(k *ChunkMap) {
		wire.Uvarint(c, &k.Chunk)
		wire.Uvarint(c, &k.Version)
		k.wireExtents(c)
	})
}

func (k *ChunkMap) wireExtents(c *wire.Coder) {
	var refs []store.Ref
	for _, e := range k.Extents {
		if e.Blob.Len > 0 && (len(refs) == 0 || refs[len(refs)-1] != e.Blob) {
			refs = append(refs, e.Blob)
		}
	}
	c.Refs(&refs, MaxExtents)
	blob := -1 // of the last extent in a blob
	wire.List(c, &k.Extents, MaxExtents, func(e *Extent) {
		wire.Uvarint(c, &e.Off)
		wire.Uvarint(c, &e.Len)
		c.Bytes(&e.Data, MaxInline)
		inline := len(e.Data)
		if inline > 0 && inline == int(e.Len) {
			return
		}
		wire.Uvarint(c, &e.At)
		if inline > 0 {
			c.Require(uint64(e.At)+uint64(e.Len) <= uint64(inline))
			return
		}
		next := !c.Reading && (blob < 0 || refs[blob] != e.Blob)
		c.Bool(&next)
		if next {
			blob++
		}
		c.Require(blob >= 0 && blob < len(refs))
		if c.Reading && !c.Bad {
			e.Blob = refs[blob]
			c.Require(uint64(e.At)+uint64(e.Len) <= uint64(e.Blob.Len))
		}
	})
}

// askMap asks for a Map. It needs no permission: the file was opened.
type askMap struct {
	Ino Ino
	Off uint64
	Len uint64
}

func (x *askMap) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Off)
	wire.Uvarint(c, &x.Len)
}

func (x *askMap) read(v view) (wirer, error) {
	r, err := v.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	end := min(x.Off+x.Len, r.Size)
	out := &Map{Size: r.Size, Data: r.Data, Next: x.Off + x.Len}
	if x.Off >= end {
		return out, nil
	}
	chunks, more, err := v.chunks(r, uint32(x.Off/ChunkSize), uint32((end-1)/ChunkSize), stepChunks)
	if more {
		out.Next = uint64(chunks[len(chunks)-1]+1) * ChunkSize
	}
	size := 0
	for _, no := range chunks {
		if size > pageBytes {
			out.Next = uint64(no) * ChunkSize
			break
		}
		k, n, err := v.chunkMap(x.Ino, no, x.Off, end)
		if err != nil {
			return nil, err
		}
		if size += n; len(k.Extents) > 0 {
			out.Chunks = append(out.Chunks, k)
		}
	}
	return out, err
}

// chunkMap returns the extents of a chunk that have something of [from, to), and
// about how many bytes a reply with them takes.
func (v view) chunkMap(n Ino, no uint32, from, to uint64) (k ChunkMap, size int, err error) {
	r, err := load[chunkRec](v, colChunk, n, be32(no), "chunk row")
	if err != nil || r == nil {
		return k, 0, err
	}
	base := uint64(no) * ChunkSize
	k = ChunkMap{Chunk: no, Version: r.version}
	for _, e := range r.extents {
		if base+uint64(e.end()) <= from || base+uint64(e.off) >= to {
			continue
		}
		x := Extent{Off: base + uint64(e.off), Len: e.len, Blob: e.src.ref, At: e.at}
		if e.src.inline() {
			b, err := v.bytes(n, no, e.src)
			if err != nil {
				return k, 0, err
			}
			if x.Data = b; e.src.extra == 0 {
				x.Data, x.At = b[e.at:][:e.len], 0
			}
		}
		k.Extents = append(k.Extents, x)
		size += 32 + len(x.Data)
	}
	return k, size, nil
}

// askSeek looks for the next data, or the next hole, as lseek does.
type askSeek struct {
	Ino  Ino
	Off  uint64
	Hole bool
}

func (x *askSeek) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Off)
	c.Bool(&x.Hole)
}

// found is where something is, or, with more, how far was looked.
type found struct {
	Off  uint64
	More bool
}

func (f *found) wire(c *wire.Coder) {
	wire.Uvarint(c, &f.Off)
	c.Bool(&f.More)
}

func (x *askSeek) read(v view) (wirer, error) {
	r, err := v.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	nothing := refuse(store.KindNotFound, ReasonEnd, "%v from %d on", x.Ino, x.Off)
	if x.Off >= r.Size {
		return nil, nothing
	}
	at, seen, done := x.Off, 0, false
	err = v.walk(colChunk, x.Ino, be32(uint32(x.Off/ChunkSize)), func(suffix, value []byte) (bool, error) {
		if seen++; seen > stepChunks {
			return true, nil
		}
		var k chunkRec
		if err := decodeRow(value, &k, "chunk row"); err != nil {
			return true, err
		}
		at, done = x.step(at, uint64(suffix32(suffix))*ChunkSize, &k)
		return done, nil
	})
	switch {
	case err != nil:
		return nil, err
	case seen > stepChunks:
		return &found{at, true}, nil
	case at >= r.Size || !done && !x.Hole:
		if x.Hole {
			return &found{Off: r.Size}, nil
		}
		return nil, nothing
	}
	return &found{Off: at}, nil
}

// step looks for data, or a hole, from at on in the chunk at base. Without any, it
// returns where to look on.
func (x *askSeek) step(at, base uint64, k *chunkRec) (uint64, bool) {
	if x.Hole && at < base {
		return at, true
	}
	at = max(at, base)
	for _, e := range k.extents {
		lo, hi := base+uint64(e.off), base+uint64(e.end())
		switch {
		case hi <= at:
		case x.Hole && lo > at:
			return at, true
		case x.Hole:
			at = hi
		default:
			return max(at, lo), true
		}
	}
	if x.Hole && at < base+ChunkSize {
		return at, true
	}
	return max(at, base+ChunkSize), false
}
