package admin

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
)

func TestVolumesOfUnknownOwnersAreHidden(t *testing.T) {
	id := catalog.VolumeID{}.String()
	for everyAccount, want := range map[bool]string{true: id, false: "vol-hidden"} {
		c := &check{ctx: t.Context(), who: &iam.Identity{CanonicalID: "own"}, AdminAccess: iam.AdminAccess{EveryAccount: everyAccount}}
		for _, route := range []string{
			"GET /v1/status", "GET /v1/doctor", "GET /v1/scrub", "GET /v1/plan", "POST /v1/plan/outage", "GET /v1/nodes/{name}/ok-to-stop", "DELETE /v1/nodes/{name}",
		} {
			c.report = permissionOf(route).report
			w := httptest.NewRecorder()
			writeJSON(&recording{ResponseWriter: w, check: c}, http.StatusOK, []string{"no node serves " + id})
			require.JSONEq(t, `["no node serves `+want+`"]`, w.Body.String(), route)
			w = httptest.NewRecorder()
			writeError(&recording{ResponseWriter: w, check: c}, errors.New("it has the journal of "+id))
			require.Contains(t, w.Body.String(), "the journal of "+want, route)
		}
	}
}
