package sse

import (
	"context"
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha256"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// Keys makes, opens and wraps the keys of buckets and objects.
type Keys struct {
	buckets *bucket.Registry
	root    rootkey.Ring
	kms     *kms.Service

	// Set by Follow.
	generation kms.Generation
	replicated func(context.Context) error

	replicatedToRunning func(context.Context) error // set by FollowRunning

	movable sync.Map // has each moveTarget that awaitMovable has passed
}

// New returns the keys of the buckets among names. Behind the given root keys, which every
// node must have, comes that of the cluster's key.
func New(names store.Names, clusterKey [32]byte, root ...rootkey.Key) *Keys {
	ring := append(slices.Clone(root), rootkey.OfCluster(clusterKey))
	return &Keys{buckets: bucket.NewRegistry(names), root: ring, kms: kms.New(names, clusterKey, root...)}
}

// OfBackup makes the keys those of a backup; see [kms.Service.Live].
func (k *Keys) OfBackup(live *kms.Service) *Keys {
	k.kms.Live = live
	return k
}

// Object is the open key of one version of an object. The zero value is that of a plain one.
type Object struct {
	Info
	Key      *frame.Key
	Envelope []byte
	secret   [xgcm.KeySize]byte
}

// Tag returns what stands for the MD5 of a body in its ETag. With SSE-KMS and SSE-C it must
// tell nothing of the contents, and is a MAC of it.
func (o *Object) Tag(sum [md5.Size]byte) [md5.Size]byte {
	if o.Mode == None || o.Mode == S3 {
		return sum
	}
	mac := hmac.New(sha256.New, append([]byte("cairn etag v1"), o.secret[:]...))
	mac.Write(sum[:])
	return [md5.Size]byte(mac.Sum(nil))
}

// Generate draws the key of a new version of the object name. c has a mode.
func (k *Keys) Generate(ctx context.Context, b *bucket.Bucket, name string, c Choice) (Object, error) {
	return k.wrap(ctx, b, name, c, newSecret())
}

// Change wraps the key of an object for another choice. Its data stays as it is. It fails with
// [store.KindUnavailable] while a recovery could keep the change and lose a new key.
func (k *Keys) Change(ctx context.Context, b *bucket.Bucket, name string, o *Object, c Choice) (Object, error) {
	moved, err := k.wrap(ctx, b, name, c, o.secret)
	if err != nil {
		return Object{}, err
	}
	return moved, k.awaitMovable(ctx, b, o.Envelope, moved.Envelope)
}

func (k *Keys) wrap(ctx context.Context, b *bucket.Bucket, name string, c Choice, secret [xgcm.KeySize]byte) (o Object, err error) {
	o = Object{Info: c.Info, Key: frame.NewKey(secret), secret: secret}
	inner := secret[:]
	switch c.Mode {
	case KMS:
		if o.KeyID, err = k.Resolve(ctx, b, c.KeyID); err == nil {
			inner, err = k.encrypt(ctx, b, name, &o.Info, inner)
		}
		if err != nil {
			return Object{}, err
		}
	case Customer:
		inner = c.Customer.key.Seal(nil, inner, nil)
	}
	o.Envelope, err = k.enclose(ctx, b, name, o.Info, inner)
	return o, err
}

// ErrWrongKey says that an object was not written with the key that the client has sent.
var ErrWrongKey = s3err.Msg(s3err.AccessDenied, "Requests specifying Server Side Encryption with Customer provided keys must provide the correct secret key.")

// Open returns the key in the envelope of the object name. The client's key must be given if
// and only if the object was written with one. Errors: [ErrWrongKey], [ErrErased], [ErrLost], those of a
// KMS key, and [store.KindCorrupt] for an envelope that is not this object's.
func (k *Keys) Open(ctx context.Context, b *bucket.Bucket, name string, wrapped []byte, customer *CustomerKey) (Object, error) {
	info, err := Describe(wrapped)
	if err == nil {
		err = info.Takes(customer)
	}
	if err != nil || info.Mode == None {
		return Object{}, err
	}
	_, secret, err := k.disclose(ctx, b, name, wrapped)
	switch ok := true; {
	case err != nil:
	case info.Mode == KMS:
		secret, err = k.decrypt(ctx, b, name, &info, secret)
	case info.Mode == Customer:
		if secret, ok = customer.key.Open(secret, nil); !ok {
			err = ErrWrongKey
		}
	}
	if err != nil {
		return Object{}, err
	}
	o := Object{Info: info, Envelope: wrapped, secret: [xgcm.KeySize]byte(secret)}
	o.Key = frame.NewKey(o.secret)
	return o, nil
}

// Rewrap returns the envelope of the object from for the name to, which may be the same, under
// the newest version of the bucket's key. It needs no client's key, and a KMS key only for
// another name. An empty envelope stays empty.
func (k *Keys) Rewrap(ctx context.Context, b *bucket.Bucket, from, to string, wrapped []byte) ([]byte, error) {
	if len(wrapped) == 0 {
		return nil, nil
	}
	info, inner, err := k.disclose(ctx, b, from, wrapped)
	if err == nil && info.Mode == KMS && !info.BucketKey && from != to {
		if inner, err = k.decrypt(ctx, b, from, &info, inner); err == nil {
			inner, err = k.encrypt(ctx, b, to, &info, inner)
		}
	}
	if err != nil {
		return nil, err
	}
	return k.enclose(ctx, b, to, info, inner)
}

// Behind reports whether an envelope is under a version of the bucket's key that is neither the
// newest nor erased.
func (s Status) Behind(wrapped []byte) bool {
	e, err := decodeEnvelope(wrapped)
	return err == nil && e.version > s.Erased && e.version < s.Version
}

// enclose puts an inner key into an envelope.
func (k *Keys) enclose(ctx context.Context, b *bucket.Bucket, name string, info Info, inner []byte) ([]byte, error) {
	key, version, err := k.newest(ctx, b)
	if err != nil {
		return nil, err
	}
	e := envelope{Info: info, version: version}
	return key.Seal(e.head(), inner, e.bound(b, name)), nil
}

// disclose undoes enclose.
func (k *Keys) disclose(ctx context.Context, b *bucket.Bucket, name string, wrapped []byte) (info Info, inner []byte, err error) {
	e, err := decodeEnvelope(wrapped)
	if err != nil {
		return info, nil, err
	}
	key, err := k.version(ctx, b, e.version)
	if err != nil {
		return info, nil, err
	}
	inner, ok := key.Open(e.sealed, e.bound(b, name))
	if !ok {
		return info, nil, store.Errorf(store.KindCorrupt, "open object", "the key of %q was modified, or belongs to another object", name)
	}
	return e.Info, inner, nil
}
