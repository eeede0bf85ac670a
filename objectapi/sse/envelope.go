package sse

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// Mode is whose key an object's is wrapped under, beside the bucket's. Numbers are stored.
type Mode uint8

// The modes.
const (
	None     Mode = 0 // the object is not encrypted
	S3       Mode = 1 // nobody's
	KMS      Mode = 2
	Customer Mode = 3 // the client's, which comes with every request
)

// Info is what is no secret about the encryption of an object.
type Info struct {
	Mode Mode
	// Of [KMS]:
	KeyID     string
	BucketKey bool   // the context names the bucket and not the object
	Context   string // what the client added to it: a JSON object of strings, or empty
}

// envelope is an object's wrapped key, as machine.Meta.Encryption holds it.
//
// Format 1: u8 format | u8 mode | uvarint version of the bucket key | for KMS: u8 bucket key,
// key id, context, both with uvarint lengths | 24 B nonce | the inner key, sealed.
type envelope struct {
	Info
	version uint32
	sealed  []byte
}

const envelopeFormat = 1

// head returns all but the sealed key.
func (e *envelope) head() []byte {
	b := append(make([]byte, 0, 80), envelopeFormat, byte(e.Mode))
	b = binary.AppendUvarint(b, uint64(e.version))
	if e.Mode != KMS {
		return b
	}
	var flag byte
	if e.BucketKey {
		flag = 1
	}
	return appendBytes(appendBytes(append(b, flag), []byte(e.KeyID)), []byte(e.Context))
}

// bound returns what the inner key is bound to.
func (e *envelope) bound(b *bucket.Bucket, name string) []byte {
	return append(binary.BigEndian.AppendUint64(e.head(), b.ID), name...)
}

func decodeEnvelope(b []byte) (e envelope, err error) {
	const what = "the key of an object"
	d := decoder{b: b}
	format, mode := d.u8(), Mode(d.u8())
	if format > envelopeFormat || mode > Customer {
		return e, unknownFormat(what)
	}
	e.Mode, e.version = mode, d.u32()
	if mode == KMS {
		flag := d.u8()
		e.BucketKey, e.KeyID, e.Context = flag == 1, string(d.bytes()), string(d.bytes())
		d.bad = d.bad || flag > 1
	}
	if e.sealed = d.b; d.bad || format != envelopeFormat || mode == None {
		return envelope{}, malformed(what)
	}
	return e, nil
}

// Describe tells how the object of an envelope is encrypted; of an empty one, not at all.
// Errors: [store.KindUnknownFormat], [store.KindCorrupt].
func Describe(wrapped []byte) (Info, error) {
	if len(wrapped) == 0 {
		return Info{}, nil
	}
	e, err := decodeEnvelope(wrapped)
	return e.Info, err
}

func appendBytes(b, s []byte) []byte { return append(binary.AppendUvarint(b, uint64(len(s))), s...) }

// decoder reads fields off b; once they are not there, bad is set and zeroes come back.
type decoder struct {
	b   []byte
	bad bool
}

func (d *decoder) take(n int) []byte {
	if n < 0 || n > len(d.b) {
		d.b, d.bad = nil, true
		return []byte{0}
	}
	out := d.b[:n:n]
	d.b = d.b[n:]
	return out
}

func (d *decoder) u8() byte      { return d.take(1)[0] }
func (d *decoder) bytes() []byte { return d.take(int(d.u32())) }

// u32 reads a uvarint.
func (d *decoder) u32() uint32 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 || v >= 1<<31 {
		v, n = 0, -1
	}
	d.take(n)
	return uint32(v)
}

func unknownFormat(what string) error {
	return &store.Error{Op: "decode", Kind: store.KindUnknownFormat, Resource: what, Hint: "it was written by a newer version; upgrade this node"}
}

func malformed(what string) error {
	return &store.Error{Op: "decode", Kind: store.KindCorrupt, Resource: what}
}
