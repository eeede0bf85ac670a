package console

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// crawl follows every link that a user is shown, once for each path and action. None may lead to a
// denial, and every command of the AWS CLI must name the cluster.
func crawl(t *testing.T, u *user, endpoint string) (text string) {
	seen := map[string]bool{}
	for todo := []string{"/"}; len(todo) > 0; todo = todo[1:] {
		p := u.get(t, todo[0])
		assert.Equal(t, http.StatusOK, p.StatusCode, "%s: %s", todo[0], p.text())
		assert.NotContains(t, p.text(), "Why was this denied", todo[0])
		for _, code := range all(p.root, "code") {
			assert.Equal(t, strings.Count(textOf(code), "aws "), strings.Count(textOf(code), "aws --endpoint-url "+endpoint+" "), textOf(code))
		}
		text += p.text()
		for _, a := range all(p.root, "a") {
			href, _ := attribute(a, "href")
			kind, _, _ := strings.Cut(href, "=")
			if strings.HasPrefix(href, "/") && !seen[kind] {
				seen[kind] = true
				todo = append(todo, href)
			}
		}
	}
	return text
}

func TestTruth(t *testing.T) {
	c := start(t, append([]string{"--trusted-proxies", "127.0.0.1"}, oneNode...)...)
	u := c.root
	u.act(t, "/new/account", "name", "acme")
	tenantKey := u.newKey(t, "/accounts/acme/keys/new")
	tenant := signIn(t, c.Admin, tenantKey)
	tenant.act(t, "/new/bucket", "name", "home", "lock", "on")
	tenant.put(t, "home", "carol/notes.txt", "", "of carol")

	t.Run("nothing is created twice", func(t *testing.T) {
		twice := func(path string, pairs ...string) {
			pairs = append(pairs, "name", "twice", "alias", "twice")
			u.act(t, path, pairs...)
			u.refuses(t, "(?i)exist|taken|already", path, append(pairs, "versioning", "on")...)
		}
		for _, kind := range []string{"bucket", "filesystem", "volume", "schedule", "account", "user", "group", "role", "policy", "kms-key"} {
			twice("/new/" + kind)
		}
		twice(u.see(t, "/volumes").link(t, "twice") + "/snapshot")
		twice(u.see(t, "/filesystems").link(t, "twice") + "/snapshots/new")
		twice("/access/users/twice/inline")
		require.Contains(t, u.see(t, "/buckets/twice/settings").text(), "Off")
		u.refuses(t, "Alias: ", "/new/kms-key", "alias", "with space")
		require.Equal(t, 1, strings.Count(u.see(t, "/kms").text(), "Rotate"), "no key without an alias")
		u.refuses(t, "already exists", "/new/bucket", "name", "home")
	})
	t.Run("no action stops half-way", func(t *testing.T) {
		limited := u.userWith(t, "limited", statement("Allow", "*", "*"), statement("Deny", "*", "s3:PutBucketVersioning", "iam:CreateAccessKey", "iam:DeleteUser", "kms:CreateAlias"))
		limited.refuses(t, "Nothing was changed", "/new/bucket", "name", "half", "versioning", "on")
		limited.refuses(t, "Nothing was changed", "/new/user", "name", "half")
		limited.refuses(t, "Nothing was changed", "/new/kms-key", "alias", "half")
		require.NotContains(t, u.see(t, "/buckets").text()+u.see(t, "/access/users").text(), "half")
		whole := u.userWith(t, "whole", statement("Allow", "*", "*"))
		limited.refuses(t, "Nothing was changed", "/access/users/whole/delete")
		whole.refuses(t, "Your own access", "/access/users/whole/delete")
		require.Regexp(t, "own Inline.*Active", whole.see(t, "/access/users/whole").text())
	})
	t.Run("a user with one bucket", func(t *testing.T) {
		tenant.act(t, "/buckets/home/object/hold?key=carol/notes.txt", "hold", "on")
		for _, access := range []string{"read", "write"} {
			one := signIn(t, c.Admin, tenant.newKey(t, "/new/user", "name", access, "access", access, "bucket", "home"))
			require.Equal(t, "Buckets", textOf(one.see(t, "/").find("nav", "aria-label", "Main")))
			text := crawl(t, one, c.S3)
			require.Contains(t, text, "home 8 B 1")
			require.Contains(t, text, "Legal hold Hidden by a policy")
			require.NotRegexp(t, "Create a bucket|Settings|Set retention|cairn ", text)
			require.Equal(t, access == "write", regexp.MustCompile("Upload|Delete|Rename|Move").MatchString(text))
		}
	})
	t.Run("a user with a home folder", func(t *testing.T) {
		carol := tenant.userWith(t, "carol", statement("Allow", "arn:aws:s3:::home/${aws:username}/*", "s3:GetObject", "s3:PutObject", "s3:DeleteObject"),
			`{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::home", "Condition": {"StringLike": {"s3:prefix": "${aws:username}/*"}}}`)
		require.Regexp(t, "home Unknown.*Upload files.*of carol", crawl(t, carol, c.S3))
		home := place{carol, "/buckets/home"}
		home.refuses(t, "Nothing was changed", home.on("move", "carol/", "notes.txt"), "to", "dave")
		home.refuses(t, "a policy hides", home.on("rename", "carol/", "notes.txt"), "name", "renamed.txt")
		tenant.act(t, "/buckets/home/object/hold?key=carol/notes.txt", "hold", "")
		home.act(t, home.on("rename", "carol/", "notes.txt"), "name", "renamed.txt")
	})
	t.Run("a tenant", func(t *testing.T) {
		tenant.act(t, "/new/bucket", "name", "mirror", "versioning", "on")
		tenant.act(t, "/buckets/home/replication/new", "id", "all", "destination", "mirror", "prefix", "none/", "role", tenant.replicationRole(t, c.accountID(t, "acme")))
		tenant.act(t, "/new/group", "name", "staff")
		tenant.act(t, "/new/volume", "name", "disk")
		tenant.newFilesystem(t, "shared").write(t, "file", "x")
		text := crawl(t, tenant, c.S3)
		for _, want := range []string{"Bytes in buckets", "Usage by storage class", "Lag", "The trash is empty", "at one instant"} {
			require.Contains(t, text, want)
		}
		reader := signIn(t, c.Admin, tenant.newKey(t, "/new/user", "name", "auditor", "access", "ReadOnlyAccess"))
		require.NotContains(t, crawl(t, reader, c.S3), "To confirm")

		api, err := client.New(client.Config{
			Address: c.Admin, Credentials: client.Credentials{AccessKeyID: tenantKey.id, SecretAccessKey: tenantKey.secret}, HTTPClient: &http.Client{Transport: viaProxy("10.1.1.1")},
		})
		require.NoError(t, err)
		require.ErrorContains(t, failure(api.ListTrash(t.Context(), "shared")), "not in the root account", "only the console is admitted")
	})
	t.Run("long lists have a filter", func(t *testing.T) {
		require.Contains(t, u.see(t, "/policies").text(), "Name contains")
		for _, path := range []string{"/buckets", "/volumes", "/filesystems", "/accounts", "/access/users", "/policies"} {
			require.Len(t, all(u.see(t, path+"?search=WIC").find("tbody"), "tr"), 1, path)
			require.Contains(t, u.see(t, path+"?search=nowhere").text(), "No name contains that")
		}
	})
	t.Run("browsers get pages", func(t *testing.T) {
		const accept = "text/html,application/xhtml+xml,*/*"
		require.Contains(t, newUser(c.S3).do(t, http.MethodGet, "/", nil, "Accept", accept).text(), "Secret access key")
		require.Contains(t, newUser(c.S3).get(t, "/").body, "<?xml")
		require.Contains(t, u.do(t, http.MethodGet, "/bucket", nil, "Accept", accept).text(), "no page at this address")
		require.True(t, json.Valid([]byte(u.do(t, http.MethodGet, "/v1/unknown", nil, "Accept", accept).body)))
	})
}
