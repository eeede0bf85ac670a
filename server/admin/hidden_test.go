package admin_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestChangesDoNotReadOtherAccounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	own := w.furnish(t, "root")
	other := w.furnish(t, "acme")
	tenant := w.rootOf(t, "acme")
	tenant.query(t, "ec2", "CreateTags", "ResourceId.1", other.volume, "Tag.1.Key", "k", "Tag.1.Value", "private").ok(t)
	tenant.send(t, "s3", "PUT /of-acme/private", "x").ok(t)
	w.root.admin(t, "POST /v1/files/of-acme/snapshots", object{"name": "s"}).ok(t)
	wildcard := w.userWith(t, "AdministratorAccess")
	named := w.userWith(t, "CairnAdministratorAccess")

	for _, c := range []struct {
		route string
		body  object
	}{
		{"POST /v1/volumes", object{"name": "a", "from": other.snapshot}},
		{"POST /v1/volumes", object{"name": "b", "from": other.volume}},
		{"POST /v1/files/of-root/shares", object{"name": "s", "from": object{"filesystem": "of-acme", "snapshot": "s", "path": "/"}}},
		{"POST /v1/files/of-acme/replication", object{"to": "of-root"}},
		{"POST /v1/files/of-acme/restore", object{"path": "/", "dry_run": true}},
		{"POST /v1/volumes/" + other.volume + "/reservations", object{"action": "register", "host": "h", "key": "1"}},
		{"POST /v1/buckets/of-acme/replication/retry", nil},
		{"POST /v1/bucket-signers/of-acme", nil},
		{"POST /v1/ranges/split", object{"name": "of-acme", "key": "m"}},
		{"POST /v1/ranges/merge", object{"name": "of-acme", "key": "m"}},
		{"POST /v1/restore/check", nil},
	} {
		r := wildcard.admin(t, c.route, c.body)
		assert.Regexp(t, `names cairn: actions|not found|does not exist`, r.body, c.route)
		assert.Contains(t, []int{http.StatusForbidden, http.StatusNotFound}, r.status, "%s: %s", c.route, r.body)
		r = named.admin(t, c.route, c.body)
		assert.NotEqual(t, http.StatusForbidden, r.status, "%s: %s", c.route, r.body)
	}
	const put = "POST /v1/s3?account=acme&method=PUT&target=/of-acme/copy"
	assert.True(t, wildcard.send(t, "cairn", put, "", "X-Amz-Copy-Source", "/of-acme/private").denied(t))
	wildcard.admin(t, "POST /v1/volumes", object{"name": "own", "from": own.snapshot}).ok(t)
	assert.Equal(t, http.StatusConflict, wildcard.admin(t, "POST /v1/files", object{"name": "of-acme", "account": "acme"}).status)

	for route, body := range map[string]object{
		"PATCH /v1/volumes/" + other.volume:                   {"size_gib": 2},
		"POST /v1/volumes/" + other.volume + "/snapshots":     nil,
		"POST /v1/keys/" + other.key + "/rotate?account=acme": nil,
	} {
		assert.NotRegexp(t, "acme|private", wildcard.admin(t, route, body).ok(t).body, route)
	}

	wildcard.admin(t, "POST /v1/ranges/split", object{"name": "of-root", "key": "private"}).ok(t)
	withoutList := w.root.newUser(t, allow("*"), deny("*", "s3:ListBucket"))
	assert.NotContains(t, withoutList.admin(t, "POST /v1/ranges/split", object{"name": "of-root", "key": "x"}).ok(t).body, "private")
}

