package machine

import (
	"bytes"
	"context"
	"crypto/sha256"

	"github.com/cairn-storage/cairn/store"
)

// Large settings of a bucket are rows of colJob, under the empty key, so that they go with the bucket. Their suffix
// is 0 | u8 field | their SHA-256, and the bucket's entry in the registry says which are in force.
//
// Format 1 of the row: u8 format | u64 the newest generation of the bucket that it was stored for | document.

const (
	storingSetting = "store bucket setting"
	// MaxSetting bounds a document, in bytes.
	MaxSetting = 768 << 10
)

// SettingID names a document.
type SettingID struct {
	Field  uint8
	Digest [sha256.Size]byte
}

func (id SettingID) suffix() []byte { return append([]byte{0, id.Field}, id.Digest[:]...) }

// PutSetting stores a document for the generation behind gen, in which the field has the document current. It
// removes those of the field that no generation from gen on can have.
//
// Format 1: header | u8 field | u64 gen | 32 B digest of current | document.
func (c *Client) PutSetting(ctx context.Context, ns store.NS, gen uint64, current SettingID, doc []byte) error {
	e := newEncoderFor(len(doc))
	e.u8(uint8(opPutSetting))
	e.u8(current.Field)
	e.u64(gen)
	e.raw(current.Digest[:])
	e.bytes(doc)
	_, err := c.rows.Do(ctx, ns, []byte{}, e.b)
	return err
}

func applyPutSetting(t *txn, d *decoder) ([]byte, error) {
	current, gen := SettingID{Field: d.u8()}, d.u64()
	copy(current.Digest[:], d.take(len(current.Digest)))
	doc := d.bytes()
	d.bad = d.bad || len(doc) > MaxSetting
	if err := d.finish(store.KindInvalid, storingSetting); err != nil {
		return nil, err
	}
	added := SettingID{current.Field, sha256.Sum256(doc)}.suffix()
	newest := gen + 1
	err := eachRow(t, colJob, []byte{}, []byte{0, current.Field}, func(suffix, row []byte) (bool, error) {
		storedFor, _, err := decodeSetting(row)
		if bytes.Equal(suffix, added) {
			newest = max(newest, storedFor)
		} else if storedFor <= gen && !bytes.Equal(suffix, current.suffix()) {
			t.Delete(colJob, []byte{}, suffix)
		}
		return false, err
	})
	e := newEncoderFor(len(doc))
	e.u64(newest)
	e.bytes(doc)
	t.Put(colJob, []byte{}, added, e.b)
	return nil, err
}

func decodeSetting(row []byte) (gen uint64, doc []byte, err error) {
	d := newDecoder(row)
	gen, doc = d.u64(), d.bytes()
	return gen, doc, d.finish(store.KindCorrupt, "setting row")
}

// Setting returns a document. If that has been replaced twice, the error is [store.KindUnavailable].
//
// Format 1: header | suffix. Reply: the row.
func (c *Client) Setting(ctx context.Context, ns store.NS, id SettingID) ([]byte, error) {
	row, err := c.rows.Ask(ctx, ns, []byte{}, newCommand(askSetting, id.suffix()).b)
	if err != nil {
		return nil, err
	}
	_, doc, err := decodeSetting(row)
	return doc, err
}

// readSetting also reads a sealed bucket, whose deletion may be taken back or repeated.
func readSetting(rd store.Reader, d *decoder) ([]byte, error) {
	suffix := d.bytes()
	if err := d.finish(store.KindInvalid, "read bucket setting"); err != nil {
		return nil, err
	}
	row, ok, err := rd.Get(colJob, []byte{}, suffix)
	if ok || err != nil {
		return row, err
	}
	if err := checkOpen(rd); err != nil {
		return nil, err
	}
	return nil, fail("read bucket setting", nil, store.KindUnavailable, "", "the bucket's settings have just changed; try again")
}
