package fsm

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// data is what a command does to the contents of files: the chunks that it looked
// at, and how much more or less of each blob they name.
type data struct {
	c      *change
	chunks []*chunk // by their first touch
	index  map[chunkAddress]*chunk
	blobs  []*blobChange
	placed []store.Placed // blobs that the command brings
	laid   []piece        // of such a command, the pieces in blobs; see discardOverwritten
}

type chunkAddress struct {
	n  machine.Ino
	no uint32
	at machine.SnapshotID // whose chunk it is; 0: the present one
}

// chunk is a chunk at work.
type chunk struct {
	chunkAddress
	x *inode
	chunkRec
	was     *chunkRec // what the row said; nil: there was none
	changed bool
}

// chunk returns a chunk of a file, an empty one if there is no row.
func (d *data) chunk(x *inode, no uint32) (*chunk, error) {
	at := chunkAddress{x.Ino, no, x.at}
	if k := d.index[at]; k != nil {
		return k, nil
	}
	var r *chunkRec
	if x.Mapped > 0 { // else there are no rows
		var err error
		if r, err = load[chunkRec](d.c.of(x), machine.ColChunk, x.Ino, machine.Be32(no), "chunk row"); err != nil {
			return nil, err
		}
	}
	k := &chunk{chunkAddress: at, x: x, was: r}
	if r != nil {
		k.chunkRec = *r
		k.extents, k.blobs, k.inline = slices.Clone(r.extents), slices.Clone(r.blobs), slices.Clone(r.inline)
	}
	if d.index == nil {
		d.index = make(map[chunkAddress]*chunk)
	}
	d.index[at] = k
	d.chunks = append(d.chunks, k)
	return k, nil
}

// chunks returns the chunks of a file from first to last that may have rows, and
// whether there are more than most.
func (v view) chunks(x *machine.InodeRec, first, last uint32, most int) (found []uint32, more bool, err error) {
	if x.Mapped == 0 {
		return nil, false, nil
	}
	const few = 16 // so many reads cost less than an iterator
	if last-first < few {
		for no := first; no <= last; no++ {
			found = append(found, no)
		}
		return found, false, nil
	}
	err = v.walk(machine.ColChunk, x.Ino, machine.Be32(first), func(suffix, _ []byte) (bool, error) {
		no := suffix32(suffix)
		if more = no <= last && len(found) == most; more || no > last {
			return true, nil
		}
		found = append(found, no)
		return false, nil
	})
	return found, more, err
}

// cut makes [from, to) of a file a hole. It is all in the chunks given.
func (d *data) cut(x *inode, chunks []uint32, from, to uint64) error {
	for _, no := range chunks {
		k, err := d.chunk(x, no)
		if err != nil {
			return err
		}
		base := uint64(no) * machine.ChunkSize
		lo, hi := max(from, base)-base, min(to, base+machine.ChunkSize)-base
		if n := k.cut(uint32(lo), uint32(hi)); n > 0 {
			k.changed = true
			d.c.grow(x, -n)
		}
	}
	return nil
}

// piece is a stretch of a file whose bytes are in a blob or at hand.
type piece struct {
	off  uint64
	len  uint32
	ref  store.Ref
	home machine.Ino // the inode that has the blob's row; 0: the file itself
	at   uint32      // in the blob, or in what data stands for
	data []byte      // if there is no blob
	size uint32      // so many bytes of a file are in data; it is longer if it is sealed
}

// lay puts a piece over what the file has there.
func (d *data) lay(x *inode, p piece) error {
	if p.home == x.Ino {
		p.home = 0
	}
	if p.data == nil && len(d.placed) > 0 {
		d.laid = append(d.laid, piece{ref: p.ref, home: cmp.Or(p.home, x.Ino)})
	}
	for p.len > 0 {
		k, err := d.chunk(x, uint32(p.off/machine.ChunkSize))
		if err != nil {
			return err
		}
		k.changed = true
		from := uint32(p.off % machine.ChunkSize)
		n := min(p.len, machine.ChunkSize-from)
		if p.data != nil {
			err = d.layBytes(x, k, from, n, &p)
		} else {
			d.c.grow(x, k.lay(from, from+n, k.blob(p.ref, p.home), p.at))
		}
		if err != nil {
			return err
		}
		p.off, p.at, p.len = p.off+uint64(n), p.at+n, p.len-n
	}
	return nil
}

// pieces returns what a file has in [from, to), which is all in the chunks given.
func (d *data) pieces(x *inode, chunks []uint32, from, to uint64) (out []piece, err error) {
	for _, no := range chunks {
		k, err := d.chunk(x, no)
		if err != nil {
			return nil, err
		}
		base := uint64(no) * machine.ChunkSize
		for _, e := range k.extents {
			lo, hi := max(from, base+uint64(e.off)), min(to, base+uint64(e.end()))
			if lo >= hi {
				continue
			}
			p := piece{off: lo, len: uint32(hi - lo), ref: e.src.ref, home: e.src.home, at: e.at + uint32(lo-base) - e.off}
			if p.home == 0 {
				p.home = x.Ino
			}
			if e.src.inline() {
				if p.data, err = d.c.of(x).bytes(k.n, k.no, e.src); err != nil {
					return nil, err
				}
				p.size = e.src.size
			}
			out = append(out, p)
		}
		if len(out) > maxPieces {
			return nil, machine.Hinted(machine.Refuse(store.KindConflict, machine.ReasonExtents, "%v", x.Ino), "compact its chunks")
		}
	}
	return out, nil
}

// layBytes puts the next n bytes of a piece into an inline row. Small ones that follow each
// other, as those of a log do, share one.
func (d *data) layBytes(x *inode, k *chunk, from, n uint32, p *piece) error {
	b, size, at := p.data, p.size, p.at
	if int(size) == len(b) { // not sealed
		b, size, at = b[at:][:n], n, 0
	}
	src := (*source)(nil)
	if i := k.find(from); i > 0 && size == n {
		e := k.extents[i-1]
		if s := e.src; s.inline() && e.end() == from && e.at+e.len == s.size && int(s.size+s.extra)+len(b) <= mergeInline {
			have, err := d.c.bytes(k.n, k.no, s)
			if err != nil {
				return err
			}
			src, at = k.extend(s, slices.Concat(have, b), s.size+n), s.size
		}
	}
	if src == nil {
		src = k.bytes(b, size)
	}
	d.c.grow(x, k.lay(from, from+n, src, at))
	return nil
}

// bytes returns the data of an inline source.
func (v view) bytes(n machine.Ino, no uint32, s *source) ([]byte, error) {
	if s.data == nil {
		r, err := load[machine.ValueRec](v, machine.ColInline, n, machine.Be32(no, s.number), "inline row")
		if err != nil {
			return nil, err
		}
		if r == nil || len(r.Value) != int(s.size+s.extra) {
			return nil, store.Errorf(store.KindCorrupt, "read inline data", "%v chunk %d number %d", n, no, s.number)
		}
		s.data = r.Value
	}
	return s.data, nil
}
