package root

import "github.com/cairn-storage/cairn/store"

// Change is a change of a [View]: of everything, of a namespace's ranges, or of an entry of the registry.
type Change struct {
	All    bool
	Ranges store.NS // were split, merged, moved or deleted
	Kind   store.NameKind
	Name   string
}

// Observe sets the view's one observer. It is called under the view's lock, and must not block.
func (v *View) Observe(f func(Change)) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.observer = f
}

func (v *View) notifyLocked(c Change) {
	if v.observer != nil {
		v.observer(c)
	}
}