func TestMetricsHideOtherAccountsBuckets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	owners := map[string]*principal{"of-root": w.root, "of-acme": w.rootOf(t, "acme")}
	for name, owner := range owners {
		owner.send(t, "s3", "PUT /"+name, "").ok(t)
		owner.send(t, "s3", "PUT /"+name+"?metrics&id=all", "<MetricsConfiguration><Id>all</Id></MetricsConfiguration>").ok(t)
	}
	named := w.userWith(t, "CairnReadOnlyAccess")
	confined := w.userWith(t, "ReadOnlyAccess")
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		for name, owner := range owners {
			owner.send(t, "s3", "PUT /"+name+"/k", "x").ok(t)
		}
		all := named.admin(t, "GET /metrics").ok(t).body
		own := confined.admin(t, "GET /metrics").ok(t).body
		require.NotContains(t, own, "of-acme")
		if strings.Contains(all, `bucket="of-acme"`) && strings.Contains(own, `bucket="of-root"`) {
			return
		}
		require.True(t, time.Now().Before(deadline), "the buckets have no series")
	}
}

func TestAnalysisHidesPoliciesThatAreDenied(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	number := must(w.api.CreateAccount(t.Context(), "acme"))(t).AccountID
	own := w.furnish(t, "root")
	filesystem := must(w.api.GetFilesystem(t.Context(), "of-root"))(t).ID
	shared := func(action, resource string) object {
		s := object{"Effect": "Allow", "Principal": object{"AWS": number}, "Action": action, "Condition": object{"StringEquals": object{"aws:Referer": "TOPSECRET"}}}
		if resource != "" {
			s["Resource"] = resource
		}
		return s
	}
	w.root.send(t, "s3", "PUT /of-root?policy", document(shared("s3:ListBucket", "arn:aws:s3:::of-root"))).ok(t)
	ownAccount := object{"Effect": "Allow", "Principal": object{"AWS": w.account}, "Action": "kms:*", "Resource": "*"}
	w.root.kms(t, "PutKeyPolicy", object{"KeyId": own.key, "PolicyName": "default", "Policy": document(ownAccount, shared("kms:Decrypt", "*"))}).ok(t)
	w.root.efs(t, "PUT", "file-systems/"+filesystem+"/policy", object{"Policy": document(shared("elasticfilesystem:ClientMount", "*"))}).ok(t)
	w.root.query(t, "iam", "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", document(shared("sts:AssumeRole", ""))).ok(t)
	w.root.query(t, "ec2", "ModifySnapshotAttribute", "SnapshotId", own.snapshot, "Attribute", "createVolumePermission", "OperationType", "add", "UserId.1", number).ok(t)

	all := decoded[client.AccessReport](t, w.userWith(t, "ReadOnlyAccess").admin(t, "GET /v1/iam/findings"))
	require.Len(t, all.Findings, 5)
	require.Equal(t, all, decoded[client.AccessReport](t, w.userWith(t, "CairnReadOnlyAccess").admin(t, "GET /v1/iam/findings?account=root")))
	actions := map[string]string{
		"s3": "GetBucketPolicy", "kms": "GetKeyPolicy", "elasticfilesystem": "DescribeFileSystemPolicy", "iam": "GetRole", "ec2": "DescribeSnapshotAttribute",
	}
	for _, f := range all.Findings {
		service := strings.Split(f.Resource, ":")[2]
		u := w.root.newUser(t, allow("cairn:Read"), deny("*", service+":"+actions[service]))
		r := u.admin(t, "GET /v1/iam/findings")
		assert.NotContains(t, r.body, f.Resource)
		assert.Contains(t, r.body, "some findings are hidden")
		assert.Len(t, decoded[client.AccessReport](t, r).Findings, 4)
		assert.True(t, u.admin(t, "GET /v1/iam/findings?"+form("arn", f.Resource)).denied(t), f.Resource)
	}

	query := object{"as": "acme", "action": "s3:ListBucket", "resource": "arn:aws:s3:::of-root"}
	assert.Contains(t, w.userWith(t, "CairnReadOnlyAccess").admin(t, "POST /v1/iam/explain", query).ok(t).body, "StringEquals")
	withoutS3 := w.root.newUser(t, allow("cairn:Read"), deny("*", "s3:*"))
	assert.NotRegexp(t, "StringEquals|TOPSECRET", withoutS3.admin(t, "POST /v1/iam/explain", query).ok(t).body)
}
