package machine

import (
	"bytes"
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

// nullSuffix is that of the colManifest row which has the id of a key's null version while
// that is in colVersion.
var nullSuffix = []byte("null")

// suffix returns that of the version's colVersion row: newer ones sort first.
func (v VersionID) suffix() []byte {
	for i := range v {
		v[i] = ^v[i]
	}
	return v[:]
}

// loadVersion returns a version of key, nil if there is none such. For [Current] it is the
// newest, which may be a marker.
func loadVersion(rd store.Reader, key []byte, of VersionID) (*objRec, error) {
	head, err := loadHead(rd, key)
	switch {
	case err != nil:
		return nil, err
	case head != nil && (of == Current || of == head.Version || of == NullVersion && !head.Versioned):
		return head, nil
	case of == Current:
		return loadMarker(rd, key)
	case of == NullVersion:
		id, ok, err := rd.Get(colManifest, key, nullSuffix)
		if err != nil || !ok {
			return nil, err
		}
		copy(of[:], id)
	}
	v, ok, err := rd.Get(colVersion, key, of.suffix())
	if err != nil || !ok {
		return nil, err
	}
	return decodeObjRec(v)
}

// loadMarker returns the current version of a key without a head row: a marker, or nil. A
// bucket that never had versions is spared the search.
func loadMarker(rd store.Reader, key []byte) (*objRec, error) {
	if rules, err := loadRules(rd); err != nil || rules.Versioning == Unversioned {
		return nil, err
	}
	return newestRow(rd, key)
}

// newestRow returns the first colVersion row of key, nil if there is none. Each is read again:
// an iterator still shows what its transaction has deleted.
func newestRow(rd store.Reader, key []byte) (r *objRec, err error) {
	it, err := rd.Iter(colVersion, key, keyAfter(key))
	if err != nil {
		return nil, err
	}
	defer func() { err = closeIter(it, err) }()
	for it.Next() {
		v, ok, err := rd.Get(colVersion, key, it.Suffix())
		if err != nil {
			return nil, err
		}
		if ok {
			return decodeObjRec(v)
		}
	}
	return nil, nil
}

// requireVersion is loadVersion for which none is an error.
func requireVersion(rd store.Reader, op string, key []byte, of VersionID) (*objRec, error) {
	r, err := loadVersion(rd, key, of)
	switch {
	case err != nil || r != nil:
		return r, err
	case of == Current:
		return nil, fail(op, key, store.KindNotFound, ReasonKey, "")
	}
	return nil, fail(op, key, store.KindNotFound, ReasonVersion, "")
}

// stamp gives r its time and its id, which is above that of all other versions of key, also
// within one millisecond. head is the key's head row, nil if it has none.
func (t *txn) stamp(key []byte, r, head *objRec, nonce uint32) (err error) {
	if err := t.checkKeepNull(key); err != nil {
		return err
	}
	if t.cause.Origin != nil {
		return t.stampReplica(key, r)
	}
	if !t.rules.Replicates {
		r.Replication = "" // its gateway was behind, and nothing would end its being pending
	}
	if t.cause.Import != nil {
		return t.stampImport(key, r)
	}
	r.Modified, r.Version, r.Versioned = t.at, makeVersion(t.at, nonce), t.rules.Versioning == Enabled
	if t.rules.Versioning == Unversioned {
		return nil
	}
	if head == nil {
		if head, err = newestRow(t, key); head == nil {
			return err
		}
	}
	if r.Version.Compare(head.Version) <= 0 {
		r.Version = head.Version.plus(1 + nonce>>16)
	}
	return nil
}

func (v VersionID) plus(n uint32) VersionID {
	at, low := store.Time(binary.BigEndian.Uint64(v[:])), binary.BigEndian.Uint32(v[8:])
	if low+n < low {
		at++
	}
	return makeVersion(at, low+n)
}

// Compare orders the versions of a key, older ones first.
func (v VersionID) Compare(o VersionID) int { return bytes.Compare(v[:], o[:]) }

// install makes r, which is stamped, the current version of key in place of head. A null
// version ends the one before it; any other stays. It reports whether parts were left to Drain.
// Only a replica or an import can be older than the current version, and then goes below it.
func (t *txn) install(key []byte, r, head *objRec) (left bool, err error) {
	if !r.Versioned {
		null := head
		if t.rules.Versioning != Unversioned {
			if null, err = loadVersion(t, key, NullVersion); err != nil {
				return false, err
			}
		}
		if null != nil {
			if left, err = t.destroy(key, null, false); err != nil {
				return false, err
			}
			if null.head {
				head = nil
			}
		}
	}
	overtaken, err := t.overtaken(key, r)
	if err != nil {
		return false, err
	}
	if head != nil && !overtaken {
		t.moveRow(key, head, false)
	}
	if !r.Marker && r.Retention.Mode == NoRetention && t.rules.Mode != NoRetention && t.cause.Import == nil {
		r.Retention = Retention{t.rules.Mode, t.at + store.Time(t.rules.RetainFor.Milliseconds())}
	}
	r.head = !r.Marker && !overtaken
	putRow(t, key, r)
	if overtaken && !r.Versioned { // the null version that it replaces may have been the current one
		return left, t.promote(key)
	}
	return left, nil
}

// destroy removes a version for good unless it is locked. If it was the current one, the caller
// installs or promotes another.
func (t *txn) destroy(key []byte, r *objRec, bypass bool) (left bool, err error) {
	if err := r.checkUnlocked(key, t.at, bypass); err != nil {
		return false, err
	}
	deleteRow(t, key, r)
	if len(r.Tiering) > 0 {
		t.Delete(colReminder, key, r.Version[:])
	}
	return freeObject(t, key, r)
}

// promote gives a key without a head row its newest version as that, unless it is a marker.
func (t *txn) promote(key []byte) error {
	if t.rules.Versioning == Unversioned {
		return nil
	}
	if head, err := loadHead(t, key); err != nil || head != nil {
		return err
	}
	r, err := newestRow(t, key)
	if r != nil && !r.Marker {
		t.moveRow(key, r, true)
	}
	return err
}

func (t *txn) moveRow(key []byte, r *objRec, head bool) {
	deleteRow(t, key, r)
	r.head = head
	putRow(t, key, r)
}

// putRow writes a version where r.head says.
func putRow(tx store.Txn, key []byte, r *objRec) {
	if r.head {
		tx.Put(colHead, key, nil, r.encode())
		return
	}
	tx.Put(colVersion, key, r.Version.suffix(), r.encode())
	if !r.Versioned {
		tx.Put(colManifest, key, nullSuffix, r.Version[:])
	}
}

func deleteRow(tx store.Txn, key []byte, r *objRec) {
	if r.head {
		tx.Delete(colHead, key, nil)
		return
	}
	tx.Delete(colVersion, key, r.Version.suffix())
	if !r.Versioned {
		tx.Delete(colManifest, key, nullSuffix)
	}
}
