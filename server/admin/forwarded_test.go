package admin_test

import (
	"crypto/md5"
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/objectapi/replication"
)

// forward sends an S3 request, whose route is "METHOD TARGET", through the admin API.
func (p *principal) forward(t *testing.T, account, route, body string, header ...string) reply {
	method, target, _ := strings.Cut(route, " ")
	sum := md5.Sum([]byte(body))
	header = append([]string{"Content-MD5", base64.StdEncoding.EncodeToString(sum[:])}, header...)
	return p.send(t, "cairn", "POST /v1/s3?"+form("account", account, "method", method, "target", target), body, header...)
}

func TestForwardedS3(t *testing.T) {
	w := newWorld(t)
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	roots := map[string]*principal{"root": w.root, "acme": w.rootOf(t, "acme")}
	administrator := w.userWith(t, "CairnAdministratorAccess")
	imported := []string{wire.ImportHeader, wire.Format(machine.Import{Source: "null", Null: true, Version: machine.VersionID{5: 1}})}
	newBucket := func(t *testing.T, account string) string {
		path := "/" + w.newName()
		roots[account].send(t, "s3", "PUT "+path, "").ok(t)
		roots[account].send(t, "s3", "PUT "+path+"/k", "data").ok(t)
		return path
	}

	t.Run("conditions see the request", func(t *testing.T) {
		const header = "X-Amz-Server-Side-Encryption"
		encrypted := append([]string{header, "AES256"}, imported...)
		unlessEncrypted := deny("*", "s3:PutObject")
		unlessEncrypted["Condition"] = object{"Null": object{"s3:" + strings.ToLower(header): "true"}}
		limited := w.root.newUser(t, allow("cairn:*"), unlessEncrypted)
		unlessEncrypted["Principal"] = "*"
		for account, root := range roots {
			path := newBucket(t, account)
			require.True(t, limited.forward(t, account, "PUT "+path+"/a", "x", imported...).denied(t))
			limited.forward(t, account, "PUT "+path+"/a", "x", encrypted...).ok(t)

			root.send(t, "s3", "PUT "+path+"?policy", document(unlessEncrypted)).ok(t)
			for _, p := range []*principal{administrator, w.root} {
				put := "PUT " + path + "/" + w.newName()
				require.True(t, p.forward(t, account, put, "x", imported...).denied(t))
				p.forward(t, account, put, "x", encrypted...).ok(t)
			}
		}
	})

	t.Run("only a caller who may replace a policy can waive it", func(t *testing.T) {
		path := newBucket(t, "root")
		denial := deny("*", "s3:PutObject")
		denial["Principal"] = "*"
		w.root.send(t, "s3", "PUT "+path+"?policy", document(denial)).ok(t)
		waived := append([]string{wire.PolicyHeader, wire.Digest([]byte(document(denial)))}, imported...)
		limited := w.root.newUser(t, allow("cairn:*"), deny("*", "s3:PutBucketPolicy"))
		require.True(t, limited.forward(t, "root", "PUT "+path+"/a", "x", waived...).denied(t))
		administrator.forward(t, "root", "PUT "+path+"/a", "x", waived...).ok(t)
	})

	t.Run("each operation needs its own actions", func(t *testing.T) {
		own, other := newBucket(t, "root"), newBucket(t, "acme")
		replica := []string{replication.OriginHeader, machine.VersionID{5: 1}.String() + " 1 0 0 0 0"}
		for _, c := range []struct {
			action, account, route string
			header                 []string
		}{
			{"s3:ListBucketVersions", "root", "GET " + own + "?versions", imported},
			{"s3:PutObject", "root", "PUT " + own + "/new", imported},
			{"s3:PutObjectTagging", "root", "PUT " + own + "/k?tagging", imported},
			{"s3:PutObjectRetention", "root", "PUT " + own + "/k?retention", imported},
			{"s3:PutObjectLegalHold", "root", "PUT " + own + "/k?legal-hold", imported},
			{"s3:PutObjectTagging", "root", "PUT " + own + "/new", append([]string{"X-Amz-Tagging", "a=b"}, imported...)},
			{"s3:PutObject", "root", "PUT " + own + "/new", replica},
			{"s3:PutObject", "acme", "PUT " + other + "/new", replica},
			{"s3:GetObject", "acme", "PUT " + other + "/copy", []string{"X-Amz-Copy-Source", other + "/k"}},
			{"s3:DeleteBucketPolicy", "acme", "DELETE " + other + "?policy", nil},
			{"s3:GetBucketAcl", "acme", "GET " + other + "?acl", nil},
			{"s3:ListAllMyBuckets", "acme", "GET /", nil},
			{"s3:CreateBucket", "acme", "PUT /another", nil},
		} {
			r := w.root.newUser(t, allow("cairn:*"), deny("*", c.action)).forward(t, c.account, c.route, "", c.header...)
			assert.Equal(t, http.StatusForbidden, r.status, "%s: %s", c.route, r.body)
			assert.Contains(t, r.body, c.action, c.route)
		}
		u := w.root.newUser(t, allow("cairn:*"), deny("*", "s3:PutObject", "s3:PutBucketPolicy"))
		u.forward(t, "acme", "PUT "+other+"/k?tagging", "<Tagging><TagSet></TagSet></Tagging>").ok(t)
		u.forward(t, "acme", "DELETE "+other+"?cors", "").ok(t)
	})

	t.Run("the caller's denials hold for keys and roles", func(t *testing.T) {
		for account, root := range roots {
			path := newBucket(t, account)
			key := must(w.api.CreateKMSKey(t.Context(), account, client.CreateKMSKeyRequest{}))(t).ID
			sealed := []string{"X-Amz-Server-Side-Encryption", "aws:kms", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", key}
			trust := document(object{"Effect": "Allow", "Principal": object{"Service": "s3.amazonaws.com"}, "Action": "sts:AssumeRole"})
			role := root.query(t, "iam", "CreateRole", "RoleName", w.newName(), "AssumeRolePolicyDocument", trust).ok(t).element("Arn")
			target := newBucket(t, account)
			for _, bucket := range []string{path, target} {
				root.send(t, "s3", "PUT "+bucket+"?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>").ok(t)
			}
			rules := "<ReplicationConfiguration><Role>" + role + "</Role><Rule><Prefix></Prefix><Status>Enabled</Status><Destination><Bucket>arn:aws:s3:::" +
				target[1:] + "</Bucket></Destination></Rule></ReplicationConfiguration>"
			for _, c := range []struct {
				action, resource, route, body string
				header                        []string
			}{
				{"kms:GenerateDataKey", "arn:aws:kms:*:*:key/" + key, "PUT " + path + "/sealed", "x", sealed},
				{"kms:Decrypt", "arn:aws:kms:*:*:key/" + key, "GET " + path + "/sealed", "", nil},
				{"iam:PassRole", role, "PUT " + path + "?replication", rules, nil},
			} {
				w.root.newUser(t, allow("cairn:*"), deny(c.resource+"x", c.action)).forward(t, account, c.route, c.body, c.header...).ok(t)
				u := w.root.newUser(t, allow("cairn:*"), deny(c.resource, c.action))
				r := u.forward(t, account, c.route, c.body, c.header...)
				assert.Equal(t, http.StatusForbidden, r.status, "%s in %s: %s", c.action, account, r.body)
				assert.Contains(t, r.body, u.name+" is not authorized to perform: "+c.action)
			}
		}
	})

	t.Run("each key of a deletion is decided", func(t *testing.T) {
		path := newBucket(t, "acme")
		roots["acme"].send(t, "s3", "PUT "+path+"/free", "data").ok(t)
		u := w.root.newUser(t, allow("cairn:*"), deny("arn:aws:s3:::*/k", "s3:DeleteObject"))
		const keys = "<Delete><Object><Key>k</Key></Object><Object><Key>free</Key></Object></Delete>"
		require.Equal(t, "AccessDenied", u.forward(t, "acme", "POST "+path+"?delete", keys).ok(t).element("Code"))
		roots["acme"].send(t, "s3", "GET "+path+"/k", "").ok(t)
		require.Equal(t, http.StatusNotFound, roots["acme"].send(t, "s3", "GET "+path+"/free", "").status)
	})

	t.Run("only the caller's account's bucket policies see the caller", func(t *testing.T) {
		denial := deny("*", "s3:PutObject")
		denial["Principal"] = "*"
		denial["Condition"] = object{"StringEquals": object{"aws:username": administrator.name}}
		for account, root := range roots {
			path := newBucket(t, account)
			root.send(t, "s3", "PUT "+path+"?policy", document(denial)).ok(t)
			require.Equal(t, account == "root", administrator.forward(t, account, "PUT "+path+"/a", "x", imported...).denied(t))
		}
	})

	t.Run("the audit names the real caller once", func(t *testing.T) {
		callers := func(account, name, bucket string) (found []string) {
			query := client.AuditQuery{Account: account, Name: name, Resource: "arn:aws:s3:::" + bucket}
			for _, r := range must(w.api.SearchAudit(t.Context(), query))(t).Records {
				found = append(found, r.Caller.Type+" "+r.Caller.Account+" "+r.Caller.UserName)
			}
			return found
		}
		for account := range roots {
			name := w.newName()
			resp := must(w.api.SendS3(t.Context(), client.S3Request{Account: account, Method: http.MethodPut, Target: "/" + name}))(t)
			require.NoError(t, resp.Body.Close())
			require.Equal(t, http.StatusOK, resp.StatusCode)
			administrator.forward(t, account, "DELETE /"+name, "").ok(t)

			require.Equal(t, []string{"Administrator " + w.account + " admin"}, callers("root", "CreateBucket", name))
			require.Equal(t, []string{"IAMUser " + w.account + " " + administrator.name}, callers("root", "DeleteBucket", name))
			if account != "root" {
				outsider := []string{"AWSAccount " + w.account + " "}
				require.Equal(t, outsider, callers(account, "CreateBucket", name))
				require.Equal(t, outsider, callers(account, "DeleteBucket", name))
			}
		}
	})

	t.Run("AWS's policies do not read what was done in other accounts", func(t *testing.T) {
		administrator.forward(t, "acme", "PUT /of-acme", "").ok(t)
		require.Equal(t, http.StatusNotFound, administrator.forward(t, "acme", "DELETE /not-of-acme", "").status)
		require.Contains(t, administrator.admin(t, "GET /v1/audit?limit=1000").ok(t).body, "not-of-acme")
		require.NotContains(t, w.userWith(t, "ReadOnlyAccess").admin(t, "GET /v1/audit?limit=1000").ok(t).body, "of-acme")
	})
}
