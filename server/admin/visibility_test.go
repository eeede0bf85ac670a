package admin_test

import (
	"net/http"
	"regexp"
	"slices"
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
		{"POST /v1/files/of-acme/restore", object{"path": "/", "dry_run": true}},
		{"POST /v1/volumes/" + other.volume + "/reservations", object{"step": "register", "host": "h", "key": "1"}},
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
	assert.Equal(t, http.StatusConflict, wildcard.admin(t, "POST /v1/files/of-acme/replication", object{"to": "of-root"}).status)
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

	filesystem := "/v1/files/" + must(w.api.GetFilesystem(t.Context(), "of-acme"))(t).ID
	assert.NotContains(t, wildcard.admin(t, "POST "+filesystem+"/replication", object{"to": "copy"}).ok(t).body, "acme")
	refused := wildcard.admin(t, "DELETE "+filesystem)
	assert.Equal(t, http.StatusConflict, refused.status)
	assert.NotContains(t, refused.body, "acme")

	wildcard.admin(t, "POST /v1/ranges/split", object{"name": "of-root", "key": "private"}).ok(t)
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
	for i, f := range all.Findings {
		service := strings.Split(f.Resource, ":")[2]
		u := w.root.newUser(t, allow("cairn:Read"), deny("*", service+":"+actions[service]))
		reduced := client.AccessFinding{Resource: f.Resource, Account: f.Account, Principal: "(hidden)", Via: "a rule that you may not read", Actions: []string{}}
		want := slices.Clone(all.Findings)
		want[i] = reduced
		assert.Equal(t, want, decoded[client.AccessReport](t, u.admin(t, "GET /v1/iam/findings")).Findings)
		assert.Equal(t, want[i:i+1], decoded[client.AccessReport](t, u.admin(t, "GET /v1/iam/findings?"+form("arn", f.Resource))).Findings)
	}
	withoutAllow := w.root.newUser(t, allowAllBut("s3:*", "kms:*", "elasticfilesystem:*", "iam:GetRole"))
	assert.NotContains(t, withoutAllow.admin(t, "GET /v1/iam/findings").ok(t).body, "TOPSECRET")

	query := object{"as": "acme", "action": "s3:ListBucket", "resource": "arn:aws:s3:::of-root"}
	assert.Contains(t, w.userWith(t, "CairnReadOnlyAccess").admin(t, "POST /v1/iam/explain", query).ok(t).body, "StringEquals")
	withoutS3 := w.root.newUser(t, allow("cairn:Read"), deny("*", "s3:*"))
	assert.NotRegexp(t, "StringEquals|TOPSECRET", withoutS3.admin(t, "POST /v1/iam/explain", query).ok(t).body)
}

