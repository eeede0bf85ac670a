package admin_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRangesAreChangedOnlyByWhoMayListTheirNames(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.root.send(t, "s3", "PUT /photos", "").ok(t)
	w.root.admin(t, "POST /v1/ranges/split", object{"name": "photos", "key": "private"}).ok(t)
	w.root.admin(t, "POST /v1/files", object{"name": "home"}).ok(t)
	operator := w.root.newUser(t, allow("cairn:Administer", "cairn:Read"))

	for _, x := range []struct{ name, key, action string }{
		{"photos", "", "s3:ListBucket"},
		{"photos", "z", "s3:ListBucket"},
		{"fs:home", "/", "elasticfilesystem:ClientRootAccess"},
		{"fs:home", "/missing", "elasticfilesystem:ClientRootAccess"},
		{"fs:home", "/missing", "elasticfilesystem:ClientMount"},
	} {
		user := w.root.newUser(t, allow("*"), deny("*", x.action))
		for _, change := range []string{"split", "merge", "move"} {
			request := object{"name": x.name, "key": x.key, "group": 1}
			refused := user.admin(t, "POST /v1/ranges/"+change, request)
			require.Equal(t, http.StatusForbidden, refused.status, "%s %v: %s", change, x, refused.body)
			require.Contains(t, refused.body, x.action)
			require.NotContains(t, refused.body, "private")
			require.NotEqual(t, http.StatusForbidden, operator.admin(t, "POST /v1/ranges/"+change, request).status, "%s %v", change, x)
		}
	}
}
