package admin_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestClosedRoutes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	own := w.furnish(t, "root")
	other := w.furnish(t, "acme")

	t.Run("a denial of all access keys closes the cluster and other accounts", func(t *testing.T) {
		u := w.root.newUser(t, allow("*", "cairn:*"), deny("*", "iam:*"))
		for _, pattern := range routesLike(t, `^(POST|PUT|PATCH|DELETE) `) {
			if strings.Contains(pattern, "/plan") || strings.HasSuffix(pattern, "/explain") || strings.HasSuffix(pattern, "/preview") {
				continue // they only read
			}
			if regexp.MustCompile(` /v1/(offsite/restore|volume|snapshots|files|keys|buckets|bucket-keys/\{|bucket-signers/.*/)`).MatchString(pattern) {
				continue // see below
			}
			own.call(t, u, pattern).lacks(t, "iam:CreateAccessKey")
		}
		for _, pattern := range routesLike(t, `^(POST|PUT|PATCH|DELETE) .*\{(volume|fs|bucket|key|id)\}`) {
			if !strings.HasSuffix(pattern, "/preview") {
				assert.Contains(t, []int{http.StatusForbidden, http.StatusNotFound}, other.call(t, u, pattern).status, pattern)
			}
		}
		require.Contains(t, u.admin(t, "GET /v1/volumes").ok(t).body, other.volume)
		u.admin(t, "DELETE /v1/volumes/"+newVolume(t, w, "test", nil).id).ok(t)
	})

	t.Run("so does a session without MFA", func(t *testing.T) {
		keys := w.root.newUser(t, allow("cairn:*")).query(t, "sts", "GetSessionToken").ok(t).keys()
		session := &principal{world: w, keys: keys}
		session.admin(t, "POST /v1/token").lacks(t, "MFA code")
		session.admin(t, "POST /v1/bucket-keys/of-acme/erase").lacks(t, "another account")
		require.Equal(t, http.StatusNotFound, session.admin(t, "DELETE /v1/volumes/"+other.volume).status)
		session.admin(t, "POST /v1/volumes", object{"size_gib": 1}).ok(t)
	})

	t.Run("the audit has the action and the resource", func(t *testing.T) {
		resources := func(u *principal, account, route, name string) string {
			require.True(t, u.admin(t, route, object{"backup": true}).denied(t), route)
			records := must(w.api.SearchAudit(t.Context(), client.AuditQuery{Account: account, Name: name, User: u.name}))(t).Records
			require.Len(t, records, 1, route)
			return toJSON(records[0].Resources)
		}
		reader := w.userWith(t, "CairnReadOnlyAccess")
		assert.Contains(t, resources(reader, "", "POST /v1/keys/of-root/disable", "DisableKey"), own.key)
		assert.Contains(t, resources(reader, "", "DELETE /v1/volumes/"+own.volume, "DeleteVolume"), own.volume)
		assert.Contains(t, resources(reader, "", "DELETE /v1/buckets/of-root", "DeleteBucket"), "of-root")
		assert.Contains(t, resources(reader, "", "PATCH /v1/files/of-root", "PutBackupPolicy"), "file-system/")

		assert.NotContains(t, resources(w.userWith(t, "ReadOnlyAccess"), "", "DELETE /v1/files/of-acme", "DeleteFileSystem"), "arn:")
		tenant := w.rootOf(t, "acme").newUser(t, allow("*"))
		assert.NotContains(t, resources(tenant, "acme", "POST /v1/keys/of-root/disable", "POST /v1/keys/{key}/disable"), "arn:")
	})
}