func TestResourcePoliciesHideNoExposure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	number := must(w.api.CreateAccount(t.Context(), "acme"))(t).AccountID
	tenant := w.rootOf(t, "acme")
	const bucket = "arn:aws:s3:::pub"
	block := func(setting, value string) {
		tenant.send(t, "s3", "PUT /pub?publicAccessBlock",
			"<PublicAccessBlockConfiguration><"+setting+">"+value+"</"+setting+"></PublicAccessBlockConfiguration>").ok(t)
	}
	tenant.send(t, "s3", "PUT /pub", "").ok(t)
	block("BlockPublicPolicy", "false")
	tenant.send(t, "s3", "PUT /pub?policy", document(
		object{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": bucket + "/*"},
		object{"Effect": "Deny", "Principal": "*", "Action": "s3:GetBucketPolicy", "Resource": bucket},
	)).ok(t)
	block("RestrictPublicBuckets", "true")
	w.root.kms(t, "CreateKey", object{"BypassPolicyLockoutSafetyCheck": true, "Policy": document(
		object{"Effect": "Allow", "Principal": object{"AWS": number}, "Action": "kms:Decrypt", "Resource": "*"},
	)}).ok(t)

	all := must(w.api.AnalyzeAccess(t.Context(), "", ""))(t)
	require.Len(t, all.Findings, 2)
	query := object{"as": "anonymous", "action": "s3:GetObject", "resource": bucket + "/k"}
	for _, p := range []*principal{w.root, w.userWith(t, "CairnReadOnlyAccess"), w.userWith(t, "CairnAdministratorAccess"), w.root.newUser(t, allow("cairn:Read"))} {
		assert.Equal(t, *all, decoded[client.AccessReport](t, p.admin(t, "GET /v1/iam/findings")))
		assert.Len(t, decoded[client.AccessExplanation](t, p.admin(t, "POST /v1/iam/explain", query)).Policies, 1)
	}

	withoutS3 := w.root.newUser(t, allow("cairn:Read"), deny("*", "s3:*"))
	assert.Equal(t, []client.AccessFinding{{
		Resource: bucket, Account: "acme", Principal: "(hidden)", Public: true, Via: "a rule that you may not read", Actions: []string{}, BlockedBy: "RestrictPublicBuckets",
	}}, decoded[client.AccessReport](t, withoutS3.admin(t, "GET /v1/iam/findings?"+form("arn", bucket))).Findings)
	assert.Contains(t, withoutS3.console(t, "/public").ok(t).body, bucket)
}

func TestDeniedDescriptionsStayHidden(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	own := w.furnish(t, "root")
	w.root.admin(t, "PATCH /v1/files/of-root", object{"backup": true}).ok(t)
	w.root.query(t, "ec2", "CreateTags", "ResourceId.1", own.volume, "Tag.1.Key", "k", "Tag.1.Value", "private").ok(t)
	filesystem := func() *client.Filesystem { return must(w.api.GetFilesystem(t.Context(), "of-root"))(t) }

	u := w.root.newUser(t, allow("*"), deny("*", "elasticfilesystem:DescribeBackupPolicy"))
	for _, r := range []reply{u.admin(t, "GET /v1/files/of-root"), u.admin(t, "POST /v1/files", object{"name": "of-root"})} {
		f := decoded[client.Filesystem](t, r)
		assert.Nil(t, f.Backup)
		assert.Equal(t, []string{"backup"}, f.Hidden)
	}
	page := "/filesystems/" + filesystem().ID
	assert.Contains(t, u.console(t, page).ok(t).body, "Hidden by a policy")
	u.console(t, page+"/settings", "throughput", "elastic", "trash", "1", "daily", "keep").ok(t)
	assert.True(t, filesystem().Backup.Enabled)
	u.console(t, page+"/settings", "throughput", "elastic", "daily", "off").ok(t)
	assert.False(t, filesystem().Backup.Enabled)

	u = w.root.newUser(t, allow("*"), deny("*", "elasticfilesystem:Describe*", "ec2:Describe*", "kms:DescribeKey"))
	assert.Equal(t, http.StatusConflict, u.admin(t, "POST /v1/files", object{"name": "of-root"}).status)
	u.admin(t, "POST /v1/files", object{"name": "new"}).ok(t)
	assert.NotContains(t, u.admin(t, "PATCH /v1/volumes/"+own.volume, object{"size_gib": 2}).ok(t).body, "private")
	assert.NotContains(t, u.admin(t, "POST /v1/keys/"+own.key+"/rotate").ok(t).body, "of-root")
	named := w.userWith(t, "CairnAdministratorAccess")
	assert.Contains(t, named.admin(t, "PATCH /v1/volumes/"+own.volume, object{"size_gib": 3}).ok(t).body, "private")
	assert.Contains(t, named.admin(t, "POST /v1/keys/"+own.key+"/rotate").ok(t).body, "of-root")

	reader := w.userWith(t, "ReadOnlyAccess")
	id := filesystem().ID
	for deadline := time.Now().Add(time.Minute); !strings.Contains(reader.admin(t, "GET /metrics").ok(t).body, id); time.Sleep(50 * time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "the filesystem has no series")
	}
	assert.NotContains(t, u.admin(t, "GET /metrics").ok(t).body, id)
}

func TestDenialByResourceAccountHoldsInLists(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	number := must(w.api.CreateAccount(t.Context(), "acme"))(t).AccountID
	own := w.furnish(t, "root")
	other := w.furnish(t, "acme")
	denial := deny("*", "*")
	denial["Condition"] = object{"StringEquals": object{"aws:ResourceAccount": number}}
	u := w.root.newUser(t, allow("cairn:*"), denial)
	named := w.userWith(t, "CairnReadOnlyAccess")

	for _, path := range []string{
		"audit?account=acme", "audit?account=" + number, "iam/findings?account=acme", "iam/findings?account=" + number, "keys?account=acme",
		"volumes/" + other.volume, "volumes/" + other.volume + "/reservations", "files/of-acme",
	} {
		assert.True(t, u.admin(t, "GET /v1/"+path).denied(t), path)
		named.admin(t, "GET /v1/"+path).ok(t)
	}
	for path, ids := range map[string][2]string{
		"volumes": {own.volume, other.volume}, "snapshots": {own.snapshot, other.snapshot}, "keys": {own.key, other.key},
		"files": {"of-root", "of-acme"}, "buckets": {"of-root", "of-acme"}, "usage/buckets": {"of-root", "of-acme"},
		"bucket-keys": {"of-root", "of-acme"}, "ranges": {"of-root", "of-acme"},
	} {
		list := u.admin(t, "GET /v1/"+path).ok(t).body
		assert.Contains(t, list, ids[0], path)
		assert.NotContains(t, list, ids[1], path)
		assert.Contains(t, named.admin(t, "GET /v1/"+path).ok(t).body, ids[1], path)
	}
	u.admin(t, "GET /v1/audit?account=root").ok(t)
}

func TestExplanationBlamesTheLayerThatRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	own := w.furnish(t, "root")
	u := w.userWith(t, "CairnAdministratorAccess")
	w.root.query(t, "iam", "PutUserPermissionsBoundary", "UserName", u.name, "PermissionsBoundary", w.newPolicy(t, allowAllBut("ec2:Delete*"))).ok(t)

	const reason = "because no permissions boundary allows"
	refusal := u.console(t, "/volumes/"+own.volume+"/delete", "confirm", own.volume).body
	require.Contains(t, refusal, reason)
	link := regexp.MustCompile(`href="(/explain\?[^"]+)`).FindStringSubmatch(refusal)
	require.NotNil(t, link, refusal)
	assert.Contains(t, u.console(t, link[1]).ok(t).body, reason)
}

func TestSessionWithoutMFAIsToldHowToOperate(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	session := &principal{world: w, keys: w.userWith(t, "CairnAdministratorAccess").query(t, "sts", "GetSessionToken").ok(t).keys()}
	r := session.admin(t, "POST /v1/scrub", object{})
	assert.True(t, r.denied(t))
	assert.Contains(t, r.body, "GetSessionToken with an MFA code")
}
