package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// bucketKeyHandler serves the encryption keys of buckets.
type bucketKeyHandler struct {
	nodes      localNodes
	keys       *kms.Service
	bucketKeys *sse.Keys
	rootKeys   []rootkey.Key
}

func bucketKeyOf(b *bucket.Bucket, err error) (client.BucketKey, error) {
	if err != nil {
		return client.BucketKey{}, err
	}
	s, err := sse.StatusOf(b)
	return client.BucketKey{Bucket: b.Name, Version: s.Version, Erased: s.Erased, Rewrapping: s.Rewrapping, RootKeys: append([]string{}, s.Roots...)}, err
}

func (h bucketKeyHandler) listBucketKeys(r *http.Request) (any, error) {
	return h.eachBucketKey(r, func(b *bucket.Bucket) (*bucket.Bucket, error) { return b, nil })
}

// rewrapBucketKeys brings all that root keys wrap under the first: the keys of KMS too.
// Its success lets the operator destroy the other root keys. If there may be any, it therefore
// fails while a recovery could undo it.
func (h bucketKeyHandler) rewrapBucketKeys(r *http.Request) (any, error) {
	const keep = "keep the old root keys until this command succeeds: %w"
	ctx := r.Context()
	replaces := mayReplaceRootKey(h.rootKeys)
	if replaces {
		// Checking first keeps the lists of keys from showing a rewrap that is known to be unsafe.
		if err := h.bucketKeys.WaitReplicated(ctx); err != nil {
			return nil, fmt.Errorf(keep, err)
		}
	}
	all, err := h.eachBucketKey(r, func(b *bucket.Bucket) (*bucket.Bucket, error) { return h.bucketKeys.Reroot(ctx, b) })
	if err := errors.Join(err, h.keys.Rewrap(ctx)); err != nil {
		return all, err
	}
	err = h.bucketKeys.WaitReplicated(ctx)
	if err == nil {
		return all, nil
	}
	if replaces {
		return all, fmt.Errorf(keep, err)
	}
	for i := range all {
		all[i].Warning = fmt.Sprintf("a recovery could undo the rewrap; keep any earlier root key, and repeat the command later: %v", err)
	}
	return all, nil
}

// mayReplaceRootKey reports whether a rewrap may free a root key that can be destroyed: a second
// configured key, or an older version of one in a service. The derived key cannot be destroyed.
func mayReplaceRootKey(configured []rootkey.Key) bool {
	return len(configured) > 1 || slices.ContainsFunc(configured, rootkey.InService)
}

// eraseBucketKey also replaces the copies of the key that a recovery could bring back.
func (h bucketKeyHandler) eraseBucketKey(ctx context.Context, b *bucket.Bucket) (client.BucketKey, error) {
	key, err := bucketKeyOf(h.bucketKeys.Erase(ctx, b))
	if err != nil {
		return key, err
	}
	if err := h.bucketKeys.WaitReplicated(ctx); err != nil {
		key.Warning = fmt.Sprintf("a recovery could bring the erased key back until `cairn bucket key rewrap` succeeds without a warning; "+
			"do not erase again, which would destroy newer objects: %v", err)
	}
	return key, nil
}

// eachBucketKey returns the keys of all buckets as f leaves them. It goes on behind what fails.
func (h bucketKeyHandler) eachBucketKey(r *http.Request, f func(*bucket.Bucket) (*bucket.Bucket, error)) ([]client.BucketKey, error) {
	c := recordingOf(r).check
	all, errs := []client.BucketKey{}, []error(nil)
	err := h.bucketKeys.Buckets().Each(r.Context(), scopeOf(r), func(b *bucket.Bucket) error {
		if b.Has(bucket.FieldDirectory) || !inScope(r, b.Owner) {
			return nil
		}
		switch k, err := bucketKeyOf(f(b)); {
		case err == nil && c.blind && c.foreign(b.Owner):
		case err == nil && !c.mayOnBucket(b, "s3:GetEncryptionConfiguration"):
			all = append(all, client.BucketKey{Bucket: k.Bucket, RootKeys: k.RootKeys, Hidden: true})
		case err == nil:
			all = append(all, k)
		case !store.Is(err, store.KindNotFound):
			errs = append(errs, fmt.Errorf("bucket %s: %w", b.Name, err))
		}
		return r.Context().Err()
	})
	return all, errors.Join(append(errs, err)...)
}

// bucketKeyAction changes the key of the bucket that the path names.
func (h bucketKeyHandler) bucketKeyAction(r *http.Request) (any, error) {
	keys := h.bucketKeys
	b, err := keys.Buckets().Read(r.Context(), r.PathValue("bucket"))
	if err != nil {
		return nil, err
	}
	switch action := r.PathValue("action"); action {
	case "rotate":
		return bucketKeyOf(keys.Rotate(r.Context(), b))
	case "erase":
		return h.eraseBucketKey(r.Context(), b)
	default:
		return nil, store.Errorf(store.KindInvalid, "change key", "unknown action %.40q; use rotate or erase", action)
	}
}
