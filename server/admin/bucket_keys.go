package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/client"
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

func (s *Server) bucketKeys(r *http.Request) (any, error) {
	return s.eachBucketKey(r, func(b *bucket.Bucket) (*bucket.Bucket, error) { return b, nil })
}

// rewrapBucketKeys brings all that root keys wrap under the first: the keys of KMS too.
// Its success lets the operator destroy the other root keys, so no recovery may undo it.
func (s *Server) rewrapBucketKeys(r *http.Request) (any, error) {
	// Waiting first keeps the lists of keys from showing a rewrap that is known to be unsafe.
	if err := s.waitRewrapSafe(r.Context()); err != nil {
		return nil, err
	}
	all, err := s.eachBucketKey(r, func(b *bucket.Bucket) (*bucket.Bucket, error) { return s.cfg.BucketKeys.Reroot(r.Context(), b) })
	if err := errors.Join(err, s.cfg.Keys.Rewrap(r.Context())); err != nil {
		return all, err
	}
	if err := s.waitRewrapSafe(r.Context()); err != nil {
		return all, err
	}
	if n, err := s.first(); err == nil && n.Root().View().MayMissKeys() {
		return all, &store.Error{
			Op: "rewrap keys", Kind: store.KindConflict,
			Err:  errors.New("the keys are rewrapped, but until the upgrade is finalized a recovery can undo that"),
			Hint: "keep the old root keys until you have finalized the upgrade and repeated this command",
		}
	}
	return all, nil
}

// eraseBucketKey also replaces the copies of the key that a recovery could bring back.
func (s *Server) eraseBucketKey(ctx context.Context, b *bucket.Bucket) (*bucket.Bucket, error) {
	erased, err := s.cfg.BucketKeys.Erase(ctx, b)
	if err != nil {
		return nil, err
	}
	if err := s.cfg.BucketKeys.WaitReplicated(ctx); err != nil {
		// Not KindUnavailable: a client that tried again would also erase what was written since.
		return nil, store.Errorf(store.KindConflict, "erase bucket key",
			"the key is erased, but a recovery could bring it back until `cairn bucket key rewrap` succeeds: %s", err.Error())
	}
	return erased, nil
}

func (s *Server) waitRewrapSafe(ctx context.Context) error {
	if err := s.cfg.BucketKeys.WaitReplicated(ctx); err != nil {
		return fmt.Errorf("keep the old root keys until this command succeeds: %w", err)
	}
	return nil
}

// eachBucketKey returns the keys of all buckets as f leaves them. It goes on behind what fails.
func (s *Server) eachBucketKey(r *http.Request, f func(*bucket.Bucket) (*bucket.Bucket, error)) ([]client.BucketKey, error) {
	c := recordingOf(r).check
	all, errs := []client.BucketKey{}, []error(nil)
	err := s.cfg.BucketKeys.Buckets().Each(r.Context(), scopeOf(r), func(b *bucket.Bucket) error {
		if b.Has(bucket.FieldDirectory) {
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
func (s *Server) bucketKeyAction(r *http.Request) (any, error) {
	keys := s.cfg.BucketKeys
	b, err := keys.Buckets().Read(r.Context(), r.PathValue("bucket"))
	if err != nil {
		return nil, err
	}
	switch action := r.PathValue("action"); action {
	case "rotate":
		return bucketKeyOf(keys.Rotate(r.Context(), b))
	case "erase":
		return bucketKeyOf(s.eraseBucketKey(r.Context(), b))
	default:
		return nil, store.Errorf(store.KindInvalid, "change key", "unknown action %.40q; use rotate or erase", action)
	}
}
