package iamapi

import (
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/store"
)

// onlyReads reports whether the operation of a name changes nothing. An unknown verb counts as a change.
func onlyReads(name string) bool {
	return strings.HasPrefix(name, "Get") || strings.HasPrefix(name, "List") || strings.HasPrefix(name, "Simulate")
}

// confirmCaller checks the caller of a change again: the request was authenticated by a copy that may
// lack a revocation.
func (a *API) confirmCaller(r *access.Request) error {
	who, err := a.iam.Current(r.Context(), r.Who, r.Origin.Time)
	if store.Is(err, store.KindNotFound) || store.Is(err, store.KindDenied) {
		return accessDenied("The credentials of this request are no longer valid.")
	}
	if err != nil {
		return err
	}
	r.Who = who
	return nil
}
