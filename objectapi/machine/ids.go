package machine

import (
	"encoding/binary"
	"encoding/hex"

	"github.com/cairn-storage/cairn/store"
)

func makeVersion(at store.Time, nonce uint32) VersionID {
	var v VersionID
	binary.BigEndian.PutUint64(v[:], uint64(at))
	binary.BigEndian.PutUint32(v[8:], nonce)
	return v
}

// Ids that no version has, and that select one.
var (
	// Current selects the newest version of a key.
	Current VersionID
	// NullVersion selects the one that was made while versioning was not enabled.
	NullVersion = VersionID{11: 1}
)

// String returns the id as clients see it: in hex, or "null".
func (v VersionID) String() string {
	if v == NullVersion {
		return "null"
	}
	return hex.EncodeToString(v[:])
}

// ParseVersionID reads what [VersionID.String] wrote. Anything else is [store.KindInvalid],
// [ReasonVersion].
func ParseVersionID(s string) (v VersionID, err error) {
	if s == "null" {
		return NullVersion, nil
	}
	b, err := hex.DecodeString(s)
	if copy(v[:], b); err != nil || len(b) != len(v) || v.Compare(NullVersion) <= 0 {
		return Current, fail("parse version id", nil, store.KindInvalid, ReasonVersion, "Invalid version id specified")
	}
	return v, nil
}

func (d *decoder) version() (v VersionID) {
	copy(v[:], d.take(len(v)))
	return v
}

// UploadID names a multipart upload: u64 group time of its initiation in ms |
// u64 random. Uploads of a key sort by their initiation.
type UploadID [16]byte

func makeUpload(at store.Time, nonce uint64) UploadID {
	var u UploadID
	binary.BigEndian.PutUint64(u[:], uint64(at))
	binary.BigEndian.PutUint64(u[8:], nonce)
	return u
}

// String returns the id in hex, as clients see it.
func (u UploadID) String() string { return hex.EncodeToString(u[:]) }

// Initiated returns when the upload was begun.
func (u UploadID) Initiated() store.Time { return store.Time(binary.BigEndian.Uint64(u[:])) }

// ParseUploadID reads what [UploadID.String] wrote. Anything else names no
// upload: [store.KindNotFound], [ReasonUpload].
func ParseUploadID(s string) (UploadID, error) {
	var u UploadID
	if n, err := hex.Decode(u[:], []byte(s[:min(len(s), 2*len(u))])); err != nil || n != len(u) || len(s) != 2*len(u) {
		return UploadID{}, fail("parse upload id", nil, store.KindNotFound, ReasonUpload, "")
	}
	return u, nil
}

// rowSuffix returns id followed by a u16, the suffix of part and index rows.
func rowSuffix(id []byte, n int) []byte {
	return binary.BigEndian.AppendUint16(append(make([]byte, 0, len(id)+2), id...), uint16(n))
}
