package kms

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// versionsPerEra is how far apart the key versions of two generations begin.
const versionsPerEra = 1_000_000

// Generation returns the generation of the cluster's metadata. A nil Generation is always 0.
type Generation func() store.Era

// Of returns the generation in which a registry entry was read, given the entry's gen. A recovery
// moves that gen before the node's view has heard of it; a restore does not move it.
func (g Generation) Of(gen uint64) store.Era {
	if g == nil {
		return 0
	}
	return max(g(), store.EraOf(gen))
}

// NextVersion returns the number of the key version that follows last. It skips the numbers that
// an earlier generation may have issued and lost.
func NextVersion(last uint32, era store.Era) uint32 {
	return max(last, uint32(era)*versionsPerEra) + 1
}

// ErrLost is the cause of an error about a key or key version that the cluster does not have, and
// has no record of deleting.
var ErrLost = errors.New("lost in a recovery or restore of the cluster's metadata")

// number returns the number of the version at an index of e.Versions.
func (e *entry) number(i int) uint32 {
	if e.Numbers == nil {
		return uint32(i + 1)
	}
	return e.Numbers[i]
}

// index returns where e.Versions has a version, or -1.
func (e *entry) index(version uint32) int {
	switch {
	case e.Numbers != nil:
		return slices.Index(e.Numbers, version)
	case version > uint32(len(e.Versions)):
		return -1
	}
	return int(version) - 1
}

// numberNext numbers the version that is about to be added to e.Versions.
func (e *entry) numberNext(era store.Era) {
	var numbers []uint32
	var last uint32
	for i := range e.Versions {
		last = e.number(i)
		numbers = append(numbers, last)
	}
	e.Version = NextVersion(last, era)
	if int(e.Version) != len(e.Versions)+1 {
		e.Numbers = append(numbers, e.Version)
	}
}

// noVersion is the error for a message that names a version which a key does not have.
func (s *Service) noVersion(e *entry, version uint32) error {
	if s.Generation.Of(e.gen) == 0 {
		return notSealed(e.ID)
	}
	return &store.Error{
		Op: "decrypt", Kind: store.KindCorrupt, Reason: ReasonSealed, Resource: e.ID,
		Err:  fmt.Errorf("version %d of the key was %w, or the ciphertext was modified", version, ErrLost),
		Hint: "encrypt the data again from its source",
	}
}

// Check returns why the material that sealed a message cannot be had, or nil. It decrypts nothing
// and asks no policy. A key that was disabled or deleted on purpose passes. If the key or its version
// is missing, the error is [store.KindCorrupt].
func (s *Service) Check(ctx context.Context, sealed []byte) error {
	id, version, err := headOf(sealed)
	if err != nil {
		return err
	}
	e, err := s.lookup(ctx, id)
	if store.ReasonOf(err) == ReasonKey {
		_, err = s.names.Lookup(ctx, store.NameKey, id) // a deleted key keeps its entry
		if store.Is(err, store.KindNotFound) {
			return store.Errorf(store.KindCorrupt, "decrypt", "the KMS key %s was %w", id, ErrLost)
		}
		return err
	}
	if err == nil && e.index(version) < 0 {
		e, err = s.entry(ctx, s.names.ReadName, id) // the copy may be behind
	}
	if err != nil {
		return err
	}
	i := e.index(version)
	if i < 0 {
		return s.noVersion(e, version)
	}
	_, err = s.material(ctx, e, i)
	return err
}

// CheckKey returns why this node cannot unwrap the material of a key, or nil.
func (s *Service) CheckKey(ctx context.Context, id string) error {
	e, err := s.lookup(ctx, id)
	if err != nil {
		return err
	}
	_, err = s.material(ctx, e, 0)
	return err
}
