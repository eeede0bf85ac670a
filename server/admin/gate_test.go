package admin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

// RoutePatterns is for the tests in package admin_test.
var RoutePatterns = routePatterns

// A new route that is not GET is for administrators, unless someone decides otherwise here.
func TestReadOnlyRoutes(t *testing.T) {
	var posts, closed, open []string
	for _, pattern := range routePatterns(t) {
		get, opener := strings.HasPrefix(pattern, "GET "), gates(t)[pattern].opener
		switch {
		case opener == "":
			open = append(open, pattern)
		case !get && opener != iam.ActionAdminister:
			posts = append(posts, pattern)
		case get && opener == iam.ActionAdminister:
			closed = append(closed, pattern)
		}
	}
	require.ElementsMatch(t, []string{"GET /healthz", "GET /readyz"}, open)
	require.ElementsMatch(t, []string{
		"POST /v1/plan", "POST /v1/plan/reencode", "POST /v1/plan/outage", "POST /v1/iam/explain", "POST /v1/buckets/{bucket}/lifecycle/preview",
	}, posts)
	require.ElementsMatch(t, []string{
		"GET /v1/snapshots/{id}/chunks/{chunk}", "GET /debug/pprof/", "GET /debug/pprof/profile", "GET /debug/pprof/trace", "GET /debug/pprof/symbol",
		"GET /v1/nodes/{name}/diagnostics", "GET /v1/trace", "GET /v1/jobs",
		"GET /v1/offsite/points", "GET /v1/offsite/points/{point}",
	}, closed)
}
