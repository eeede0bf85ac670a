package machine

import (
	"crypto/sha256"

	"github.com/cairn-storage/cairn/store"
)

// The steps of a transfer at the old key.

// stagedBytes is the size of a page of a body's rows.
const stagedBytes = 256 << 10

// leaving is the lock of a transfer, in the object's row.
//
// Field: id | new key.
type leaving struct {
	id transferID
	to []byte
}

func (l *leaving) field() []byte {
	if l == nil {
		return nil
	}
	return append(l.id[:len(l.id):len(l.id)], l.to...)
}

func decodeLeaving(b []byte, bad *bool) *leaving {
	l := &leaving{}
	l.to = b[copy(l.id[:], b):]
	*bad = *bad || len(l.to) == 0
	return l
}

// walkMoving is [walkBody] with the object's reminder.
func walkMoving(rd store.Reader, key []byte, r *objRec, visit func(col store.Col, suffix, row []byte)) (blobSummary, error) {
	row, ok, err := rd.Get(colReminder, key, r.Version[:])
	if err != nil {
		return blobSummary{}, err
	}
	if ok {
		visit(colReminder, r.Version[:], row)
	}
	return walkBody(rd, key, r, visit)
}

// readBody answers with a page of the rows that go with an object.
//
// Format 1: header | key | u64 stamp | uvarint rows to skip. Reply: u8 format | the page | uvarint rows to
// skip for the next, 0 behind the last. A page has for each row: u8 column, suffix, value.
func readBody(rd store.Reader, d *decoder) ([]byte, error) {
	key := d.bytes()
	stamp := d.u64()
	skip := d.uvarint()
	d.bad = d.bad || stamp == 0
	if err := d.finish(store.KindInvalid, renaming); err != nil {
		return nil, err
	}
	r, err := loadHead(rd, key)
	if err == nil {
		err = checkStamp(renaming, key, r, stamp)
	}
	if err != nil {
		return nil, err
	}
	var page encoder
	var seen, next uint64
	_, err = walkMoving(rd, key, r, func(col store.Col, suffix, row []byte) {
		switch seen++; {
		case seen <= skip, next != 0:
		case len(page.b) >= stagedBytes:
			next = seen - 1
		default:
			page.u8(uint8(col))
			page.bytes(suffix)
			page.bytes(row)
		}
	})
	e := newEncoderFor(len(page.b))
	e.bytes(page.b)
	e.uvarint(next)
	return e.b, err
}

// digestBody is [walkBody] for a hash of the rows. The sum in a [blobSummary] cannot stand for them: it is the same
// for some sets of blobs that were written in one second.
func digestBody(rd store.Reader, key []byte, r *objRec) ([]byte, blobSummary, error) {
	h := sha256.New()
	blobs, err := walkBody(rd, key, r, func(_ store.Col, _, row []byte) { h.Write(row) })
	return h.Sum(nil), blobs, err
}

// applyLeave locks the object, and answers with the digest of its body and the row that it is to have at its new key.
//
// Format 1: transfer | u64 stamp.
func applyLeave(t *txn, d *decoder) ([]byte, error) {
	x, stamp := d.transfer(), d.u64()
	d.bad = d.bad || stamp == 0
	if err := d.finish(store.KindInvalid, renaming); err != nil {
		return nil, err
	}
	r, err := t.changeInPlace(renaming, x.from, stamp)
	if err != nil {
		return nil, err
	}
	digest, blobs, err := digestBody(t, x.from, r)
	if err != nil {
		return nil, err
	}
	locked := *r
	locked.leaving = &leaving{x.id, x.to}
	putRow(t, x.from, &locked)
	r.former.remember(x.from, blobs)
	return append(digest, r.encode()...), nil
}

// applyLeft deletes the rows of an object that has arrived, or unlocks it. It may be repeated.
//
// Format 1: transfer | u8 it has arrived.
func applyLeft(t *txn, d *decoder) ([]byte, error) {
	x, gone := d.transfer(), d.bool()
	if err := d.finish(store.KindInvalid, renaming); err != nil {
		return nil, err
	}
	r, err := loadLockedHead(t, x.from)
	if err != nil || r == nil || r.leaving == nil || r.leaving.id != x.id {
		return nil, err
	}
	r.leaving = nil
	if !gone {
		putRow(t, x.from, r)
		return nil, nil
	}
	blobs, err := walkMoving(t, x.from, r, func(col store.Col, suffix, _ []byte) { t.Delete(col, x.from, suffix) })
	if err != nil {
		return nil, err
	}
	r.former.leave(t, x.from, r.Version, blobs)
	deleteRow(t, x.from, r)
	return nil, t.tell(Removed, x.from, r)
}

// readLeaving answers with the field of an object's lock, or with nothing.
//
// Format 1: header | key.
func readLeaving(rd store.Reader, d *decoder) ([]byte, error) {
	key := d.bytes()
	if err := d.finish(store.KindInvalid, renaming); err != nil {
		return nil, err
	}
	r, err := loadLockedHead(rd, key)
	if err != nil || r == nil {
		return nil, err
	}
	return r.leaving.field(), nil
}
