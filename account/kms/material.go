package kms

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// Rewrap seals the material of all keys anew, under the first root key. It goes on behind what
// fails.
func (s *Service) Rewrap(ctx context.Context) error {
	keys, err := s.Keys(ctx, "")
	errs := []error{err}
	for _, k := range keys {
		_, err := s.change(ctx, k.ID, func(e *entry) error { return s.reseal(ctx, e, 0) })
		if err != nil && store.ReasonOf(err) != ReasonKey {
			errs = append(errs, fmt.Errorf("key %s: %w", k.ID, err))
		}
	}
	return errors.Join(errs...)
}

// reseal seals a key's material, and so many new versions, under a new envelope key. Who has
// an old copy of the entry and the root key of that time thus learns nothing of later versions.
func (s *Service) reseal(ctx context.Context, e *entry, more int) error {
	secret := newSecret()
	envelope := xgcm.New(secret)
	versions := make([][]byte, len(e.Versions)+more)
	for i := range versions {
		material, err := newSecret(), error(nil)
		if i < len(e.Versions) {
			if material, err = s.material(ctx, e, i); err != nil {
				return err
			}
		}
		versions[i] = envelope.Seal(nil, material[:], versionOf(e.ID, e.number(i)))
	}
	w, err := s.root.Wrap(ctx, secret[:], envelopeOf(e))
	if err != nil {
		return err
	}
	e.RootKey, e.Envelope, e.Versions = w.Root, w.Sealed, versions
	e.open.Store(envelope)
	return nil
}

// material returns what the version at an index of e.Versions seals with.
func (s *Service) material(ctx context.Context, e *entry, i int) (material [xgcm.KeySize]byte, err error) {
	envelope, err := s.envelope(ctx, e)
	if err != nil {
		return material, err
	}
	b, ok := envelope.Open(e.Versions[i], versionOf(e.ID, e.number(i)))
	if !ok || len(b) != xgcm.KeySize {
		return material, &store.Error{
			Op: "open key", Kind: store.KindCorrupt, Resource: e.ID,
			Hint: "it was encrypted with a different cluster key; configure the same cluster key on every node",
		}
	}
	return [xgcm.KeySize]byte(b), nil
}

// envelope returns what a key's material is sealed under. Who find it wrapped at the same time
// all ask the root key.
func (s *Service) envelope(ctx context.Context, e *entry) (*xgcm.Key, error) {
	if e.Envelope == nil {
		return s.cluster, nil
	}
	if key := e.open.Load(); key != nil {
		return key, nil
	}
	secret, err := s.root.Unwrap(ctx, rootkey.Wrapped{Root: e.RootKey, Sealed: e.Envelope}, envelopeOf(e))
	if err != nil {
		return nil, err
	}
	if len(secret) != xgcm.KeySize {
		return nil, store.Errorf(store.KindCorrupt, "open key", "the envelope key of %s has %d bytes", e.ID, len(secret))
	}
	key := xgcm.New([xgcm.KeySize]byte(secret))
	e.open.Store(key)
	return key, nil
}

// envelopeOf is what an envelope key is bound to: an entry that is given another id or owner
// opens nothing.
func envelopeOf(e *entry) []byte { return []byte("kms/" + e.ID + "/" + e.Owner) }

// versionOf is what a version's material is bound to.
func versionOf(id string, version uint32) []byte { return fmt.Appendf(nil, "%s/%d", id, version) }

func newSecret() (m [xgcm.KeySize]byte) {
	rand.Read(m[:]) // never fails
	return m
}
