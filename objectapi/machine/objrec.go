package machine

import (
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/store"
)

// Flags of an objRec. Numbers are stored; a set flag that this version does
// not know makes the row of an unknown format.
const (
	flagDeleteMarker = 1 << 0
	flagInline       = 1 << 1
	flagPacked       = 1 << 2 // kept for the packer
	flagMultipart    = 1 << 3
	flagEncrypted    = 1 << 4 // not used: a field tells
	flagDegraded     = 1 << 5 // kept; missing shards are in the host's hint rows
	flagVersioned    = 1 << 6

	knownFlags = flagDeleteMarker | flagInline | flagMultipart | flagVersioned
)

// objRec is the value of a version's row.
//
// Format 1: u8 format | u8 flags | u16 class | u64 size | u64 modified ms |
// 12 B version | 16 B MD5 | u16 parts | u8 body kind, body | fields.
type objRec struct {
	Record
	body   body
	head   bool // the row is in colHead
	former former
	// leaving locks the object for a rename into another range; see transfer.go.
	leaving *leaving
}

// encode returns the row without a body, as replies have it.
func (r *Record) encode() []byte { return (&objRec{Record: *r}).encode() }

// flags are derived, so that they cannot contradict the fields; they are stored
// for readers that look at the first bytes of a row only.
func (r *objRec) flags() uint8 {
	var f uint8
	if r.body.kind == bodyInline {
		f |= flagInline
	}
	if r.Parts > 0 {
		f |= flagMultipart
	}
	if r.Marker {
		f |= flagDeleteMarker
	}
	if r.Versioned {
		f |= flagVersioned
	}
	return f
}

func (r *objRec) encode() []byte {
	e := newEncoderFor(len(r.body.inline))
	e.u8(r.flags())
	e.u16(uint16(r.Class))
	e.u64(uint64(r.Size))
	e.u64(uint64(r.Modified))
	e.raw(r.Version[:])
	e.raw(r.MD5[:])
	e.u16(uint16(r.Parts))
	e.body(&r.body)
	e.firstFields(&r.Meta)
	e.text(tlvOverride, r.Override)
	if c := r.Checksum; c.Algorithm != checksum.None {
		var inner encoder
		inner.u8(uint8(c.Type))
		inner.sum(c.Algorithm, c.Sum)
		e.u8(uint8(tlvChecksum))
		e.bytes(inner.b)
	}
	e.lastFields(&r.Meta)
	e.opaque(tlvStay, r.Stay.field())
	e.opaque(tlvFormer, r.former.field())
	e.opaque(tlvRenameToken, r.RenameToken)
	e.text(tlvSource, r.Source)
	e.opaque(tlvLeaving, r.leaving.field())
	return e.b
}

// decodeObjRec reads a head row. Its byte slices alias b.
func decodeObjRec(b []byte) (*objRec, error) {
	d := newDecoder(b)
	r := &objRec{}
	if err := d.objHead(r); err != nil {
		return nil, err
	}
	d.fields(&r.Meta, func(tag tlv, value []byte) bool {
		switch tag {
		case tlvOverride:
			r.Override = string(value)
		case tlvChecksum:
			r.Checksum = decodeChecksum(value, &d.bad)
		case tlvStay:
			r.Stay = decodeStay(value, &d.bad)
		case tlvFormer:
			r.former = decodeFormer(value, &d.bad)
		case tlvRenameToken:
			r.RenameToken = value
		case tlvSource:
			r.Source = string(value)
		case tlvLeaving:
			r.leaving = decodeLeaving(value, &d.bad)
		default:
			return false
		}
		return true
	})
	return r, d.finish(store.KindCorrupt, "object row")
}

// objHead reads what comes before the optional fields of a head row.
func (d *decoder) objHead(r *objRec) error {
	flags := d.u8()
	if flags&^knownFlags != 0 {
		return unknownFormat("object row flags", flags)
	}
	r.Marker, r.Versioned = flags&flagDeleteMarker != 0, flags&flagVersioned != 0
	r.Class = d.class()
	r.Size = d.size()
	r.Modified = d.time()
	copy(r.Version[:], d.take(len(r.Version)))
	copy(r.MD5[:], d.take(len(r.MD5)))
	r.Parts = int(d.u16())
	r.body = d.body()
	d.bad = d.bad || flags != r.flags() || r.Parts > MaxParts
	return nil
}

// class reads a placement class, which has two bytes in rows.
func (d *decoder) class() store.Class {
	v := d.u16()
	d.bad = d.bad || v > 0xFF
	return store.Class(v)
}

// decodeChecksum reads the field of a checksum: u8 type | u8 algorithm | sum.
func decodeChecksum(b []byte, bad *bool) Checksum {
	d := decoder{b: b}
	c := Checksum{Type: checksum.Type(d.u8())}
	c.Algorithm, c.Sum = d.sum()
	*bad = *bad || d.bad || len(d.b) > 0 || c.Type > checksum.Composite || c.Algorithm == checksum.None
	return c
}

// info returns what a command that made the object says of it.
func (r *objRec) info() *Info {
	return &Info{Version: r.Version, Versioned: r.Versioned, Modified: r.Modified, Size: r.Size, ETag: r.ETag(), Checksum: r.Checksum}
}

// loadHead returns the current object of key, nil if there is none.
func loadHead(rd store.Reader, key []byte) (*objRec, error) {
	r, err := loadLockedHead(rd, key)
	if r != nil && r.leaving != nil {
		return nil, fail("use object", key, store.KindConflict, ReasonLeaving, "it is being renamed")
	}
	return r, err
}

// loadLockedHead is [loadHead] that also returns an object which is leaving.
func loadLockedHead(rd store.Reader, key []byte) (*objRec, error) {
	v, ok, err := rd.Get(colHead, key, nil)
	if err != nil || !ok {
		return nil, err
	}
	r, err := decodeObjRec(v)
	if err != nil {
		return nil, err
	}
	r.head = true
	return r, nil
}
