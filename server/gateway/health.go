package gateway

import (
	"context"
	"fmt"
	"net/http"
	"strings"
)

// Health answers the unsigned checks on the S3 port. A nil error means that the check passes.
// Anybody can read the error's text.
type Health interface {
	// Ready tells whether a load balancer should send this node requests. A node that is being
	// drained can still serve them, and passes with evenDrained.
	Ready(evenDrained bool) error
	// Cluster tells whether all metadata can be read or, with write, also changed.
	Cluster(ctx context.Context, write bool) error
}

// healthPrefixes precede the name of a check. No bucket can be named "_cairn". The other prefix is
// MinIO's, which compose files, charts and `mc ready` use.
var healthPrefixes = []string{"/_cairn/health/", "/minio/health/"}

// serveHealth answers r and returns true if it is a health check. A signed request, or one whose
// host names a bucket, is about an object.
func (t *router) serveHealth(w http.ResponseWriter, r *http.Request) bool {
	var check string
	for _, prefix := range healthPrefixes {
		if name, ok := strings.CutPrefix(r.URL.Path, prefix); ok {
			check = name
		}
	}
	if check == "" || t.health == nil || r.Method != http.MethodGet && r.Method != http.MethodHead ||
		r.Header.Get("Authorization") != "" || strings.Contains(r.URL.RawQuery, "Signature=") || t.namesBucket(r.Host) {
		return false
	}
	var err error
	switch check {
	case "live":
	case "ready":
		err = t.health.Ready(r.URL.Query().Get("drained") == "ok")
	case "cluster", "cluster/read":
		if r.URL.Query().Get("maintenance") == "true" {
			http.Error(w, "this check cannot tell whether the node may stop; use `cairn plan --without NODE`", http.StatusPreconditionFailed)
			return true
		}
		err = t.health.Cluster(r.Context(), check == "cluster")
	default:
		return false
	}
	w.Header().Set("Cache-Control", "no-store")
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return true
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprintln(w, "ok")
	return true
}
