package bucket

import (
	"bytes"
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

// Field numbers the settings. Numbers are stored.
type Field uint8

// The fields.
const (
	FieldTags         Field = 1
	FieldDirectory    Field = 2 // the directory of a filesystem that the bucket is
	FieldVersioning   Field = 3
	FieldLock         Field = 4
	FieldPolicy       Field = 5
	FieldACL          Field = 6
	FieldOwnership    Field = 7
	FieldPublicAccess Field = 8
	FieldPayment      Field = 9
	FieldCORS         Field = 10
	FieldWebsite      Field = 11
	FieldAccelerate   Field = 12
	FieldLogging      Field = 13
	FieldMetrics      Field = 14
	FieldSigners      Field = 15
	FieldABAC         Field = 16
	FieldEncryption   Field = 17
	FieldKeys         Field = 18
	FieldLifecycle    Field = 19
	FieldTiering      Field = 20
	FieldTiered       Field = 21
	FieldInventory    Field = 22
	FieldNotification Field = 23
	FieldReplication  Field = 24
	FieldNotified     Field = 25 // there may be rows of events
	FieldUnreplicated Field = 26 // its replication was deleted, and has left work to be wound up
	FieldMigration    Field = 27 // the store that it was migrated from

	fields = 28
)

// Docs are the documents of a bucket by their fields; an empty one is not set.
//
// Format 1: u8 format | for each that is set: u8 field, uvarint length, document. No
// attributes at all are format 1 without documents.
type Docs [fields][]byte

const docsFormat = 1

// Encode returns the attributes of a name.
func (d *Docs) Encode() []byte {
	b := []byte{docsFormat}
	for f, doc := range d {
		if len(doc) > 0 {
			b = appendBytes(append(b, byte(f)), doc)
		}
	}
	return b
}

// decode reads what Encode or [Registry.encode] wrote, which the documents then alias. An unknown format or field
// gives [store.KindUnknownFormat]: to drop it would lose a setting at the next change.
func (k *Bucket) decode(b []byte) error {
	d := &k.docs
	if len(b) == 0 {
		return nil
	}
	if b[0] != docsFormat {
		return unknown()
	}
	for b = b[1:]; len(b) > 0; {
		f, isStored := b[0]&^storedFlag, b[0]&storedFlag != 0
		if f == 0 || f >= fields {
			return unknown()
		}
		var ok bool
		if d[f], b, ok = cutBytes(b[1:]); !ok || isStored && len(d[f]) != refLen {
			return corrupt(nil)
		}
		if isStored {
			k.stored[f] = &stored{ref: bytes.Clone(d[f])}
		}
	}
	return nil
}

func appendBytes(b, s []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func cutBytes(b []byte) (s, rest []byte, ok bool) {
	n, w := binary.Uvarint(b)
	if w <= 0 || n > uint64(len(b)-w) {
		return nil, nil, false
	}
	end := w + int(n)
	return b[w:end:end], b[end:], true
}

const reading = "read bucket settings"

func unknown() error {
	return &store.Error{Op: reading, Kind: store.KindUnknownFormat, Hint: "they were written by a newer version; upgrade this node"}
}

// corrupt keeps only the text of the cause, which would else be taken for a client's mistake.
func corrupt(cause error) error {
	if cause == nil {
		return &store.Error{Op: reading, Kind: store.KindCorrupt}
	}
	return store.Errorf(store.KindCorrupt, reading, "%v", cause)
}
