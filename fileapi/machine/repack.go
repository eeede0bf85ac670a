package machine

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

var _ store.Repacker = (*Machine)(nil)

// Movable implements [store.Repacker]. Only the ends of large files are small blobs of a colder tier, so all
// copies are of the standard class.
func (*Machine) Movable(rd store.Reader, key []byte, blobs []store.BlobID) ([]store.Movable, error) {
	found, v := make([]store.Movable, len(blobs)), view{rd: rd}
	if len(key) != len(Root.Key()) {
		return found, nil
	}
	if indexed, err := v.indexedHere(); err != nil || !indexed {
		return found, err
	}
	for i, b := range blobs {
		r, err := load[blobRec](v, colBlob, inoOf(key), b[:], "blob row")
		if err != nil {
			return nil, err
		}
		if r != nil {
			found[i].Ref = store.Ref{Blob: b, Len: r.len, CRC: r.crc}
		}
	}
	return found, nil
}

// Repack implements [store.Repacker].
func (*Machine) Repack(ctx context.Context, rows store.Rows, o store.Owner, _ store.Class, copies []store.Copy) error {
	c, home := NewClient(rows, o.NS), inoOf(o.Key)
	for _, x := range copies {
		used, err := c.Relocate(ctx, &Relocate{To: x.Placed, Home: home, Moves: []Move{{BlobKey{home, x.Of}, Spans{{0, x.Len}}}}})
		if err == nil && !used {
			err = c.Discard(ctx, home, x.Placed)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// indexedHere reports whether the blob index is complete, as far as this range knows.
func (v view) indexedHere() (bool, error) {
	if len(v.rd.RangeStart()) == 0 {
		s, err := v.compaction()
		return s.Indexed, err
	}
	r, err := load[valueRec](v, colCopy, inoOf(rangeKey(v.rd)), copySuffix(colCompaction, nil), "copy row")
	if err != nil || r == nil { // the range has written no blob since it was split; a relocation finds out
		return err == nil, err
	}
	var s Compaction
	if len(r.value) > 0 {
		err = decodeRow(r.value, &s, "compaction row")
	}
	return s.Indexed, err
}
