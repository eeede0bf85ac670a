package catalog

import "github.com/cairn-storage/cairn/store"

// This file finds the legacy policies that builds before the first release stored, and that all
// releases up to 0.3.0 kept.

// WithLegacyPolicy returns the filesystem of a registry entry if it has a legacy policy, and otherwise nil.
func WithLegacyPolicy(n store.Name) *Filesystem {
	f := filesystemOf(n)
	s, err := f.Settings()
	if err != nil || s.FormerPolicy == "" || f.Deleting {
		return nil
	}
	return f
}
