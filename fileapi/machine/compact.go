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

func (x *Compact) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	x.ChunkCopy.Wire(c)
}

// ChunkCopy are copies of a chunk's bytes.
type ChunkCopy struct {
	Ino     Ino
	Chunk   uint32
	Version uint64  // of the chunk, from [Map]
	Slices  []Slice // within the chunk; offsets are those of the file
	Blobs   []store.Placed
	Home    Ino // see [Write]
}

func (x *ChunkCopy) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Chunk)
	wire.Uvarint(c, &x.Version)
	wireSlices(c, &x.Slices)
	wirePlaced(c, &x.Blobs, MaxBlobs)
	wire.Uvarint(c, &x.Home)
}

// Place is a chunk of a file.
type Place struct {
	Ino   Ino
	Chunk uint32
}

func (p *Place) Wire(c *wire.Coder) {
	wire.Uvarint(c, &p.Ino)
	wire.Uvarint(c, &p.Chunk)
}

// Scattered returns the stretches of a chunk without holes that are in more than one
// extent or not in a blob, as slices of one blob, and how large that is.
func (k *ChunkMap) Scattered() (out []Slice, size uint32) {
	for i := 0; i < len(k.Extents) && len(out) < MaxSlices; {
		first := i
		s := Slice{Off: k.Extents[i].Off, At: size}
		for ; i < len(k.Extents) && k.Extents[i].Off == s.Off+uint64(s.Len); i++ {
			s.Len += k.Extents[i].Len
		}
		if i-first > 1 || len(k.Extents[first].Data) > 0 {
			out = append(out, s)
			size += s.Len
		}
	}
	return out, size
}
