package admin

import (
	"context"
	"net/http"

	"github.com/cairn-storage/cairn/account/kms"
)

// Console is a web console that shares the API's address.
type Console interface {
	http.Handler
	// Serves reports whether the console has a route for the request's path.
	Serves(*http.Request) bool
	// UseAdminAPI gives it the API, before the first request. Calls must be signed, also in a dev
	// cluster. The console checks that its own client uses TLS.
	UseAdminAPI(http.Handler)
}

// fromConsoleKey marks the context of the console's calls. No request from a connection has it.
type fromConsoleKey struct{}

func fromConsole(r *http.Request) bool { return r.Context().Value(fromConsoleKey{}) != nil }

// withConsole gives the console its routes, and api all others.
func withConsole(console Console, api http.Handler) http.Handler {
	if console == nil {
		return api
	}
	console.UseAdminAPI(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		api.ServeHTTP(w, r.WithContext(kms.AsCluster(context.WithValue(r.Context(), fromConsoleKey{}, true))))
	}))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if console.Serves(r) {
			console.ServeHTTP(w, r)
		} else {
			api.ServeHTTP(w, r)
		}
	})
}
