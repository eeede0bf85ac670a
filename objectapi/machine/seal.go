package machine

import "github.com/cairn-storage/cairn/store"

const sealing = "seal bucket"

// sealRow is the value of a seal row.
//
// Format 1: u8 format | u64 when.
func sealRow(at store.Time) []byte {
	e := newEncoder()
	e.u64(uint64(at))
	return e.b
}

// isSealed reads the one row that every command and query looks at. It lies
// under the range's first key because a reader sees only its own range. A merge
// with an open range removes it, which is why [Client.Seal] walks the ranges twice.
func isSealed(rd store.Reader) (bool, error) {
	v, ok, err := rd.Get(colSeal, rd.RangeStart(), nil)
	if err != nil || !ok {
		return false, err
	}
	d := newDecoder(v)
	d.time()
	return true, d.finish(store.KindCorrupt, "seal row")
}

// checkOpen returns the error that all but a few commands and queries get once
// the bucket is sealed.
func checkOpen(rd store.Reader) error {
	sealed, err := isSealed(rd)
	if err != nil || !sealed {
		return err
	}
	return fail("use bucket", nil, store.KindNotFound, ReasonBucket, "")
}

// applySeal closes the range to everything if it has no objects. Uploads do
// not hinder it: Drain ends them afterwards.
//
// Format 1: header. Reply: u8 format | u8 was sealed before | u8 further range,
// its first key.
func applySeal(t *txn, d *decoder) ([]byte, error) {
	if err := d.finish(store.KindInvalid, sealing); err != nil {
		return nil, err
	}
	for _, col := range []store.Col{colHead, colVersion} {
		key, err := firstKey(t, col, nil)
		if err != nil {
			return nil, err
		}
		if key != nil {
			return nil, fail(sealing, nil, store.KindNotEmpty, ReasonBucket, "delete its objects first")
		}
	}
	sealed, err := isSealed(t)
	if err != nil {
		return nil, err
	}
	if !sealed {
		t.Put(colSeal, t.RangeStart(), nil, sealRow(t.at))
	}
	// The other ranges of a bucket need these figures if the seal is taken back.
	if !sealed && len(t.RangeStart()) == 0 && t.RangeEnd() == nil {
		t.Delete(colTally, t.RangeStart(), nil)
	}
	return sealReply(t, sealed), nil
}

// applyUnseal opens the range again.
//
// Format and reply are those of [applySeal].
func applyUnseal(t *txn, d *decoder) ([]byte, error) {
	if err := d.finish(store.KindInvalid, sealing); err != nil {
		return nil, err
	}
	sealed, err := isSealed(t)
	if err != nil {
		return nil, err
	}
	t.Delete(colSeal, t.RangeStart(), nil)
	return sealReply(t, sealed), nil
}

func sealReply(rd store.Reader, sealed bool) []byte {
	e := newEncoder()
	e.bool(sealed)
	e.optional(rd.RangeEnd())
	return e.b
}
