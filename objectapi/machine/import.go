package machine

import (
	"encoding/binary"
	"math/rand/v2"

	"github.com/cairn-storage/cairn/store"
)

// ExpiredSource is the [Record.Source] of a delete marker that a lifecycle rule put above an
// imported version. The other store may have a newer version by then, which it must not hide.
const ExpiredSource = "-"

// RestoredSource is the [Import.Source] of a version from an off-site backup.
// Its parts may have any size, because they may have been appended.
const RestoredSource = "\x00restored"

// Import describes a version in another store. A command with one in its [Cause] belongs to a
// migration, and changes or removes only what a migration wrote.
//
// Put, Complete and the Delete that adds a marker give the new version the import's id, time and
// ETag, and place it among the others by that id. The bucket's default retention does not apply.
// If the id is taken, or the null version is not an imported one, the error is
// [store.KindPrecondition]. So it is for an Update or Delete of a version with another Source.
//
// Format 1, in an envelope: u8 opImport | source | 12 B version | u8 null | u64 modified | etag.
type Import struct {
	Source   string // the version's id in the other store
	Version  VersionID
	Null     bool // it is the null version, and Version only orders it
	Modified store.Time
	ETag     string // without quotes
	// Resume becomes a part of the id of a new upload; see [UploadID.Import].
	Resume uint32
}

func (e *encoder) imported(i *Import) {
	if i != nil {
		e.u8(uint8(opImport))
		e.str(i.Source)
		e.raw(i.Version[:])
		e.bool(i.Null)
		e.u64(uint64(i.Modified))
		e.str(i.ETag)
	}
}

func (d *decoder) imported() *Import {
	i := &Import{Source: d.str(), Version: d.version(), Null: d.bool(), Modified: d.time(), ETag: d.str()}
	d.bad = d.bad || !i.Valid()
	return i
}

// Valid reports whether a command may carry the import.
func (i *Import) Valid() bool {
	return i.Source != "" && len(i.Source) <= maxName && len(i.ETag) <= maxName && i.Modified >= 0 && i.Version.Compare(NullVersion) > 0
}

// importMark is the upper half of the nonce of an upload that a migration began.
const importMark = 0x9c41e7d2

// uploadNonce returns the second half of the id of a new upload.
func (c *Client) uploadNonce() uint64 {
	if r, ok := c.rows.(*enveloped); ok && r.cause.Import != nil {
		return importMark<<32 | uint64(r.cause.Import.Resume)
	}
	return rand.Uint64()
}

// Import returns the [Import.Resume] of an upload that a migration began.
func (u UploadID) Import() (resume uint32, ok bool) {
	return binary.BigEndian.Uint32(u[12:]), binary.BigEndian.Uint32(u[8:]) == importMark
}

const importing = "import object"

// stampImport is stamp for a command that has an import.
func (t *txn) stampImport(key []byte, r *objRec) error {
	i := t.cause.Import
	if !i.Null && t.rules.Versioning == Unversioned {
		return fail(importing, key, store.KindInvalid, ReasonUnversioned, "A bucket must have versioning to import versions.")
	}
	if limit := t.at + store.Time(MaxAhead.Milliseconds()); i.Modified > limit || i.Version.Compare(makeVersion(limit, 0)) > 0 {
		return fail(importing, key, store.KindInvalid, ReasonAhead, "The object's time is more than 15 minutes ahead. Set the clocks of both stores.")
	}
	null, err := loadVersion(t, key, NullVersion)
	if err != nil {
		return err
	}
	same, err := loadVersion(t, key, i.Version)
	if err != nil {
		return err
	}
	if i.Null && null != nil && null.Source == "" || same != nil && (same.Versioned || !i.Null) {
		return fail(importing, key, store.KindPrecondition, ReasonReplicated, "")
	}
	r.Version = i.Version
	r.Modified = i.Modified
	r.Versioned = !i.Null
	r.Source = i.Source
	if !r.Marker && i.ETag != r.ETag() {
		r.Override = i.ETag
	}
	return nil
}

// checkSource keeps a migration from changing a version that it did not write.
func (t *txn) checkSource(key []byte, r *objRec) error {
	if i := t.cause.Import; i != nil && i.Source != r.Source {
		return fail(importing, key, store.KindPrecondition, ReasonReplicated, "")
	}
	return nil
}
