package disk

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

func cursorKey(pg uint32) []byte { return binary.BigEndian.AppendUint32([]byte{rowCursor}, pg) }

// SetFillCursor notes that the fill of a blob's group, begun under generation gen, is
// complete up to and with that blob. It does not sync: a crash may set the cursor back, and
// never leaves it ahead of the shards that were written before the call.
func (d *Disk) SetFillCursor(gen uint32, blob store.BlobID) error {
	if err := d.begin(); err != nil {
		return err
	}
	defer d.end()
	b := d.index.db.NewBatch()
	defer b.Close()
	if err := b.Set(cursorKey(blob.PG()), append(encodeU32s(gen), blob[:]...), nil); err != nil {
		return err
	}
	return d.index.commit(b, false)
}

// FillCursor returns the blob that was noted last for a group, or the zero id if that was
// not under generation gen.
func (d *Disk) FillCursor(pg, gen uint32) (blob store.BlobID, err error) {
	if err := d.begin(); err != nil {
		return blob, err
	}
	defer d.end()
	_, err = d.index.get(cursorKey(pg), func(v []byte) error {
		err := checkRow(v, 5+len(blob), "fill cursor")
		if err == nil && binary.BigEndian.Uint32(v[1:]) == gen {
			blob = store.BlobID(v[5:])
		}
		return err
	})
	return blob, err
}
