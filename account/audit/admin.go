package audit

import (
	"encoding/json"
	"slices"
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

// Confine removes what a record of the admin API may tell about other accounts than its recipient,
// and reports whether it may be shown. Without resources, a record does not say whose names its
// parameters and its message have.
func (r *Record) Confine() bool {
	route := r.AdminRoute()
	if route == "" {
		return true
	}
	if len(r.Resources) == 0 && (r.ErrorCode != "" || !slices.Contains(ownRoutes, route)) {
		r.Parameters = nil
		r.ErrorMessage = ""
	}
	return !slices.ContainsFunc(r.Resources, func(res Resource) bool { return res.Account != r.Recipient })
}
