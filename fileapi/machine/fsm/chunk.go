package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// chunkRec is what a file has in one stretch of ChunkSize bytes. What no extent
// covers is zeroes.
//
// Format 1: u8 format | uvarint version | uvarint last inline number | refs of the
// blobs | for each uvarint home, 0 for the file itself | uvarint inline sources,
// each uvarint number, length, how much longer its row is | uvarint extents, each uvarint gap, length, source,
// place in it. Blobs are the first sources.
type chunkRec struct {
	version uint64 // counts the changes of the row
	number  uint32 // of the last inline row
	blobs   []*source
	inline  []*source
	extents []extent // ascending, not overlapping
}

// extent is a stretch of a chunk, and where its bytes are.
type extent struct {
	off, len uint32
	src      *source
	at       uint32 // in the source
}

func (e *extent) end() uint32 { return e.off + e.len }

// continued reports whether next goes on where e ends, in the file and in the
// source.
func (e *extent) continued(next *extent) bool {
	return e.end() == next.off && e.src == next.src && e.at+e.len == next.at
}

// source has the bytes of extents: a blob, or an inline row of the chunk.
type source struct {
	ref  store.Ref   // of a blob
	home machine.Ino // the inode that has the blob's row; 0: the file itself
	size uint32      // in bytes

	number uint32 // of an inline row
	extra  uint32 // how much longer its bytes are than size: they are sealed, see Slice
	data   []byte // of an inline row, once it was read
	fresh  bool   // the data is to be written
	place  uint32 // among the sources, while the row is written
}

func (s *source) inline() bool { return s.ref.Len == 0 }

func (r *chunkRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.version)
	wire.Uvarint(c, &r.number)
	r.wireBlobs(c)
	var slab []source
	wire.List(c, &r.inline, machine.MaxExtents, func(s **source) {
		if c.Reading {
			if len(slab) == 0 {
				slab = make([]source, len(r.inline))
			}
			*s, slab = &slab[0], slab[1:]
		}
		wire.Uvarint(c, &(*s).number)
		wire.Upto(c, &(*s).size, machine.MaxInline)
		wire.Upto(c, &(*s).extra, machine.MaxInline)
	})
	for i, s := range r.inline {
		s.place = uint32(len(r.blobs) + i)
	}
	var end uint32
	wire.List(c, &r.extents, machine.MaxExtents, func(e *extent) {
		gap := e.off - end
		var place uint32
		if !c.Reading {
			place = e.src.place
		}
		wire.Upto(c, &gap, machine.ChunkSize)
		wire.Upto(c, &e.len, machine.ChunkSize)
		wire.Uvarint(c, &place)
		wire.Uvarint(c, &e.at)
		e.off = end + gap
		end = e.end()
		e.src = r.source(place)
		c.Require(e.len > 0 && end <= machine.ChunkSize && e.src != nil && uint64(e.at)+uint64(e.len) <= uint64(e.src.size))
	})
}

func (r *chunkRec) wireBlobs(c *wire.Coder) {
	refs := make([]store.Ref, 0, len(r.blobs))
	for i, s := range r.blobs {
		s.place = uint32(i)
		refs = append(refs, s.ref)
	}
	c.Refs(&refs, machine.MaxExtents)
	if c.Reading {
		r.blobs = make([]*source, len(refs))
	}
	for i := range r.blobs {
		if c.Reading {
			r.blobs[i] = &source{ref: refs[i], size: refs[i].Len}
			c.Require(refs[i].Len > 0 && refs[i].Len <= store.MaxBlob)
		}
		wire.Uvarint(c, &r.blobs[i].home)
	}
}

// source returns a source by its place, nil if there is none.
func (r *chunkRec) source(place uint32) *source {
	if n := uint32(len(r.blobs)); place >= n {
		if place -= n; place < uint32(len(r.inline)) {
			return r.inline[place]
		}
		return nil
	}
	return r.blobs[place]
}

// blob returns the source for a blob, which it adds if it is not there.
func (r *chunkRec) blob(ref store.Ref, home machine.Ino) *source {
	for _, s := range r.blobs {
		if s.ref.Blob == ref.Blob {
			return s
		}
	}
	s := &source{ref: ref, home: home, size: ref.Len}
	r.blobs = append(r.blobs, s)
	return s
}

// bytes adds new data as an inline source, which stands for size bytes of the file.
func (r *chunkRec) bytes(data []byte, size uint32) *source {
	r.number++
	s := newInline(r.number, data, size)
	r.inline = append(r.inline, s)
	return s
}

func newInline(number uint32, data []byte, size uint32) *source {
	return &source{number: number, size: size, extra: uint32(len(data)) - size, data: data, fresh: true}
}

// extend gives an inline source more data. The old one stays as it is: the row
// as it was before the command names it.
func (r *chunkRec) extend(s *source, data []byte, size uint32) *source {
	longer := newInline(s.number, data, size)
	r.inline[slices.Index(r.inline, s)] = longer
	for i := range r.extents {
		if r.extents[i].src == s {
			r.extents[i].src = longer
		}
	}
	return longer
}

// find returns the first extent that ends behind off.
func (r *chunkRec) find(off uint32) int {
	lo, hi := 0, len(r.extents)
	for lo < hi {
		if m := (lo + hi) / 2; r.extents[m].end() > off {
			hi = m
		} else {
			lo = m + 1
		}
	}
	return lo
}

// cut makes [from, to) a hole, and returns how many bytes were mapped there.
func (r *chunkRec) cut(from, to uint32) (mapped int64) { return -r.lay(from, to, nil, 0) }

// lay puts bytes of a source, from at on, in the place of all that is in
// [from, to), and returns how many bytes more are mapped than before.
func (r *chunkRec) lay(from, to uint32, src *source, at uint32) (grown int64) {
	var parts [3]extent
	mid := parts[:0]
	first := r.find(from)
	last := first
	var tail extent
	for ; last < len(r.extents) && r.extents[last].off < to; last++ {
		e := r.extents[last]
		grown -= int64(min(e.end(), to) - max(e.off, from))
		if e.off < from {
			mid = append(mid, extent{e.off, from - e.off, e.src, e.at})
		}
		if e.end() > to {
			tail = extent{to, e.end() - to, e.src, e.at + to - e.off}
		}
	}
	if src != nil {
		grown += int64(to - from)
		mid = append(mid, extent{from, to - from, src, at})
		if len(mid) == 1 && first > 0 && r.extents[first-1].continued(&mid[0]) {
			first--
			mid[0] = extent{r.extents[first].off, to - r.extents[first].off, src, r.extents[first].at}
		}
	}
	if tail.len > 0 {
		mid = append(mid, tail)
	}
	r.extents = slices.Replace(r.extents, first, last, mid...)
	return grown
}
