package sse

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// maxVersions is how many versions of its key a bucket may have.
const maxVersions = 250

// Status is what can be told of a bucket's key.
type Status struct {
	Version uint32   // that wraps now; 0: the bucket has no key yet
	Erased  uint32   // versions up to this one are gone
	Roots   []string // the names of the root keys that its versions are wrapped under
	// Rewrapping tells that it was rotated and its objects are still to be brought under Version.
	Rewrapping bool
}

// StatusOf returns the status of a bucket's key.
func StatusOf(b *bucket.Bucket) (Status, error) {
	r, err := keyrings.Of(b)
	if r == nil {
		return Status{}, err
	}
	s := Status{Version: r.newest(), Erased: r.erased, Rewrapping: r.rewrapped < r.newest()}
	for _, w := range r.wrapped {
		s.Roots = append(s.Roots, w.Root)
	}
	slices.Sort(s.Roots)
	s.Roots = slices.Compact(s.Roots)
	return s, nil
}

// Buckets returns the registry in which k finds buckets.
func (k *Keys) Buckets() *bucket.Registry { return k.buckets }

// Rotate gives a bucket's key a new version, which wraps from now on.
func (k *Keys) Rotate(ctx context.Context, b *bucket.Bucket) (*bucket.Bucket, error) {
	return k.change(ctx, b, func(now *bucket.Bucket, r *keyring) error {
		if len(r.wrapped) == maxVersions {
			return store.Errorf(store.KindTooLarge, "rotate key", "the key of %s already has %d versions; copy the objects to a new bucket", b.Name, maxVersions)
		}
		if err := k.checkRootKeys(ctx, b.Name, r); err != nil {
			return err
		}
		return k.addVersion(ctx, b.Name, r, k.nextVersion(now, r))
	})
}

// Rewrapped records that the objects of a bucket were brought under a version of its key.
func (k *Keys) Rewrapped(ctx context.Context, b *bucket.Bucket, version uint32) error {
	_, err := k.change(ctx, b, func(_ *bucket.Bucket, r *keyring) error {
		r.rewrapped = max(r.rewrapped, version)
		return nil
	})
	return err
}

// Erase destroys all versions of a bucket's key, and so every encrypted object and upload in
// it. Later ones get a new version. A bucket with Object Lock is [store.KindDenied].
func (k *Keys) Erase(ctx context.Context, b *bucket.Bucket) (*bucket.Bucket, error) {
	return k.change(ctx, b, func(now *bucket.Bucket, r *keyring) error {
		if now.Has(bucket.FieldLock) {
			return &store.Error{
				Op: "erase bucket", Kind: store.KindDenied, Resource: b.Name,
				Hint: "it has Object Lock; delete its versions as their locks allow, and then the bucket",
			}
		}
		if err := k.checkRootKeys(ctx, b.Name, r); err != nil {
			return err
		}
		next := k.nextVersion(now, r)
		*r = keyring{erased: next - 1, rewrapped: next}
		return k.addVersion(ctx, b.Name, r, next)
	})
}

// checkRootKeys must pass before r gets a version. A node that cannot unwrap the present versions
// may have the wrong root key, and the bucket would then need that one too.
func (k *Keys) checkRootKeys(ctx context.Context, bucket string, r *keyring) error {
	if err := k.unwrapAll(ctx, bucket, r); err != nil {
		return fmt.Errorf("the key of bucket %s was not changed, because it cannot be unwrapped: %w", bucket, err)
	}
	return nil
}

// Reroot wraps all versions of a bucket's key anew under the first root key. A bucket without
// a key stays as it is.
func (k *Keys) Reroot(ctx context.Context, b *bucket.Bucket) (*bucket.Bucket, error) {
	if !b.Has(bucket.FieldKeys) {
		return b, nil
	}
	return k.change(ctx, b, func(_ *bucket.Bucket, r *keyring) error {
		for i, w := range r.wrapped {
			bound := versionOf(b.Name, r.numbers[i])
			secret, err := k.root.Unwrap(ctx, w, bound)
			if err != nil {
				return err
			}
			if r.wrapped[i], err = k.root.Wrap(ctx, secret, bound); err != nil {
				return err
			}
		}
		return nil
	})
}

// change has f change a copy of the bucket's keyring, which is empty if it has none.
func (k *Keys) change(ctx context.Context, b *bucket.Bucket, f func(now *bucket.Bucket, r *keyring) error) (*bucket.Bucket, error) {
	if b.Has(bucket.FieldDirectory) {
		return nil, &store.Error{
			Op: "change key", Kind: store.KindInvalid, Resource: b.Name,
			Hint: "it is a directory of a filesystem, which has its own key; see: cairn key list",
		}
	}
	return k.buckets.Update(ctx, b, func(now *bucket.Bucket, docs *bucket.Docs) (err error) {
		r := &keyring{rewrapped: 1}
		if now.Has(bucket.FieldKeys) {
			if r, err = decodeKeyring(docs[bucket.FieldKeys]); err != nil {
				return err
			}
		}
		err = f(now, r)
		docs[bucket.FieldKeys] = r.encode()
		return err
	})
}
