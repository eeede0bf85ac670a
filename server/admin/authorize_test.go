package admin_test

import (
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/server/admin"
)

// holdings has one resource of each type in an account. Their names contain the account's.
type holdings struct {
	account, volume, snapshot, key, accessKey string
}

func (w *world) furnish(t *testing.T, account string) holdings {
	ctx, root, name := t.Context(), w.rootOf(t, account), "of-"+account
	h := holdings{account: account, accessKey: root.keys.AccessKeyID}
	zone := root.query(t, "ec2", "DescribeAvailabilityZones").ok(t).element("zoneName")
	h.volume = root.query(t, "ec2", "CreateVolume", "Size", "1", "AvailabilityZone", zone).ok(t).element("volumeId")
	h.snapshot = must(w.api.CreateSnapshot(ctx, h.volume, client.CreateSnapshotRequest{Name: name}))(t).ID
	h.key = must(w.api.CreateKMSKey(ctx, account, client.CreateKMSKeyRequest{Alias: name}))(t).ID
	must(w.api.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: name, Account: account}))(t)
	require.NoError(t, w.api.CreateBucket(ctx, client.CreateBucketRequest{Name: name, Account: account}))
	return h
}

// call makes a request that matches a route, about the holdings.
func (h holdings) call(t *testing.T, p *principal, pattern string) reply {
	id, verb := h.snapshot, "rotate"
	if strings.Contains(pattern, "/iam/") {
		id = h.accessKey
	}
	route := strings.NewReplacer(
		"{volume}", h.volume, "{fs}", "of-"+h.account, "{bucket}", "of-"+h.account, "{key}", h.key, "{id}", id, "{action}", verb,
		"{name}", h.account, "{account}", h.account, "{chunk}", "0", "{share}", "s", "{snapshot}", "s",
	).Replace(pattern)
	body := map[string]object{
		"POST /v1/volumes":                       {"name": "copy", "from": h.volume},
		"POST /v1/files":                         {"name": "new", "account": h.account},
		"POST /v1/buckets":                       {"name": "new", "account": h.account},
		"POST /v1/iam/keys":                      {"account": h.account},
		"POST /v1/iam/keys/import":               {"account": h.account},
		"POST /v1/iam/mfa":                       {"account": h.account},
		"POST /v1/iam/import":                    {"account": h.account},
		"POST /v1/iam/explain":                   {"as": h.account, "action": "s3:ListBucket", "resource": "*"},
		"POST /v1/volumes/{volume}/reservations": {"step": "register", "host": "h", "key": "1"},
		"PATCH /v1/files/{fs}":                   {"trash_days": 1},
	}[pattern]
	if body == nil {
		body = object{}
	}
	query := "?days=7&account=" + h.account
	if pattern == "POST /v1/s3" {
		query += "&method=GET&target=/of-" + h.account
	}
	return p.admin(t, route+query, body)
}

func routesLike(t *testing.T, expression string) (routes []string) {
	for _, pattern := range admin.RoutePatterns(t) {
		if regexp.MustCompile(expression).MatchString(pattern) {
			routes = append(routes, pattern)
		}
	}
	require.NotEmpty(t, routes)
	return routes
}

