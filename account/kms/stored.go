package kms

import (
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/store"
)

// StoredKeys returns what a root key wraps in a registry entry of kind [store.NameKey].
func StoredKeys(n store.Name) ([]rootkey.Stored, error) {
	e, err := decodeEntry(n)
	if err != nil || e.State == Deleted || e.Envelope == nil {
		return nil, err
	}
	return []rootkey.Stored{{Wrapped: rootkey.Wrapped{Root: e.RootKey, Sealed: e.Envelope}, Bound: envelopeOf(e)}}, nil
}
