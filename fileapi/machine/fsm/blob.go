package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// blobRec counts what names a blob. A blob has such a row for exactly as long as
// an extent names it.
//
// Format 1: u8 format | uvarint length, crc, extents, bytes of them.
type blobRec struct {
	len, crc uint32
	names    uint64
	bytes    uint64
}

func (r *blobRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.len)
	wire.Uvarint(c, &r.crc)
	wire.Uvarint(c, &r.names)
	wire.Uvarint(c, &r.bytes)
}

// blobChange is how much more of a blob is named than before the command.
type blobChange struct {
	ref          store.Ref
	home         machine.Ino
	names, bytes int64

	// Of one version of one chunk, for the tracker:
	place machine.Place
	sign  int64 // 1: the version is added; -1: removed
	spans []machine.Span
	alone bool // the version refers to no other blob

	// Of the sum, once commitBlob has changed the blob's row:
	row   *blobRec
	fresh bool // it had none
}

// count adds what a chunk row names, or takes it away.
func (d *data) count(p machine.Place, r *chunkRec, sign int64) {
	if r == nil || len(r.blobs) == 0 {
		return
	}
	first := len(d.blobs)
	for i, s := range r.blobs {
		home := s.home
		if home == 0 {
			home = p.Ino
		}
		s.place = uint32(i)
		d.blobs = append(d.blobs, &blobChange{ref: s.ref, home: home, place: p, sign: sign, alone: len(r.blobs) == 1})
	}
	for i := range r.extents {
		if e := &r.extents[i]; !e.src.inline() {
			b := d.blobs[first+int(e.src.place)]
			b.names += sign
			b.bytes += sign * int64(e.len)
			b.spans = append(b.spans, machine.Span{At: e.at, Len: e.len})
		}
	}
}

// commit turns the changed chunks into rows. What is new is referred to and what
// is not named any more is let go, in this entry.
func (d *data) commit() error {
	for _, k := range d.chunks {
		if err := d.commitChunk(k); err != nil {
			return err
		}
	}
	if len(d.blobs) == 0 && len(d.laid) == 0 {
		return nil
	}
	state, err := d.c.compaction()
	if err != nil {
		return err
	}
	if state.Round > 0 {
		if err := d.discardOverwritten(); err != nil {
			return err
		}
	}
	t := &tracker{c: d.c, state: state}
	return d.eachBlob(func(changes []*blobChange, sum *blobChange) error {
		if err := d.commitBlob(sum); err != nil {
			return err
		}
		return t.track(changes, sum)
	})
}

// eachBlob calls f with the changes of each blob, and their sum.
func (d *data) eachBlob(f func(changes []*blobChange, sum *blobChange) error) error {
	slices.SortStableFunc(d.blobs, func(a, b *blobChange) int { return slices.Compare(a.ref.Blob[:], b.ref.Blob[:]) })
	for i := 0; i < len(d.blobs); {
		first, sum := i, *d.blobs[i]
		for i++; i < len(d.blobs) && d.blobs[i].ref.Blob == sum.ref.Blob; i++ {
			sum.names += d.blobs[i].names
			sum.bytes += d.blobs[i].bytes
		}
		if err := f(d.blobs[first:i], &sum); err != nil {
			return err
		}
	}
	return nil
}

func (d *data) commitBlob(b *blobChange) error {
	if b.names == 0 && b.bytes == 0 {
		return nil
	}
	id := b.ref.Blob
	r, err := load[blobRec](d.c.view, machine.ColBlob, b.home, id[:], "blob row")
	if err != nil {
		return err
	}
	if r == nil && b.names < 0 {
		return store.Errorf(store.KindCorrupt, "count extents", "blob %s of %v has no row", id, b.home)
	}
	if r == nil {
		if !slices.ContainsFunc(d.placed, func(p store.Placed) bool { return p.Ref == b.ref }) {
			return machine.Hinted(machine.Refuse(store.KindInvalid, machine.ReasonBlob, "blob %s", id), "store the data again")
		}
		if err := d.c.ref(b.home, id); err != nil {
			return err
		}
		r, b.fresh = &blobRec{len: b.ref.Len, crc: b.ref.CRC}, true
	}
	b.row = r
	r.names += uint64(b.names)
	r.bytes += uint64(b.bytes)
	if r.names > 0 {
		d.c.put(machine.ColBlob, b.home, id[:], r)
		return nil
	}
	d.c.unref(b.home, store.Ref{Blob: id, Len: r.len, CRC: r.crc})
	d.c.delete(machine.ColBlob, b.home, id[:])
	return nil
}

// commitChunk stores a changed chunk without the sources that nothing names any
// more. Its version is the inode's, which never comes again, not even when the row
// goes and another takes its place.
func (d *data) commitChunk(k *chunk) error {
	if !k.changed {
		return nil
	}
	if len(k.extents) > machine.MaxExtents || k.sealed() > machine.ChunkSize {
		return machine.Hinted(machine.Refuse(store.KindConflict, machine.ReasonExtents, "%v chunk %d", k.n, k.no), "compact it")
	}
	k.version = k.x.Version
	k.prune()
	if k.was != nil {
		kept, err := d.c.keeps(machine.ColChunk, k.n, machine.Be32(k.no))
		if err != nil {
			return err
		}
		if !kept { // else a snapshot goes on naming them
			d.count(machine.Place{Ino: k.n, Chunk: k.no}, k.was, -1)
		}
		for _, number := range k.was.inlineNotIn(&k.chunkRec) {
			d.c.delete(machine.ColInline, k.n, machine.Be32(k.no, number))
		}
	}
	d.count(machine.Place{Ino: k.n, Chunk: k.no}, &k.chunkRec, 1)
	for _, s := range k.inline {
		if s.fresh {
			d.c.put(machine.ColInline, k.n, machine.Be32(k.no, s.number), &machine.ValueRec{Value: s.data})
		}
	}
	switch {
	case len(k.extents) > 0:
		d.c.put(machine.ColChunk, k.n, machine.Be32(k.no), &k.chunkRec)
	case k.was != nil:
		d.c.delete(machine.ColChunk, k.n, machine.Be32(k.no))
	}
	return nil
}

// sealed returns how many bytes of sealed rows a map of the chunk has: each extent brings the
// whole of its row.
func (r *chunkRec) sealed() (n int) {
	for i := range r.extents {
		if s := r.extents[i].src; s.extra > 0 {
			n += int(s.size + s.extra)
		}
	}
	return n
}

// inlineNotIn returns the numbers of the inline rows that r has and other lacks.
func (r *chunkRec) inlineNotIn(other *chunkRec) (gone []uint32) {
	kept := make([]uint32, len(other.inline))
	for i, s := range other.inline {
		kept[i] = s.number
	}
	slices.Sort(kept)
	for i, s := range r.inline {
		if i < len(kept) && kept[i] == s.number { // the usual case: rows were only added
			continue
		}
		if _, found := slices.BinarySearch(kept, s.number); !found {
			gone = append(gone, s.number)
		}
	}
	return gone
}

// prune drops the sources that no extent names.
func (r *chunkRec) prune() {
	const unnamed = ^uint32(0)
	for _, list := range [][]*source{r.blobs, r.inline} {
		for _, s := range list {
			s.place = unnamed
		}
	}
	for i := range r.extents {
		r.extents[i].src.place = 0
	}
	gone := func(s *source) bool { return s.place == unnamed }
	r.blobs, r.inline = slices.DeleteFunc(r.blobs, gone), slices.DeleteFunc(r.inline, gone)
}
