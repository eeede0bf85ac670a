package machine

import "github.com/cairn-storage/cairn/store"

// KeepNull is a condition of a command: while versioning is suspended, the object or marker that it adds
// must not destroy the key's null version, unless that is a marker. Otherwise the error is
// [store.KindInvalid], [ReasonState].
//
// Format 1, before an envelope: u8 opKeepNull | 12 B version.
type KeepNull struct {
	// Except is the [Record.Version] that may go all the same. [Current] is whichever is the current one.
	Except VersionID
}

func (e *encoder) keepNull(k *KeepNull) {
	if k != nil {
		e.u8(uint8(opKeepNull))
		e.raw(k.Except[:])
	}
}

// checkKeepNull fails if a new version of key would break the command's [KeepNull].
func (t *txn) checkKeepNull(key []byte) error {
	k := t.cause.KeepNull
	if k == nil || t.rules.Versioning != Suspended {
		return nil
	}
	null, err := loadVersion(t, key, NullVersion)
	if err != nil || null == nil {
		return err
	}
	if null.Marker || null.Version == k.Except || null.head && k.Except == Current {
		return nil
	}
	return fail("add version", key, store.KindInvalid, ReasonState, "Versioning of the bucket is suspended, so this would destroy the version null. Enable versioning first.")
}
