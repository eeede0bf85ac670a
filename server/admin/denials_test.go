package admin_test

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func denyIf(action, operator, key, value string) object {
	s := deny("*", action)
	s["Condition"] = object{operator: object{key: value}}
	return s
}

// reasons follows the link of a denial in the console.
func (p *principal) reasons(t *testing.T, r reply) string {
	t.Helper()
	require.Equal(t, http.StatusForbidden, r.status, r.body)
	m := regexp.MustCompile(`href="(/explain\?[^"]+)`).FindStringSubmatch(r.body)
	require.NotNil(t, m, r.body)
	return p.console(t, m[1]).ok(t).body
}

func TestConsoleExplainsDenials(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	own := w.furnish(t, "root")

	w.root.send(t, "s3", "PUT /of-root/tagged", "x", "X-Amz-Tagging", "t=1").ok(t)
	u := w.root.newUser(t, allow("*"), deny("arn:aws:s3:::of-root/a b/", "s3:PutObject"),
		denyIf("ec2:CreateVolume", "NumericGreaterThan", "ec2:VolumeSize", "5"),
		denyIf("ec2:ModifyVolume", "NumericGreaterThan", "ec2:VolumeSize", "5"),
		denyIf("elasticfilesystem:CreateFileSystem", "Bool", "elasticfilesystem:Encrypted", "false"),
		denyIf("s3:ListBucket", "StringLike", "s3:prefix", "hr/*"),
		denyIf("s3:GetObject", "StringEquals", "s3:ExistingObjectTag/t", "1"))

	t.Run("the link of a denial leads to that denial", func(t *testing.T) {
		for path, fields := range map[string][]string{
			"/new/volume":                          {"name", "big", "size", "10GiB", "type", "gp3"},
			"/volumes/" + own.volume + "/resize":   {"size", "10GiB"},
			"/new/filesystem":                      {"name", "plain"},
			"/buckets/of-root?prefix=hr/":          nil,
			"/buckets/of-root/download?key=tagged": nil,
			"/buckets/of-root/object?key=tagged":   nil,
			"/buckets/of-root/folder/new":          {"name", "a b"},
		} {
			require.Contains(t, u.reasons(t, u.console(t, path, fields...)), "with an explicit deny", path)
		}
	})

	t.Run("a key that is unknown leaves the decision open", func(t *testing.T) {
		volumes := "arn:aws:ec2:us-east-1:" + w.account + ":volume/"
		for _, c := range []struct{ action, resource, key, harmless string }{
			{"ec2:CreateVolume", volumes + "*", "ec2:volumesize", "2"},
			{"ec2:ModifyVolume", volumes + own.volume, "ec2:volumesize", "2"},
			{"s3:ListBucket", "s3://of-root", "s3:prefix", ""},
		} {
			path := "/explain?" + form("action", c.action, "resource", c.resource)
			page := u.console(t, path).ok(t).body
			require.Contains(t, page, "Policies test "+c.key+", so the result depends")
			require.NotContains(t, page, "Allowed")
			require.Contains(t, u.console(t, path+"&"+form("key1", c.key+"="+c.harmless)).ok(t).body, "Allowed")
		}
	})

	t.Run("a denial that no policy explains is not called allowed", func(t *testing.T) {
		reader := w.root.newUser(t, allow("s3:GetObject"))
		page := reader.reasons(t, reader.console(t, "/buckets/of-root/download?key=missing"))
		require.NotContains(t, page, "Allowed")
	})
}

func TestDenialsOfManyResourcesAreExplained(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.root.send(t, "s3", "PUT /photos", "").ok(t)
	u := w.root.newUser(t, allow("*"), deny("arn:aws:iam::*:user/boss", "iam:CreateAccessKey"))
	require.Contains(t, u.reasons(t, u.console(t, "/accounts/root/keys/new", "confirm", "")), "with an explicit deny")
	denied, page := u.explain(t, "iam:CreateAccessKey", "arn:aws:iam::"+w.account+":root")
	require.True(t, denied, page)
	denied, page = w.userWith(t, "AdministratorAccess").explain(t, "iam:CreateAccessKey", "arn:aws:iam::"+w.account+":root")
	require.False(t, denied, page)

	for _, c := range []struct{ route, action, resource string }{
		{"POST /v1/retentions", "ec2:DeleteVolume", "arn:aws:ec2:*:*:volume/vol-1"},
		{"POST /v1/schedules", "ec2:DeleteSnapshot", "arn:aws:ec2:*::snapshot/snap-1"},
		{"POST /v1/bucket-keys/photos/erase", "s3:DeleteObject", "arn:aws:s3:::photos/secret/*"},
		{"POST /v1/bucket-keys/photos/erase", "s3:DeleteObjectVersion", "arn:aws:s3:::photos/a"},
	} {
		u := w.root.newUser(t, allow("*"), deny(c.resource, c.action))
		body := u.admin(t, c.route).body
		m := regexp.MustCompile(`on resource: \\?"?([^\s\\]+).*decided with (\S+),`).FindStringSubmatch(body)
		require.NotNil(t, m, body)
		page := u.console(t, "/explain?"+form("action", c.action, "resource", m[1], "key1", m[2])).ok(t).body
		require.Contains(t, page, "with an explicit deny", c.action)
	}
}
