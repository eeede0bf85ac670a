package sse

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// ErrLost says that an object's key is wrapped by a key version that the cluster no longer has.
var ErrLost = s3err.Msg(s3err.AccessDenied,
	"The key of this object was lost in a recovery or restore of the cluster's metadata. It cannot be read; upload it again or delete it.")

// Follow connects k to a registry that can lose entries, and must be called before k is used.
// replicated returns once no recovery can lose what the registry had committed before the call.
func (k *Keys) Follow(generation kms.Generation, replicated func(context.Context) error) {
	k.generation = generation
	k.kms.Generation = generation
	k.replicated = replicated
}

// FollowRunning sets what [Keys.Change] waits for: as in [Keys.Follow], but without the nodes that
// are down, because a client is waiting.
func (k *Keys) FollowRunning(replicated func(context.Context) error) {
	k.replicatedToRunning = replicated
}

// WaitReplicated returns once the key versions that exist now would survive a recovery. Until then,
// an object that a recovery would keep must not be moved to one of them.
func (k *Keys) WaitReplicated(ctx context.Context) error {
	if k.replicated == nil {
		return nil
	}
	return k.replicated(ctx)
}

// newKeyAge is how long a node that is behind keeps objects from moving to a version of a KMS key.
const newKeyAge = 24 * time.Hour

// moveTarget names the key versions that an object needs after a move, and did not need before.
type moveTarget struct {
	key           string
	keyVersion    uint32
	bucket        uint64
	bucketVersion uint32
}

// awaitMovable has the keys of an object's next envelope replicated. New keys need every running node.
func (k *Keys) awaitMovable(ctx context.Context, b *bucket.Bucket, before, after []byte) error {
	if k.replicatedToRunning == nil {
		return nil
	}
	from, err := decodeEnvelope(before)
	if err != nil {
		return err
	}
	to, err := decodeEnvelope(after)
	if err != nil {
		return err
	}
	var target moveTarget
	isNew := to.version != from.version
	if isNew {
		target.bucket, target.bucketVersion = b.ID, to.version
	}
	if to.Mode == KMS {
		key, err := k.kms.Get(ctx, to.KeyID)
		if err != nil {
			return ofKMS(err)
		}
		target.key, target.keyVersion = key.ID, key.Version
		made := key.Created
		for _, r := range key.Rotations {
			made = max(made, r.At)
		}
		isNew = isNew || clustertime.Since(made.Std()) < newKeyAge
	}
	if _, passed := k.movable.Load(target); passed {
		return nil
	}
	if err := k.replicatedToRunning(ctx); err != nil && (isNew || ctx.Err() != nil) {
		return err
	}
	k.movable.Store(target, true)
	return nil
}

// CheckBucket returns why this node cannot unwrap all versions of a bucket's key, or nil.
func (k *Keys) CheckBucket(ctx context.Context, b *bucket.Bucket) error {
	r, err := keyrings.Of(b)
	if r == nil {
		return err
	}
	return k.unwrapAll(ctx, b.Name, r)
}

// Check returns why the envelope of the object name cannot be opened, or nil. It needs no client's
// key and asks no policy. Keys that were erased or deleted on purpose pass. If the object can never
// be read, the error is [store.KindCorrupt].
func (k *Keys) Check(ctx context.Context, b *bucket.Bucket, name string, wrapped []byte) error {
	if len(wrapped) == 0 {
		return nil
	}
	info, inner, err := k.disclose(ctx, b, name, wrapped)
	switch {
	case err == error(ErrErased): // errors.Is would match every AccessDenied
		return nil
	case err == error(ErrLost):
		return store.Errorf(store.KindCorrupt, "decrypt", "its version of the bucket key was %w", kms.ErrLost)
	case err == nil && info.Mode == KMS:
		return k.kms.Check(ctx, inner)
	}
	return err
}
