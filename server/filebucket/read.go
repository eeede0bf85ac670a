package filebucket

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const fullObject = checksum.FullObject

// Get implements [objectapi.Objects]. A file whose bytes change while it is read is another
// object.
func (b *bucket) Get(ctx context.Context, _ store.NS, key string, w objects.Window) (*objects.Object, error) {
	if w.Version != (objects.VersionID{}) {
		return b.more(ctx, key, w)
	}
	off, length := uint64(w.Off), uint64(w.Len)
	if w.Part > 0 {
		off, length, w.Suffix = 0, machine.MaxSize, 0
	} else if w.Len < 0 {
		length = machine.MaxSize
	}
	f, err := b.find(ctx, key, off, length, uint64(w.Suffix))
	if err == nil && f.object == nil {
		err = objects.NoKey(key)
	}
	if err != nil {
		return nil, err
	}
	o := &objects.Object{Record: *f.object}
	if w.Part > 0 {
		if err := onePart(&o.Record, w.Part); err != nil {
			return nil, err
		}
	}
	if f.file.Type != machine.TypeFile {
		return o, nil
	}
	o.Off, o.Len = clip(o.Size, int64(off), int64(length), w.Suffix)
	o.Pieces, o.Next = pieces(&f.file.Map, uint64(o.Off), uint64(o.Off+o.Len))
	if f.file.Untold {
		_, _ = b.rows.Used(ctx, &machine.Used{Inos: []machine.Ino{f.Ino}}) // else the next reader does
	}
	return o, nil
}

// onePart makes a record that of an object of one part: where the parts of an upload ended is
// not kept.
func onePart(r *objects.Record, part int) error {
	if part > 1 {
		return &store.Error{Op: "get object", Kind: store.KindInvalid, Reason: objects.ReasonPartNumber}
	}
	if r.Parts > 0 {
		r.Override, r.Parts = r.ETag(), 0
	}
	if r.Checksum.Type == checksum.Composite {
		r.Checksum = objects.Checksum{}
	}
	return nil
}

// clip returns the part of a stretch, or of the last suffix bytes, that a file has.
func clip(size, off, length, suffix int64) (from, n int64) {
	if suffix > 0 {
		n = min(suffix, size)
		return size - n, n
	}
	off = min(off, size)
	return off, min(length, size-off)
}

// more returns further pieces of the bytes that are of a version.
func (b *bucket) more(ctx context.Context, key string, w objects.Window) (*objects.Object, error) {
	n := inoOf(w.Version)
	m, err := b.rows.Map(ctx, n, uint64(w.Off), uint64(w.Len))
	if store.ReasonOf(err) == machine.ReasonStale || err == nil && versionOf(machine.State{Ino: n, Data: m.Data}) != w.Version {
		err = changed(key)
	}
	if err != nil {
		return nil, refused(err)
	}
	o := &objects.Object{Off: w.Off, Len: w.Len}
	o.Pieces, o.Next = pieces(m, uint64(w.Off), uint64(w.Off+w.Len))
	return o, nil
}

// maxPieces bounds the pieces of one answer, of which there may be any number for a hole.
const maxPieces = 4096

// zeroes are the bytes of holes. Nobody changes them.
var zeroes = make([]byte, 1<<20)

// pieces returns where the bytes of [off, end) are, and how far that goes.
func pieces(m *machine.Map, off, end uint64) (out []objects.Piece, next int64) {
	end = min(end, m.Next)
	hole := func(to uint64) {
		for off < to && len(out) < maxPieces {
			n := min(to-off, uint64(len(zeroes)))
			out = append(out, objects.Piece{Data: zeroes[:n], Len: int(n)})
			off += n
		}
	}
	for _, k := range m.Chunks {
		for _, x := range k.Extents {
			lo, hi := max(off, x.Off), min(end, x.Off+uint64(x.Len))
			if hole(min(lo, end)); lo >= hi {
				continue
			}
			if len(out) >= maxPieces {
				return out, int64(off)
			}
			skip, n := int(lo-x.Off), int(hi-lo)
			off = hi
			if x.Data != nil {
				out = append(out, objects.Piece{Data: x.Data[skip : skip+n], Len: n})
				continue
			}
			p := objects.Piece{Ref: x.Blob, Off: int(x.At) + skip, Len: n}
			if last := len(out) - 1; last >= 0 && out[last].Data == nil && out[last].Ref == p.Ref && out[last].Off+out[last].Len == p.Off {
				out[last].Len += n // a blob that lies in two chunks
				continue
			}
			out = append(out, p)
		}
	}
	hole(end)
	return out, int64(off)
}
