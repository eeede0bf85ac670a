package fsm

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

var _ store.Repacker = (*Machine)(nil)

// Movable implements [store.Repacker]. Only the ends of large files are small blobs of a colder tier, so all
// copies are of the standard class.
func (*Machine) Movable(rd store.Reader, key []byte, blobs []store.BlobID) ([]store.Movable, error) {
	found, v := make([]store.Movable, len(blobs)), view{rd: rd}
	if len(key) != len(machine.Root.Key()) {
		return found, nil
	}
	if indexed, err := v.indexedHere(); err != nil || !indexed {
		return found, err
	}
	for i, b := range blobs {
		r, err := load[blobRec](v, machine.ColBlob, machine.InoOf(key), b[:], "blob row")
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
	c := machine.NewClient(rows, o.NS)
	home := machine.InoOf(o.Key)
	for _, x := range copies {
		used, err := c.Relocate(ctx, &machine.Relocate{To: x.Placed, Home: home, Moves: []machine.Move{{From: machine.BlobKey{Home: home, Blob: x.Of}, Live: machine.Spans{{At: 0, Len: x.Len}}}}})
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
	r, err := load[machine.ValueRec](v, machine.ColCopy, machine.InoOf(rangeKey(v.rd)), copySuffix(machine.ColCompaction, nil), "copy row")
	if err != nil || r == nil { // the range has written no blob since it was split; a relocation finds out
		return err == nil, err
	}
	var s machine.Compaction
	if len(r.Value) > 0 {
		err = machine.DecodeRow(r.Value, &s, "compaction row")
	}
	return s.Indexed, err
}
