package manage

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

func bucketKeyOf(b *bucket.Bucket, err error) (client.BucketKey, error) {
	if err != nil {
		return client.BucketKey{}, err
	}
	s, err := sse.StatusOf(b)
	return client.BucketKey{Bucket: b.Name, Version: s.Version, Erased: s.Erased, Rewrapping: s.Rewrapping, RootKeys: append([]string{}, s.Roots...)}, err
}

// ListKeys returns the keys of the buckets.
func (h *Buckets) ListKeys(c *caller.Caller) ([]client.BucketKey, error) {
	if err := authz.AuthorizeBucketList(c, c.Scope()); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return h.eachBucketKey(c, func(b *bucket.Bucket) (*bucket.Bucket, error) { return b, nil })
}

// Rewrap is rewrapBucketKeys. Its errors may name any account's buckets and keys, so a caller who
// may not read them all learns only their kind.
func (h *Buckets) Rewrap(c *caller.Caller) ([]client.BucketKey, error) {
	if err := c.RequireEveryAccount(); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	keys, err := h.rewrapBucketKeys(c)
	if err == nil || ReadsEveryName(c) == nil {
		return keys, err
	}
	return nil, &store.Error{
		Op: "rewrap keys", Kind: store.KindOf(err), Err: errors.New("the rewrap is not complete"),
		Hint: "keep the old root keys; to see the cause, repeat this command on a node or with the policy CairnAdministratorAccess",
	}
}

// rewrapBucketKeys brings all that root keys wrap under the first: the keys of KMS too.
// Its success lets the operator destroy the other root keys. If there may be any, it therefore
// fails while a recovery could undo it.
func (h *Buckets) rewrapBucketKeys(c *caller.Caller) ([]client.BucketKey, error) {
	const keep = "keep the old root keys until this command succeeds: %w"
	ctx := kms.AsCluster(c.Context())
	replaces := mayReplaceRootKey(h.RootKeys)
	if replaces {
		// Checking first keeps the lists of keys from showing a rewrap that is known to be unsafe.
		if err := h.BucketKeys.WaitReplicated(ctx); err != nil {
			return nil, fmt.Errorf(keep, err)
		}
	}
	all, err := h.eachBucketKey(c, func(b *bucket.Bucket) (*bucket.Bucket, error) { return h.BucketKeys.Reroot(ctx, b) })
	if err := errors.Join(err, h.Keys.Rewrap(ctx)); err != nil {
		return all, err
	}
	err = h.BucketKeys.WaitReplicated(ctx)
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

const actionEncrypt = "s3:PutEncryptionConfiguration"

// RotateKey gives a bucket a new key.
func (h *Buckets) RotateKey(c *caller.Caller, name string) (client.BucketKey, error) {
	b, err := h.open(c, name, actionEncrypt)
	if err != nil {
		return client.BucketKey{}, err
	}
	return bucketKeyOf(h.BucketKeys.Rotate(c.Context(), b))
}

// EraseKey amounts to the deletion of every object and version. It also replaces the copies of the
// key that a recovery could bring back.
func (h *Buckets) EraseKey(c *caller.Caller, name string) (client.BucketKey, error) {
	b, err := findBucket(c, h.Nodes, name, actionEncrypt)
	if err == nil {
		err = authz.AuthorizeVersions(c, b, authz.DeleteObject, "")
	}
	if err == nil {
		err = c.Proceed()
	}
	if err != nil {
		return client.BucketKey{}, err
	}
	ctx := c.Context()
	key, err := bucketKeyOf(h.BucketKeys.Erase(ctx, b))
	if err != nil {
		return key, err
	}
	if err := h.BucketKeys.WaitReplicated(ctx); err != nil {
		key.Warning = fmt.Sprintf("a recovery could bring the erased key back until `cairn bucket key rewrap` succeeds without a warning; "+
			"do not erase again, which would destroy newer objects: %v", err)
	}
	return key, nil
}

// eachBucketKey returns the keys of all buckets as f leaves them. It goes on behind what fails.
func (h *Buckets) eachBucketKey(c *caller.Caller, f func(*bucket.Bucket) (*bucket.Bucket, error)) ([]client.BucketKey, error) {
	viewer := c.Viewer()
	all, errs := []client.BucketKey{}, []error(nil)
	err := h.BucketKeys.Buckets().Each(c.Context(), c.Scope(), func(b *bucket.Bucket) error {
		if b.Has(bucket.FieldDirectory) {
			return nil
		}
		switch k, err := bucketKeyOf(f(b)); {
		case err == nil && authz.AuthorizeBucketList(viewer, b.Owner) != nil:
		case err == nil && authz.AuthorizeBucket(viewer, b, "s3:GetEncryptionConfiguration") != nil:
			all = append(all, client.BucketKey{Bucket: k.Bucket, RootKeys: k.RootKeys, Hidden: true})
		case err == nil:
			all = append(all, k)
		case !store.Is(err, store.KindNotFound):
			errs = append(errs, fmt.Errorf("bucket %s: %w", b.Name, err))
		}
		return c.Context().Err()
	})
	return all, errors.Join(append(errs, err)...)
}
