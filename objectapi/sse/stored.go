package sse

import (
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// StoredKeys returns what root keys wrap in a registry entry of kind [store.NameBucket]: the
// versions of the bucket's key.
func StoredKeys(n store.Name) (keys []rootkey.Stored, err error) {
	b, err := bucket.Open(n)
	if err != nil {
		return nil, err
	}
	r, err := keyrings.Of(b)
	if r == nil {
		return nil, err
	}
	for i, w := range r.wrapped {
		keys = append(keys, rootkey.Stored{Wrapped: w, Bound: versionOf(b.Name, r.numbers[i])})
	}
	return keys, nil
}
