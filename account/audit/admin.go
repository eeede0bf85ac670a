package audit

import (
	"encoding/json"
	"slices"
	"strings"
)

// AdminCall is the additional data of a call of the admin API that is recorded as an AWS action.
type AdminCall struct {
	Via   string `json:"via"` // [Admin]
	Route string `json:"route"`
}

// AdminRoute returns the method and route of a call of the admin API; "" for any other record.
func (r *Record) AdminRoute() string {
	if r.Source == Admin {
		return r.Name
	}
	var call AdminCall
	if json.Unmarshal(r.Additional, &call) != nil || call.Via != Admin {
		return ""
	}
	return call.Route
}

// ownRoutes create resources only in the root account.
var ownRoutes = []string{"POST /v1/volumes", "POST /v1/snapshots"}

// pairRoutes name two resources, which may be of different accounts. The record of a failed call lists
// only the recipient's.
var pairRoutes = []string{"POST /v1/files/{fs}/shares", "POST /v1/files/{fs}/replication", "DELETE /v1/files/{fs}/buckets/{bucket}"}

// clusterPaths begin the paths of the routes whose parameters name nothing of an account.
var clusterPaths = []string{
	"/v1/apply", "/v1/backup", "/v1/ca", "/v1/disks", "/v1/metrics-token", "/v1/nodes", "/v1/plan", "/v1/recover", "/v1/restore",
	"/v1/retentions", "/v1/schedules", "/v1/scrub", "/v1/token", "/v1/upgrade", "/v1/zones",
}

func aboutCluster(route string) bool {
	_, path, _ := strings.Cut(route, " ")
	return slices.ContainsFunc(clusterPaths, func(prefix string) bool { return strings.HasPrefix(path, prefix) })
}

// connectionEvents are those of mounts and NBD clients, which may use other accounts' resources.
var connectionEvents = []string{"NewClientConnection", "ConnectVolume", "DisconnectVolume"}

// MayNameOthers reports whether a record is of a kind that [Record.Confine] changes.
func (r *Record) MayNameOthers() bool {
	if r.AdminRoute() != "" {
		return true
	}
	foreign := func(res Resource) bool { return res.Account != r.Recipient }
	return slices.Contains(connectionEvents, r.Name) && slices.ContainsFunc(r.Resources, foreign)
}

// Confine removes what a record of the admin API or of a connection may tell about other accounts
// than its recipient, except their numbers, and reports whether all its resources are the recipient's.
// Without resources, a record does not say whose names its parameters and its message have. Copies
// of r do not change.
func (r *Record) Confine() bool {
	if !r.MayNameOthers() {
		return true
	}
	route := r.AdminRoute()
	own := true
	r.Resources = slices.Clone(r.Resources)
	for i, res := range r.Resources {
		if res.Account != r.Recipient {
			r.Resources[i].ARN = ""
			own = false
		}
	}
	incomplete := r.ErrorCode != "" && slices.Contains(pairRoutes, route)
	if own && !incomplete && (len(r.Resources) > 0 || r.ErrorCode == "" && slices.Contains(ownRoutes, route)) {
		return true
	}
	r.ErrorMessage = ""
	r.Response = nil
	if !aboutCluster(route) {
		r.Parameters = nil
	}
	return own
}
