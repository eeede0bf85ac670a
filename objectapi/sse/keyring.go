package sse

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// keyring is the versions of a bucket's key.
//
// Format 1: u8 format | uvarint erased | uvarint rewrapped | for each version from erased+1
// on: the name of the root key, the wrapped key, both with uvarint lengths.
//
// Format 2 is written only if the numbers have a gap. Each
// version begins with its number as a uvarint.
type keyring struct {
	erased    uint32 // versions up to this one are gone
	rewrapped uint32 // the objects were last brought under this version
	wrapped   []rootkey.Wrapped
	numbers   []uint32 // beside wrapped, ascending

	open []atomic.Pointer[xgcm.Key] // beside wrapped: those that were unwrapped
}

const (
	keyringFormat  = 1
	numberedFormat = 2
)

var keyrings = bucket.Setting[keyring]{Field: bucket.FieldKeys, Parse: decodeKeyring}

func (r *keyring) newest() uint32 {
	if len(r.numbers) == 0 {
		return r.erased
	}
	return r.numbers[len(r.numbers)-1]
}

func (r *keyring) encode() []byte {
	format := byte(keyringFormat)
	if r.newest() != r.erased+uint32(len(r.wrapped)) {
		format = numberedFormat
	}
	b := binary.AppendUvarint(binary.AppendUvarint([]byte{format}, uint64(r.erased)), uint64(r.rewrapped))
	for i, w := range r.wrapped {
		if format == numberedFormat {
			b = binary.AppendUvarint(b, uint64(r.numbers[i]))
		}
		b = appendBytes(appendBytes(b, []byte(w.Root)), w.Sealed)
	}
	return b
}

func decodeKeyring(b []byte) (*keyring, error) {
	const what = "the keys of a bucket"
	d := decoder{b: b}
	format := d.u8()
	if format != keyringFormat && format != numberedFormat {
		return nil, unknownFormat(what)
	}
	r := &keyring{erased: d.u32(), rewrapped: d.u32()}
	for len(d.b) > 0 {
		number := r.newest() + 1
		if format == numberedFormat {
			number = d.u32()
		}
		d.bad = d.bad || number <= r.newest()
		r.numbers = append(r.numbers, number)
		r.wrapped = append(r.wrapped, rootkey.Wrapped{Root: string(d.bytes()), Sealed: d.bytes()})
	}
	if d.bad || len(r.wrapped) == 0 {
		return nil, malformed(what)
	}
	r.open = make([]atomic.Pointer[xgcm.Key], len(r.wrapped))
	return r, nil
}

// versionOf is what a version of a bucket's key is bound to. It is not the bucket's id, which
// is not known before the bucket is made.
func versionOf(bucket string, version uint32) []byte {
	return fmt.Appendf(nil, "s3/%s/%d", bucket, version)
}

func newSecret() (s [xgcm.KeySize]byte) {
	rand.Read(s[:]) // never fails
	return s
}

// nextVersion returns the number of the next version of r, which is the keyring of b.
func (k *Keys) nextVersion(b *bucket.Bucket, r *keyring) uint32 {
	return kms.NextVersion(r.newest(), k.generation.Of(b.Gen))
}

// addVersion draws a key and makes it the newest of r.
func (k *Keys) addVersion(ctx context.Context, bucket string, r *keyring, version uint32) error {
	secret := newSecret()
	w, err := k.root.Wrap(ctx, secret[:], versionOf(bucket, version))
	r.numbers = append(r.numbers, version)
	r.wrapped = append(r.wrapped, w)
	return err
}

// First returns the [bucket.FieldKeys] of a bucket that is about to be made. A bucket without
// one gets it with its first object.
func (k *Keys) First(ctx context.Context, bucket string) ([]byte, error) {
	return k.firstKeyring(ctx, bucket, 1)
}

func (k *Keys) firstKeyring(ctx context.Context, bucket string, version uint32) ([]byte, error) {
	r := &keyring{rewrapped: version}
	if err := k.addVersion(ctx, bucket, r, version); err != nil {
		return nil, err
	}
	return r.encode(), nil
}

// newest returns the key that wraps for b, and its version.
func (k *Keys) newest(ctx context.Context, b *bucket.Bucket) (key *xgcm.Key, version uint32, err error) {
	if !b.Has(bucket.FieldKeys) {
		b, err = k.buckets.Update(ctx, b, func(now *bucket.Bucket, docs *bucket.Docs) (err error) {
			if !now.Has(bucket.FieldKeys) {
				docs[bucket.FieldKeys], err = k.firstKeyring(ctx, now.Name, k.nextVersion(now, &keyring{}))
			}
			return err
		})
		if err != nil {
			return nil, 0, err
		}
	}
	r, err := keyrings.Of(b)
	if err != nil {
		return nil, 0, err
	}
	key, err = k.unwrap(ctx, b.Name, r, r.newest())
	return key, r.newest(), err
}

// version returns a version of b's key.
func (k *Keys) version(ctx context.Context, b *bucket.Bucket, version uint32) (*xgcm.Key, error) {
	r, err := keyrings.Of(b)
	if err == nil && (r == nil || version > r.newest()) { // this node's copy may be behind
		if b, err = k.buckets.Read(ctx, b.Name); err == nil {
			r, err = keyrings.Of(b)
		}
	}
	switch {
	case err != nil:
		return nil, err
	case r != nil && version <= r.erased:
		return nil, ErrErased
	case r != nil && slices.Contains(r.numbers, version):
		return k.unwrap(ctx, b.Name, r, version)
	case k.generation.Of(b.Gen) > 0:
		return nil, ErrLost
	}
	return nil, store.Errorf(store.KindCorrupt, "open object", "the key of bucket %s has no version %d", b.Name, version)
}

// ErrErased says that an object was written before its bucket's keys were erased.
var ErrErased = s3err.Msg(s3err.AccessDenied, "The key of this object was erased. It can never be read again; delete it.")

// unwrapAll fails unless every version of r can be unwrapped.
func (k *Keys) unwrapAll(ctx context.Context, bucket string, r *keyring) error {
	for _, version := range r.numbers {
		if _, err := k.unwrap(ctx, bucket, r, version); err != nil {
			return err
		}
	}
	return nil
}

// unwrap returns a version that r has. Who find it wrapped at the same time all ask the root key.
func (k *Keys) unwrap(ctx context.Context, bucket string, r *keyring, version uint32) (*xgcm.Key, error) {
	i := slices.Index(r.numbers, version)
	if key := r.open[i].Load(); key != nil {
		return key, nil
	}
	secret, err := k.root.Unwrap(ctx, r.wrapped[i], versionOf(bucket, version))
	if err != nil {
		return nil, err
	}
	if len(secret) != xgcm.KeySize {
		return nil, malformed("the key of a bucket")
	}
	key := xgcm.New([xgcm.KeySize]byte(secret))
	r.open[i].Store(key)
	return key, nil
}
