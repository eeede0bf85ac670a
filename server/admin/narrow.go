package admin

import (
	"net/http"
	"slices"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// narrowActions are IAM actions that each open some routes, as an alternative to [actionOf].
// They reach only the volumes and filesystems of the root account.
var narrowActions = map[string][]string{
	"cairn:ProvisionStorage": {
		"GET /v1/status/recent",
		"GET /v1/volumes", "POST /v1/volumes", "GET /v1/volumes/{volume}", "PATCH /v1/volumes/{volume}", "DELETE /v1/volumes/{volume}",
		"GET /v1/volumes/{volume}/reservations", "POST /v1/volumes/{volume}/snapshots", "GET /v1/snapshots", "DELETE /v1/snapshots/{id}",
		"GET /v1/files", "POST /v1/files", "GET /v1/files/{fs}", "DELETE /v1/files/{fs}", "GET /v1/files/{fs}/space", "PATCH /v1/files/{fs}/limits",
		"GET /v1/files/{fs}/shares", "POST /v1/files/{fs}/shares", "DELETE /v1/files/{fs}/shares/{share}",
		"GET /v1/files/{fs}/snapshots", "POST /v1/files/{fs}/snapshots", "DELETE /v1/files/{fs}/snapshots/{snapshot}",
	},
	"cairn:AttachStorage": {
		"GET /v1/volumes/{volume}", "GET /v1/volumes/{volume}/content", "GET /v1/volumes/{volume}/reservations", "POST /v1/volumes/{volume}/reservations",
		"GET /v1/files/{fs}", "GET /v1/files/{fs}/shares",
	},
	actionCertificate: {"POST /v1/volume-certificates"},
}

// narrowlyAllowed reports whether one of [narrowActions] opens a route. An explicit denial of the
// route's own action still holds, because a wildcard in the same policy may allow the narrow one.
func (s *Server) narrowlyAllowed(who *iam.Identity, r *http.Request, pattern string) bool {
	origin := iam.OriginOf(r, s.cfg.Region, clustertime.Now())
	denies := func(action string) bool {
		return who.Decide(&iam.Request{Action: action, Resource: "*", Origin: origin}).Decision == policy.Deny
	}
	if own := actionOf(pattern); denies(own) || own == actionAdminister && denies("iam:CreateAccessKey") {
		return false
	}
	for action, routes := range narrowActions {
		if slices.Contains(routes, pattern) && s.authorize(who, r, action) == nil {
			return true
		}
	}
	return false
}

// scopeOf returns the account whose volumes and filesystems a request may reach, or
// [control.Operator] for all.
func scopeOf(r *http.Request) string {
	if rec, ok := r.Context().Value(recordingKey{}).(*recording); ok {
		return rec.scope
	}
	return control.Operator
}

// checkScope rejects what belongs to an account that the request may not reach.
func checkScope(r *http.Request, owner, resource string) error {
	if scope := scopeOf(r); scope != control.Operator && scope != owner {
		return &store.Error{Op: "admin call", Kind: store.KindDenied, Resource: resource, Hint: "this key reaches only the filesystems of the root account"}
	}
	return nil
}

// findInScope returns a filesystem that the request may reach.
func findInScope(r *http.Request, c *gateway.Files, name string) (*catalog.Filesystem, error) {
	f, err := c.Find(r.Context(), name)
	if err != nil {
		return nil, err
	}
	return f, checkScope(r, f.Owner, f.Name)
}
