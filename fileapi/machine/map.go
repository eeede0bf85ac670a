package machine

import (
	"context"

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

func (m *Map) Wire(c *wire.Coder) {
	wire.Uvarint(c, &m.Size)
	wire.Uvarint(c, &m.Data)
	wire.Uvarint(c, &m.Next)
	wire.List(c, &m.Chunks, StepChunks, func(k *ChunkMap) {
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

// AskMap asks for a Map. It needs no permission: the file was opened.
type AskMap struct {
	Ino Ino
	Off uint64
	Len uint64
}

func (x *AskMap) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Off)
	wire.Uvarint(c, &x.Len)
}

// AskSeek looks for the next data, or the next hole, as lseek does.
type AskSeek struct {
	Ino  Ino
	Off  uint64
	Hole bool
}

func (x *AskSeek) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Off)
	c.Bool(&x.Hole)
}

// Found is where something is, or, with more, how far was looked.
type Found struct {
	Off  uint64
	More bool
}

func (f *Found) Wire(c *wire.Coder) {
	wire.Uvarint(c, &f.Off)
	c.Bool(&f.More)
}

// MaxFirstMaps is the most files that [Client.FirstMaps] takes.
const MaxFirstMaps = 64

// AskFirstMaps asks for the maps of the first chunk of several files.
type AskFirstMaps struct{ Inos []Ino }

func (x *AskFirstMaps) Wire(c *wire.Coder) {
	wire.List(c, &x.Inos, MaxFirstMaps, func(n *Ino) { wire.Uvarint(c, n) })
}

type FirstMaps struct{ List []Map }

func (l *FirstMaps) Wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxFirstMaps, func(m *Map) { m.Wire(c) })
}

// Bytes returns about how much memory the map takes.
func (m *Map) Bytes() (n int) {
	const extentBytes = 96
	for i := range m.Chunks {
		for _, e := range m.Chunks[i].Extents {
			n += extentBytes + len(e.Data)
		}
	}
	return n
}

// FirstMaps is [Client.Map] for the first chunk of several files, none of them in a snapshot. It
// returns the maps in their order, as many as fit a reply. A mount that may not read one of them gets
// [store.KindDenied].
func (c *Client) FirstMaps(ctx context.Context, files []Ino) ([]Map, error) {
	var l FirstMaps
	err := c.ask(ctx, files[0], QueryFirstMaps, &AskFirstMaps{files}, &l)
	return l.List, err
}
