package root

import (
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// EachName calls f for each entry of a kind in this copy of the registry, in no order. f must not
// change the attributes.
func (v *View) EachName(kind store.NameKind, f func(store.Name)) {
	v.mu.RLock()
	rows := slices.Collect(maps.Values(v.names[kind]))
	v.mu.RUnlock()
	for _, row := range rows {
		f(NameOf(row))
	}
}

// AccessChanges returns a number that grows with each change of an entry that can take access away.
func (v *View) AccessChanges() uint64 {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.accessChanges
}

// mayRevoke reports whether the change of an entry can take access away.
func mayRevoke(kind store.NameKind, created bool) bool {
	switch kind {
	case store.NameAccount, store.NameAccessKey, store.NameDevice, store.NameProvider,
		store.NameUser, store.NameGroup, store.NameRole, store.NamePolicy,
		store.NameJoinToken, store.NameMetricsToken, store.NameSignOuts, store.NameKey:
		return true
	case store.NameBucket, store.NameFilesystem:
		return !created
	}
	return false
}
