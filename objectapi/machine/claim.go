package machine

import (
	"hash/fnv"

	"github.com/cairn-storage/cairn/store"
)

// A blob carries the key that it was written for, and the scan for orphans asks that key. So an
// object that is renamed leaves a claim there: a row which says that blobs up to some second may
// be its own. True orphans of that key and age are kept with them, until the object goes and
// takes its claims along. No other key is read to answer, so that may be in another range.
//
// Format 1 of a claim: u8 format | u32 second, as in a blob's id.

// maxFormer bounds the keys that an object remembers. The claims at others stay for ever.
const maxFormer = 16

// former is what a renamed object remembers.
//
// Field: u64 sum | uvarint count | keys.
type former struct {
	keys []string // at which it has claims
	sum  uint64   // of its blobs when it last made one
}

// blobSummary stands for a set of blobs.
type blobSummary struct {
	sum    uint64 // zero for none
	newest uint32
}

func (s *blobSummary) add(refs []store.Ref) {
	for _, r := range refs {
		h := fnv.New64a()
		h.Write(r.Blob[:])
		s.sum, s.newest = s.sum+h.Sum64(), max(s.newest, r.Blob.Created())
	}
}

// leave makes a claim at key, unless the object has got no blob while it was there.
func (f *former) leave(tx store.Txn, key []byte, v VersionID, blobs blobSummary) {
	if !f.remember(key, blobs) {
		return
	}
	e := newEncoder()
	e.u32(blobs.newest)
	tx.Put(colClaim, key, v[:], e.b)
}

// remember is [former.leave] without the row, and reports whether one is needed.
func (f *former) remember(key []byte, blobs blobSummary) bool {
	if blobs.sum == f.sum {
		return false
	}
	f.keys = append(f.keys[max(len(f.keys)+1-maxFormer, 0):], string(key))
	f.sum = blobs.sum
	return true
}

// release removes the claims of an object that goes.
func (f *former) release(tx store.Txn, at []byte, v VersionID) {
	for _, key := range f.keys {
		if inRange(tx, []byte(key)) {
			tx.Delete(colClaim, []byte(key), v[:])
		} else {
			r := release{at, []byte(key), v}
			tx.Put(colRelease, at, r.suffix(), r.encode())
		}
	}
}

func (f *former) field() []byte {
	if len(f.keys) == 0 {
		return nil
	}
	var e encoder
	e.u64(f.sum)
	e.uvarint(uint64(len(f.keys)))
	for _, key := range f.keys {
		e.str(key)
	}
	return e.b
}

func decodeFormer(b []byte, bad *bool) (f former) {
	d := decoder{b: b}
	f.sum = d.u64()
	for range d.count(1) {
		f.keys = append(f.keys, d.str())
	}
	*bad = *bad || d.bad || len(d.b) > 0
	return f
}

// markClaimed marks the blobs that an object which has left key may have taken along.
func (w *wanted) markClaimed(rd store.Reader, key []byte) error {
	// With -race, Go 1.27 miscompiles the comparison below if newest is an int64: https://go.dev/issue/81463.
	var newest uint32
	claimed := false
	err := eachRow(rd, colClaim, key, nil, func(_, row []byte) (bool, error) {
		d := newDecoder(row)
		newest = max(newest, d.u32())
		claimed = true
		return false, d.finish(store.KindCorrupt, "claim row")
	})
	if err != nil {
		return err
	}
	for blob, i := range w.at {
		w.named[i] = claimed && blob.Created() <= newest
	}
	return nil
}