func TestPolicies(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	own, other := w.furnish(t, "root"), w.furnish(t, "acme")
	const storage = ` /v1/(volume|snapshots|files|bucket|usage/buckets|keys|s3|audit|iam/findings)`

	t.Run("a denial holds on every route", func(t *testing.T) {
		u := w.root.newUser(t, allow("cairn:*"), object{"Effect": "Deny", "NotAction": []string{"cairn:*", "iam:CreateAccessKey"}, "Resource": "*"})
		u.admin(t, "GET /v1/status").ok(t)
		for _, pattern := range routesLike(t, storage) {
			for _, h := range []holdings{own, other} {
				if pattern != "POST /v1/bucket-keys/rewrap" { // which AWS does not have
					r := h.call(t, u, pattern)
					assert.Equal(t, http.StatusForbidden, r.status, "%s in %s: %s", pattern, h.account, r.body)
				}
			}
		}
	})

	t.Run("a filesystem's settings have their own actions", func(t *testing.T) {
		w.userWith(t, "CairnAdministratorAccess").admin(t, "PATCH /v1/files/of-root", object{"backup": true}).ok(t)
		require.Contains(t, w.userWith(t, "CairnReadOnlyAccess").admin(t, "GET /v1/files/of-root").ok(t).body, `"backup"`)
		u := w.root.newUser(t, allow("cairn:Read"), deny("*", "elasticfilesystem:DescribeBackupPolicy"))
		require.NotContains(t, u.admin(t, "GET /v1/files/of-root").ok(t).body, `"backup":`)
	})

	t.Run("ranges show only what may be listed", func(t *testing.T) {
		w.userWith(t, "CairnAdministratorAccess").admin(t, "POST /v1/ranges/split", object{"name": "of-root", "key": "secret.pdf"}).ok(t)
		ranges := func(statements ...object) string {
			return w.root.newUser(t, append(statements, allow("cairn:Read"))...).admin(t, "GET /v1/ranges").ok(t).body
		}
		require.Contains(t, ranges(), "secret.pdf")
		require.Contains(t, ranges(deny("*", "s3:ListBucket")), "of-root")
		require.NotContains(t, ranges(deny("*", "s3:ListBucket")), "secret.pdf")
		require.NotContains(t, ranges(deny("*", "s3:*", "elasticfilesystem:*")), "of-root")
	})

	t.Run("AWS's policies reach only their account", func(t *testing.T) {
		for _, policy := range []string{"ReadOnlyAccess", "PowerUserAccess", "AdministratorAccess"} {
			u := w.userWith(t, policy)
			for _, pattern := range routesLike(t, `^GET /(v1|metrics)`) {
				r := u.admin(t, strings.NewReplacer("{", "", "}", "").Replace(pattern))
				assert.NotRegexp(t, "acme|"+other.volume+"|"+other.key+"|"+other.accessKey, r.body, "%s with %s", pattern, policy)
			}
			for _, pattern := range routesLike(t, `\{(volume|fs|bucket|key|id|account)\}|/accounts/\{|/v1/(audit|targets|keys|s3|iam/(keys|mfa|import|findings|explain))|POST /v1/(volumes|files|buckets)$`) {
				reads := regexp.MustCompile(`^GET|/(s3|explain|preview)$`).MatchString(pattern)
				if policy == "AdministratorAccess" && !reads {
					continue // see TestWildcardAdministrator
				}
				r := other.call(t, u, pattern)
				assert.Contains(t, []int{http.StatusForbidden, http.StatusNotFound}, r.status, "%s with %s: %s", pattern, policy, r.body)
			}
			require.Contains(t, u.admin(t, "GET /v1/volumes").ok(t).body, own.volume)
			require.Contains(t, u.admin(t, "GET /v1/buckets").ok(t).body, "of-root")
			u.admin(t, "GET /v1/status").ok(t)
			require.Contains(t, u.admin(t, "GET /v1/ranges?name=of-root").ok(t).body, "of-root")
			require.Equal(t, http.StatusNotFound, u.admin(t, "GET /v1/ranges?name=of-acme").status)
			ownSeries := must(w.api.GetFilesystem(t.Context(), "of-root"))(t).ID
			metrics := ""
			for try := 0; try < 10 && !strings.Contains(metrics, ownSeries); try++ { // a slow filesystem is left out
				metrics = u.admin(t, "GET /metrics").ok(t).body
			}
			require.Contains(t, metrics, "cairn_healthy")
			require.Contains(t, metrics, ownSeries)
			require.NotContains(t, metrics, must(w.api.GetFilesystem(t.Context(), "of-acme"))(t).ID)
			require.NotContains(t, u.admin(t, "GET /v1/audit?limit=1000").ok(t).body, "acme")
			input := object{"LookupAttributes": []object{{"AttributeKey": "EventName", "AttributeValue": "POST /v1/iam/accounts"}}}
			events := u.send(t, "cloudtrail", "POST /", toJSON(input), "Content-Type", "application/x-amz-json-1.1",
				"X-Amz-Target", "com.amazonaws.cloudtrail.v20131101.CloudTrail_20131101.LookupEvents").ok(t).body
			require.Contains(t, events, "POST /v1/iam/accounts")
			require.NotContains(t, events, "acme")
		}
	})

	t.Run("Cairn's policies need no others", func(t *testing.T) {
		reader, administrator := w.userWith(t, "CairnReadOnlyAccess"), w.userWith(t, "CairnAdministratorAccess")
		for _, h := range []holdings{own, other} {
			for _, pattern := range routesLike(t, `^GET( /metrics| /v1/(iam|ranges|targets)|`+storage+")") {
				if !strings.Contains(pattern, "/chunks/") {
					r := h.call(t, reader, pattern)
					assert.NotEqual(t, http.StatusForbidden, r.status, "%s in %s: %s", pattern, h.account, r.body)
				}
			}
		}
		require.Contains(t, reader.admin(t, "GET /v1/volumes").ok(t).body, other.volume)
		must(w.api.CreateAccount(t.Context(), "spare"))(t)
		spare := w.furnish(t, "spare")
		patterns := routesLike(t, storage+`|/iam/(keys|mfa|import)`)
		slices.Sort(patterns)
		for _, pattern := range slices.Backward(patterns) { // so that DELETE comes last
			r := spare.call(t, administrator, pattern)
			// A certificate stands for the caller itself, who needs the action of EC2.
			assert.Equal(t, pattern == "POST /v1/volume-certificates", r.status == http.StatusForbidden, "%s: %s", pattern, r.body)
		}
		csi := w.userWith(t, "CairnCSIControllerAccess")
		csi.admin(t, "POST /v1/volumes", object{"name": "claim", "size_gib": 1, "encrypted": true, "tags": object{"a": "b"}}).ok(t)
		csi.admin(t, "DELETE /v1/volumes/claim").ok(t)
		csi.admin(t, "POST /v1/files", object{"name": "claim", "encrypted": true}).ok(t)
		csi.admin(t, "POST /v1/files/claim/shares", object{"name": "s"}).ok(t)
		csi.admin(t, "DELETE /v1/files/claim/shares/s").ok(t)
		require.Equal(t, http.StatusNotFound, csi.admin(t, "DELETE /v1/volumes/"+other.volume).status)
	})

	t.Run("only those who may create keys become root", func(t *testing.T) {
		ownKeys := object{"Effect": "Allow", "Action": "iam:*", "Resource": "arn:aws:iam::*:user/${aws:username}"}
		bounded := w.userWith(t, "CairnAdministratorAccess")
		w.root.query(t, "iam", "PutUserPermissionsBoundary", "UserName", bounded.name, "PermissionsBoundary", w.newPolicy(t, allowAllBut("iam:*"))).ok(t)
		for i, u := range []*principal{
			w.root.newUser(t, allowAllBut("iam:*")),
			w.root.newUser(t, allowAllBut("iam:*"), ownKeys),
			w.root.newUser(t, allow("*"), deny("arn:aws:iam::*:*", "iam:*")),
			w.root.newUser(t, allow("*"), deny("arn:aws:iam::*:user/*", "iam:CreateAccessKey")),
			w.root.newUser(t, allow("cairn:*"), deny("arn:aws:iam::*:root", "iam:Create*")),
			w.root.newUser(t, allow("*"), deny("arn:aws:iam::*:user/exec/boss", "iam:*")),
			bounded,
		} {
			for _, pattern := range routesLike(t, `^(POST|DELETE) /v1/(iam/(keys|mfa|import|accounts)|token|metrics-token|backup|restore|recover|ca|s3|bucket-signers/.bucket.$|targets$)`) {
				r := own.call(t, u, pattern)
				assert.Contains(t, r.body, "iam:CreateAccessKey", "%s by user %d", pattern, i)
			}
			u.admin(t, "POST /v1/volumes", object{"name": w.newName(), "size_gib": 1}).ok(t)
		}
		for _, policy := range []string{"AdministratorAccess", "CairnAdministratorAccess"} {
			own.call(t, w.userWith(t, policy), "POST /v1/iam/keys").ok(t)
		}
	})

	t.Run("a route needs each of its actions", func(t *testing.T) {
		f := newFilesystem(t, w, "test", nil)
		must(w.api.CreateFilesystemBucket(t.Context(), f.id, client.CreateFilesystemBucketRequest{Bucket: "exposed", Path: "/"}))(t)
		key := newKey(t, w, "test", nil)
		for _, c := range []struct {
			action, route string
			body          object
		}{
			{"ec2:CreateTags", "POST /v1/volumes", object{"name": "tagged", "size_gib": 1, "tags": object{"a": "b"}}},
			{"kms:GenerateDataKeyWithoutPlaintext", "POST /v1/volumes", object{"name": "sealed", "size_gib": 1, "encrypted": true, "key": key.id}},
			{"elasticfilesystem:PutBackupPolicy", "PATCH /v1/files/" + f.name, object{"trash_days": 1, "backup": true}},
			{"elasticfilesystem:CreateFileSystem", "POST /v1/files/" + f.name + "/replication", object{"to": "replica"}},
			{"elasticfilesystem:ClientMount", "POST /v1/files/" + f.name + "/buckets", object{"bucket": "second", "path": "/"}},
			{"s3:DeleteBucket", "DELETE /v1/files/" + f.name + "?force=true", object{}},
			{"s3:DeleteObjectVersion", "POST /v1/bucket-keys/of-root/erase", object{}},
			{"s3:GetObject", "POST /v1/bucket-signers/of-root", object{}},
			{"kms:CreateAlias", "POST /v1/keys", object{"alias": "a"}},
		} {
			r := w.root.newUser(t, allow("cairn:*"), deny("*", c.action)).admin(t, c.route, c.body)
			assert.Equal(t, http.StatusForbidden, r.status, "%s: %s", c.route, r.body)
			assert.Contains(t, r.body, c.action, c.route)
		}
	})

	t.Run("a denial of one resource holds for routes that act on many", func(t *testing.T) {
		ifTagged := func(statement object) object {
			statement["Condition"] = object{"StringEquals": object{"aws:ResourceTag/env": "prod"}}
			return statement
		}
		f := newFilesystem(t, w, "test", nil)
		w.root.admin(t, "POST /v1/files/"+f.id+"/shares", object{"name": "s"}).ok(t)
		w.root.admin(t, "POST /v1/files/"+f.id+"/snapshots", object{"name": "s"}).ok(t)
		must(w.api.CreateAccount(t.Context(), "leaving"))(t)
		const secrets, volumes = "arn:aws:s3:::of-root/secret/*", "arn:aws:ec2:*:*:volume/*"
		for _, c := range []struct {
			denial object
			route  string
			body   object
		}{
			{deny(secrets, "s3:DeleteObject"), "POST /v1/bucket-keys/of-root/erase", nil},
			{deny("arn:aws:s3:::of-acme/a", "s3:DeleteObjectVersion"), "POST /v1/bucket-keys/of-acme/erase", nil},
			{deny(secrets, "s3:GetObject"), "POST /v1/bucket-signers/of-root", object{"prefix": "sec"}},
			{deny(volumes, "ec2:CreateSnapshot"), "POST /v1/schedules", nil},
			{deny("arn:aws:ec2:*:*:volume/"+other.volume, "ec2:CreateSnapshot"), "DELETE /v1/schedules/s", nil},
			{deny("arn:aws:ec2:*::snapshot/"+own.snapshot, "ec2:DeleteSnapshot"), "POST /v1/schedules", nil},
			{deny(volumes, "ec2:DeleteVolume"), "POST /v1/retentions", nil},
			{ifTagged(deny("*", "ec2:DeleteVolume")), "DELETE /v1/retentions/r", nil},
			{deny("arn:aws:iam::*:user/exec/boss", "iam:DeleteAccessKey"), "POST /v1/iam/import", object{"account": "root", "path": "/exec/"}},
			{ifTagged(deny("*", "iam:DeleteUser")), "DELETE /v1/iam/accounts/leaving", nil},
			{deny("arn:aws:elasticfilesystem:*:*:access-point/*", "elasticfilesystem:DeleteAccessPoint"), "DELETE /v1/files/" + f.id, nil},
			{deny("*", "backup:DeleteRecoveryPoint"), "DELETE /v1/files/" + f.id, nil},
		} {
			u := w.root.newUser(t, allow("*", "cairn:*"), c.denial)
			r := u.admin(t, c.route, c.body)
			assert.Equal(t, http.StatusForbidden, r.status, "%s: %s", c.route, r.body)
			assert.Contains(t, r.body, c.denial["Action"].([]string)[0], c.route)
			if strings.Contains(c.route, "/files/") {
				assert.True(t, u.efs(t, "DELETE", "file-systems/"+f.id).denied(t))
			}
		}

		elsewhere := w.root.newUser(t, allow("cairn:*"), deny("arn:aws:s3:::other/*", "s3:*"), deny("arn:aws:ec2:*:*:instance/*", "ec2:*"),
			deny("arn:aws:iam::*:user/exec/*", "iam:Attach*"), deny("*", "backup:*"))
		elsewhere.admin(t, "POST /v1/bucket-keys/"+newBucket(t, w, "", nil).name+"/erase").ok(t)
		elsewhere.admin(t, "POST /v1/iam/import", object{"account": "root", "path": "/staff/"}).ok(t)
		elsewhere.admin(t, "DELETE /v1/iam/accounts/leaving").ok(t)
		elsewhere.admin(t, "DELETE /v1/files/"+newFilesystem(t, w, "test", nil).id).ok(t)
		wildcard := w.root.newUser(t, allowAllBut("iam:*"))
		for _, c := range []struct {
			route string
			body  object
		}{
			{"POST /v1/schedules", object{"name": "s", "tag_key": "a", "tag_value": "b", "every_hours": 1, "keep": 1}},
			{"DELETE /v1/schedules/s", nil},
			{"POST /v1/retentions", object{"name": "r", "days": 1}},
			{"DELETE /v1/retentions/r", nil},
		} {
			require.Contains(t, wildcard.admin(t, c.route, c.body).body, "covers every account")
			elsewhere.admin(t, c.route, c.body).ok(t)
		}
	})

	t.Run("cairn:Read includes cairn:ReadAccount in each layer", func(t *testing.T) {
		const readOnly = "arn:aws:iam::aws:policy/ReadOnlyAccess"
		for boundary, u := range map[string]*principal{
			readOnly: w.root.newUser(t, allow("cairn:Read")), w.newPolicy(t, allow("cairn:Read")): w.userWith(t, "ReadOnlyAccess"),
		} {
			w.root.query(t, "iam", "PutUserPermissionsBoundary", "UserName", u.name, "PermissionsBoundary", boundary).ok(t)
			u.admin(t, "GET /v1/status").ok(t)
			volumes := u.admin(t, "GET /v1/volumes").ok(t).body
			require.Contains(t, volumes, own.volume)
			require.NotContains(t, volumes, other.volume)
		}
	})

	t.Run("the list of keys shows what IAM would", func(t *testing.T) {
		hidden := w.root.newUser(t)
		for _, grant := range []string{"*", "cairn:Read"} {
			u := w.root.newUser(t, allow(grant), deny("arn:aws:iam::*:user/"+hidden.name, "iam:*"), deny("arn:aws:iam::*:root", "iam:GetAccessKeyLastUsed"))
			var keys []client.AccessKey
			require.NoError(t, json.Unmarshal([]byte(u.admin(t, "GET /v1/iam/keys").ok(t).body), &keys))
			var ids []string
			for _, k := range keys {
				ids = append(ids, k.ID)
				require.Equal(t, k.Owner == "root", k.LastUsedHidden, k.Owner)
				require.True(t, !k.LastUsedHidden || k.LastUsed.IsZero() && k.LastUsedService == "")
			}
			require.Subset(t, ids, []string{u.keys.AccessKeyID, own.accessKey})
			require.NotContains(t, ids, hidden.keys.AccessKeyID)
			require.Equal(t, grant != "*", slices.Contains(ids, other.accessKey))
		}
	})

	t.Run("forwarded S3 requests are the caller's", func(t *testing.T) {
		u := w.root.newUser(t, allow("cairn:*"), deny("arn:aws:s3:::of-root/secret/*", "s3:PutObject"))
		const put = "POST /v1/s3?method=PUT&target="
		u.send(t, "cairn", put+"/of-root/open", "data").ok(t)
		require.True(t, u.send(t, "cairn", put+"/of-root/secret/a", "data").denied(t))
		require.True(t, u.send(t, "cairn", put+"/of-root/secret/a", "data", wire.ImportHeader, wire.Format(machine.Import{Source: "null", Null: true, Version: machine.VersionID{5: 1}})).denied(t))
		require.Contains(t, u.send(t, "cairn", "POST /v1/s3?method=GET&target=/missing%3Fversions", "", wire.ImportHeader, "x").body, "NoSuchBucket")
	})

	t.Run("a key that admits nobody can be reset", func(t *testing.T) {
		key := newKey(t, w, "test", object{})
		administrator := w.userWith(t, "CairnAdministratorAccess")
		require.True(t, administrator.admin(t, "POST /v1/keys/"+key.id+"/disable").denied(t))
		require.True(t, w.userWith(t, "AdministratorAccess").admin(t, "POST /v1/keys/"+key.id+"/reset-policy").denied(t))
		administrator.admin(t, "POST /v1/keys/"+key.id+"/reset-policy").ok(t)
		administrator.admin(t, "POST /v1/keys/"+key.id+"/disable").ok(t)
	})

	t.Run("the audit has the AWS action", func(t *testing.T) {
		find := func(account, name, resource string) (results []string) {
			for _, r := range must(w.api.SearchAudit(t.Context(), client.AuditQuery{Account: account, Name: name, Resource: resource}))(t).Records {
				results = append(results, r.Source+" "+r.Caller.UserName+" "+r.ErrorCode)
			}
			return results
		}
		v, refused, allowed := newVolume(t, w, "test", nil), w.root.newUser(t, allow("*"), deny("*", "ec2:DeleteVolume")), w.userWith(t, "CairnAdministratorAccess")
		require.True(t, refused.admin(t, "DELETE /v1/volumes/"+v.name).denied(t))
		allowed.admin(t, "DELETE /v1/volumes/"+v.name).ok(t)
		require.ElementsMatch(t, []string{"ec2.amazonaws.com " + refused.name + " AccessDenied", "ec2.amazonaws.com " + allowed.name + " "}, find("", "DeleteVolume", v.id))
		require.Len(t, find("", "DELETE /v1/volumes/{volume}", v.id), 2)

		must(w.api.CreateAccount(t.Context(), "audited"))(t)
		w.furnish(t, "audited")
		require.NoError(t, w.api.DeleteBucket(t.Context(), "of-audited"))
		require.Equal(t, []string{"s3.amazonaws.com admin "}, find("", "DeleteBucket", "of-audited"))
		require.Len(t, find("audited", "DeleteBucket", "of-audited"), 1)
	})

	t.Run("a tenant's explanation has the resource's policy", func(t *testing.T) {
		root := w.rootOf(t, "acme")
		const bucket = "arn:aws:s3:::of-acme"
		root.send(t, "s3", "PUT /of-acme?policy", document(onResource(object{"Sid": "KeepTheBucket", "Effect": "Deny", "Action": "s3:DeleteBucket"}, bucket))).ok(t)
		for u, shown := range map[*principal]bool{
			root.newUser(t, allow("*")): true, root.newUser(t, allow("s3:*")): false, w.userWith(t, "AdministratorAccess"): false,
		} {
			denied, page := u.explain(t, "s3:DeleteBucket", bucket)
			require.True(t, denied)
			require.Equal(t, shown, strings.Contains(page, "KeepTheBucket"), page)
		}
		require.Contains(t, root.console(t, "/explain?"+form("as", "arn:aws:iam::"+w.account+":root", "action", "s3:ListBucket", "resource", bucket)).body, "of your own account")
		require.Equal(t, http.StatusForbidden, root.admin(t, "POST /v1/iam/explain", object{}).status)
	})
}
