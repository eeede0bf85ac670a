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
