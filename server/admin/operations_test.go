package admin_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/server/admin"
)

// needy is a call of the admin API, with the actions that docs/reference/permissions.md says it needs on
// its target. An action that ends in /* is needed on all that the target contains, and one that ends in * on all that its ARN matches.
//
// In body and console, NAME and ID are the target's, and NEW is an unused name. A path in console
// with a query is a form.
type needy struct {
	route   string
	on      resourceType
	needs   string
	body    string
	console string
}

// allOf is the type of a listing's target, or of what a call creates.
func allOf(arn string) resourceType {
	return func(_ *testing.T, w *world, _ string, _ object) target {
		return target{"none", "none", strings.ReplaceAll(arn, "ACCOUNT", w.account)}
	}
}

// backedUp makes resources that are in the newest off-site point.
func backedUp(kind resourceType) resourceType {
	return func(t *testing.T, w *world, env string, statement object) target {
		x := kind(t, w, env, statement)
		w.point = must(w.api.RunOffsite(t.Context(), nil))(t).ID
		return x
	}
}

func deletedVolume(t *testing.T, w *world, env string, _ object) target {
	x := newVolume(t, w, env, nil)
	w.root.admin(t, "DELETE /v1/volumes/"+x.id+"?keep_days=1").ok(t)
	return x
}

func deletedSnapshot(t *testing.T, w *world, env string, _ object) target {
	x := newSnapshot(t, w, env, nil)
	w.root.admin(t, "DELETE /v1/snapshots/"+x.id+"?keep_days=1").ok(t)
	return x
}

// with makes resources on which the root user has made a call.
func with(kind resourceType, route, body string) resourceType {
	return func(t *testing.T, w *world, env string, _ object) target {
		x := kind(t, w, env, nil)
		needy{route: route, body: body}.viaAdmin(t, w.root, x).ok(t)
		return x
	}
}

func exposedBucket(t *testing.T, w *world, env string, _ object) target {
	x := with(newFilesystem, "POST /v1/files/{fs}/buckets", `{"bucket": "NAME", "path": "/", "uid": 0, "gid": 0}`)(t, w, env, nil)
	return target{x.name, x.name, "arn:aws:s3:::" + x.name}
}

var (
	anything    = allOf("*")
	allBuckets  = allOf("arn:aws:s3:::*")
	allFiles    = allOf("arn:aws:elasticfilesystem:us-east-1:ACCOUNT:file-system/*")
	newVolumes  = allOf("arn:aws:ec2:us-east-1:ACCOUNT:volume/*")
	everyVolume = allOf("arn:aws:ec2:us-east-1:*:volume/* arn:aws:ec2:us-east-1::snapshot/*")
	snapshots   = allOf("arn:aws:ec2:us-east-1::snapshot/*")
	rootUser    = allOf("arn:aws:iam::ACCOUNT:root")
)

// In needs, efs stands for elasticfilesystem.
var needies = []needy{
	{"GET /v1/volumes", anything, "ec2:DescribeVolumes", "", "/volumes"},
	{"POST /v1/volumes", newVolumes, "ec2:CreateVolume", `{"name": "NEW", "size_gib": 1}`, "/new/volume?name=NEW&size=1&type=gp3"},
	{"PATCH /v1/volumes/{volume}", newVolume, "ec2:ModifyVolume", `{"size_gib": 2}`, "/volumes/ID/resize?size=3"},
	{"DELETE /v1/volumes/{volume}", newVolume, "ec2:DeleteVolume", "", "/volumes/ID/delete?confirm=NAME"},
	{"GET /v1/volumes/{volume}", anything, "ec2:DescribeVolumes", "", ""},
	{"GET /v1/volumes/{volume}/reservations", anything, "ec2:DescribeVolumes", "", ""},
	{"GET /v1/volumes/{volume}/content", anything, "ec2:DescribeVolumes", "", ""},
	{"POST /v1/volumes/{volume}/restore", deletedVolume, "ec2:RestoreVolumeFromRecycleBin", "", "/volumes/ID/undelete?submit=on"},
	{"POST /v1/volumes/{volume}/revert", with(newVolume, "POST /v1/volumes/{volume}/snapshots", `{"name": "s"}`), "ec2:ClientWrite", `{"snapshot": "s"}`, ""},
	{"POST /v1/volumes/{volume}/disconnect", newVolume, "ec2:DetachVolume", "", ""},
	{"POST /v1/volumes/{volume}/reservations", newVolume, "ec2:ClientWrite", `{"step": "register", "host": "h", "key": "0x1"}`, ""},
	{"POST /v1/volume-certificates", anything, "ec2:CreateClientCertificate", "{}", ""},

	{"GET /v1/snapshots", anything, "ec2:DescribeSnapshots", "", ""},
	{"POST /v1/snapshots", snapshots, "ebs:StartSnapshot", `{"token": "NEW", "size_gib": 1}`, ""},
	{"POST /v1/snapshots/{id}/complete", newSnapshot, "ebs:CompleteSnapshot", "", ""},
	{"GET /v1/snapshots/{id}/blocks", newSnapshot, "ebs:ListSnapshotBlocks", "", ""},
	{"GET /v1/snapshots/{id}/chunks/{chunk}", newSnapshot, "ebs:GetSnapshotBlock", "", ""},
	{"PUT /v1/snapshots/{id}/chunks/{chunk}", newSnapshot, "ebs:PutSnapshotBlock", "", ""},
	{"DELETE /v1/snapshots/{id}", newSnapshot, "ec2:DeleteSnapshot", "", "/snapshots/ID/delete?confirm=s"},
	{"POST /v1/snapshots/{id}/restore", deletedSnapshot, "ec2:RestoreSnapshotFromRecycleBin", "", ""},
	{"POST /v1/schedules", everyVolume, "ec2:DeleteSnapshot*", "{}", ""},
	{"DELETE /v1/schedules/{name}", everyVolume, "ec2:DeleteSnapshot*", "", ""},
	{"POST /v1/retentions", everyVolume, "ec2:DeleteSnapshot*", "{}", ""},
	{"DELETE /v1/retentions/{name}", everyVolume, "ec2:DeleteSnapshot*", "", ""},

	{"GET /v1/files", allFiles, "efs:DescribeFileSystems", "", "/filesystems"},
	{"GET /v1/nfs-exports", allFiles, "efs:DescribeFileSystems", "", ""},
	{"GET /v1/files/{fs}", newFilesystem, "efs:DescribeFileSystems", "", "/filesystems/ID"},
	{"PATCH /v1/files/{fs}", newFilesystem, "efs:UpdateFileSystem efs:PutBackupPolicy", `{"trash_days": 2, "backup": true}`, ""},
	{"DELETE /v1/files/{fs}", newFilesystem, "efs:DeleteFileSystem", "", "/filesystems/ID/delete?confirm=NAME"},
	{"GET /v1/files/{fs}/sessions", newFilesystem, "efs:DescribeFileSystems", "", ""},
	{"GET /v1/files/{fs}/space", newFilesystem, "efs:DescribeFileSystems", "", ""},
	{"GET /v1/files/{fs}/users", newFilesystem, "efs:DescribeFileSystems", "", ""},
	{"GET /v1/files/{fs}/directories", newFilesystem, "efs:ClientMount efs:ClientRootAccess", "", "/filesystems/ID/usage"},
	{"PATCH /v1/files/{fs}/limits", newFilesystem, "efs:UpdateFileSystem", `{"path": "/", "max_inodes": 100}`, ""},
	{"GET /v1/files/{fs}/nfs", newFilesystem, "efs:DescribeFileSystemPolicy", "", "/filesystems/ID/nfs"},
	{
		"PATCH /v1/files/{fs}/nfs", newFilesystem, "efs:PutFileSystemPolicy efs:UpdateFileSystem",
		`{"enabled": true, "allow": [{"network": "192.0.2.0/24"}]}`, "/filesystems/ID/nfs/allow?network=198.51.100.0/24",
	},
	{"GET /v1/files/{fs}/trash", newFilesystem, "efs:ClientMount efs:ClientRootAccess", "", "/filesystems/ID/trash"},
	{"DELETE /v1/files/{fs}/trash", newFilesystem, "efs:ClientWrite efs:ClientRootAccess efs:UpdateFileSystem", "", "/filesystems/ID/trash/empty?confirm=NAME"},
	{"POST /v1/files/{fs}/restore", newFilesystem, "efs:Restore efs:ClientWrite", `{"path": "/a"}`, "/filesystems/ID/trash/restore?path=/a&submit=on"},
	{"POST /v1/files/{fs}/restore", newFilesystem, "efs:Restore efs:ClientWrite efs:ClientMount efs:ClientRootAccess", `{"path": "/", "dry_run": true}`, ""},
	{"GET /v1/files/{fs}/buckets", newFilesystem, "efs:DescribeFileSystems", "", ""},
	{"POST /v1/files/{fs}/buckets", newFilesystem, "efs:ClientMount efs:ClientWrite efs:ClientRootAccess", `{"bucket": "NEW", "path": "/", "uid": 0, "gid": 0}`, ""},
	{"DELETE /v1/files/{fs}/buckets/{bucket}", exposedBucket, "s3:DeleteBucket", "", ""},
	{"POST /v1/files/{fs}/replication", newFilesystem, "efs:CreateReplicationConfiguration efs:ReplicationRead", `{"to": "NEW"}`, ""},
	{"DELETE /v1/files/{fs}/replication", newFilesystem, "efs:DeleteReplicationConfiguration", "", ""},
	{"GET /v1/files/{fs}/snapshots", newFilesystem, "efs:DescribeFileSystems", "", "/filesystems/ID/snapshots"},
	{"POST /v1/files/{fs}/snapshots", newFilesystem, "efs:Backup", `{"name": "NEW"}`, "/filesystems/ID/snapshots/new?name=NEW"},
	{"DELETE /v1/files/{fs}/snapshots/{snapshot}", newFilesystem, "efs:Backup backup:DeleteRecoveryPoint", "", ""},
	{"GET /v1/files/{fs}/shares", newFilesystem, "efs:DescribeAccessPoints", "", ""},
	{"POST /v1/files/{fs}/shares", newFilesystem, "efs:CreateAccessPoint", `{"name": "NEW"}`, ""},
	{"DELETE /v1/files/{fs}/shares/{share}", with(newFilesystem, "POST /v1/files/{fs}/shares", `{"name": "s"}`), "efs:ClientWrite efs:ClientRootAccess", "", ""},

	{"GET /v1/buckets", allBuckets, "s3:ListAllMyBuckets", "", ""},
	{"GET /v1/usage/buckets", allBuckets, "s3:ListAllMyBuckets", "", ""},
	{"GET /v1/bucket-keys", allBuckets, "s3:ListAllMyBuckets", "", ""},
	{"DELETE /v1/buckets/{bucket}", newBucket, "s3:DeleteBucket", "", "/buckets/ID/delete?confirm=NAME"},
	{"GET /v1/usage/buckets/{bucket}", newBucket, "s3:ListBucket", "", ""},
	{"GET /v1/buckets/{bucket}/size", newBucket, "s3:ListBucket", "", "/buckets/ID/usage"},
	{"GET /v1/buckets/{bucket}/replication", newBucket, "s3:GetReplicationConfiguration", "", ""},
	{"POST /v1/buckets/{bucket}/replication/retry", newBucket, "s3:PutReplicationConfiguration", "", "/buckets/ID/replication/retry?submit=on"},
	{"GET /v1/buckets/{bucket}/lifecycle", newBucket, "s3:GetLifecycleConfiguration", "", ""},
	{"POST /v1/buckets/{bucket}/lifecycle/run", newBucket, "s3:PutLifecycleConfiguration", "", ""},
	{"POST /v1/buckets/{bucket}/lifecycle/preview", newBucket, "s3:GetLifecycleConfiguration s3:ListBucket s3:ListBucketVersions", "{}", "/buckets/ID/lifecycle/preview"},
	{"POST /v1/bucket-keys/{bucket}/{action}", newBucket, "s3:PutEncryptionConfiguration s3:DeleteObject/* s3:DeleteObjectVersion/*", "", ""},
	{"GET /v1/bucket-signers/{bucket}", newBucket, "s3:GetBucketPolicy", "", ""},
	{"POST /v1/bucket-signers/{bucket}", newBucket, "s3:PutBucketPolicy s3:GetObject/*", "{}", ""},
	{"DELETE /v1/bucket-signers/{bucket}/{id}", newBucket, "s3:PutBucketPolicy", "", ""},
	{"POST /v1/ranges/split", newBucket, "s3:ListBucket", `{"name": "NAME", "key": "k"}`, ""},
	{"POST /v1/ranges/merge", newBucket, "s3:ListBucket", `{"name": "NAME", "key": "k"}`, ""},
	{"POST /v1/ranges/move", newBucket, "s3:ListBucket", `{"name": "NAME", "group": 1000}`, ""},

	{"GET /v1/keys", anything, "kms:ListKeys", "", "/kms"},
	{"POST /v1/keys", anything, "kms:CreateKey", "{}", ""},
	{"DELETE /v1/keys/{key}", newKey, "kms:ScheduleKeyDeletion", "", ""},
	{"GET /v1/audit", anything, "cloudtrail:LookupEvents", "", ""},

	{
		"POST /v1/offsite/restore", backedUp(newBucket), "s3:ListBucket s3:ListBucketVersions s3:GetObject/* s3:GetObjectVersion/* s3:GetObjectTagging/*",
		`{"kind": "bucket", "name": "NAME", "new_name": "NEW"}`, "/operations/points/POINT/restore?kind=bucket&name=NAME?name=NEW",
	},
	{
		"POST /v1/offsite/restore", backedUp(newVolume), "ec2:ClientRead",
		`{"kind": "volume", "name": "NAME", "new_name": "NEW"}`, "/operations/points/POINT/restore?kind=volume&name=NAME?name=NEW",
	},
	{
		"POST /v1/offsite/restore", backedUp(newFilesystem), "efs:Restore efs:ClientMount efs:ClientRootAccess",
		`{"kind": "filesystem", "name": "NAME", "new_name": "NEW"}`, "/operations/points/POINT/restore?kind=filesystem&name=NAME?name=NEW",
	},
	{"GET /v1/offsite/points", rootUser, "iam:CreateAccessKey", "", "/operations/points"},
	{"GET /v1/offsite/points/{point}", rootUser, "iam:CreateAccessKey", "", ""},
	{"POST /v1/offsite/run", rootUser, "iam:CreateAccessKey", "{}", ""},
	{"POST /v1/offsite/forget", rootUser, "iam:CreateAccessKey", "", ""},
	{"POST /v1/offsite/forget-excluded", rootUser, "iam:CreateAccessKey", "", ""},
	{"POST /v1/iam/accounts", rootUser, "iam:CreateAccessKey", `{"name": "NEW"}`, "/new/account?name=NEW"},
	{"DELETE /v1/iam/accounts/{name}", rootUser, "iam:CreateAccessKey", "", ""},
	{"POST /v1/iam/keys", rootUser, "iam:CreateAccessKey", `{"account": "none"}`, ""},
	{"POST /v1/iam/keys/import", rootUser, "iam:CreateAccessKey", `{"account": "none"}`, ""},
	{"DELETE /v1/iam/keys/{id}", rootUser, "iam:CreateAccessKey", "", ""},
	{"POST /v1/iam/mfa", rootUser, "iam:CreateAccessKey", `{"account": "none"}`, ""},
	{"DELETE /v1/iam/mfa/{account}", rootUser, "iam:CreateAccessKey", "", ""},
	{"POST /v1/iam/import", rootUser, "iam:CreateAccessKey", `{"account": "none"}`, ""},
	{"POST /v1/targets", rootUser, "iam:CreateAccessKey", "{}", ""},
	{"POST /v1/s3", rootUser, "iam:CreateAccessKey", "", ""},
}

// elsewhere are the routes whose operations [operations] draws.
var elsewhere = []string{"POST /v1/volumes/{volume}/snapshots", "POST /v1/files", "POST /v1/buckets", "POST /v1/keys/{key}/{action}"}

// ofTheCluster matches the routes that no action on one resource decides: those about the cluster, and those that
// only leave out what the caller may not read.
var ofTheCluster = regexp.MustCompile(`^/$| /(healthz|readyz|metrics|debug)| /v1/(` +
	`status|nodes|zones|doctor|census|durability|usage$|load|history|trace|jobs|scrub|plan|apply|recover|disks|upgrade|backup|restore|token|metrics-token|ca|identity|` +
	`bucket-keys/rewrap|offsite/(kit|verify)|targets/|iam/accounts/\{name\}/|iam/findings|iam/explain)|^GET /v1/(ranges|schedules|retentions|targets|iam/accounts|iam/keys)$`)

func TestEveryOperationIsDrawn(t *testing.T) {
	for _, pattern := range admin.RoutePatterns(t) {
		drawn := slices.ContainsFunc(needies, func(n needy) bool { return n.route == pattern }) || slices.Contains(elsewhere, pattern)
		assert.NotEqual(t, drawn, ofTheCluster.MatchString(pattern), "add %s to needies", pattern)
	}
}

func (p *principal) fill(text string, x target) string {
	return strings.NewReplacer(
		"NAME", x.name, "ID", x.id, "NEW", p.newName(), "POINT", p.point,
		"{volume}", x.id, "{fs}", x.name, "{bucket}", x.name, "{key}", x.id, "{id}", x.id, "{name}", x.name, "{account}", x.name,
		"{point}", "none", "{chunk}", "0", "{share}", "s", "{snapshot}", "s", "{action}", "erase",
	).Replace(text)
}

func (n needy) viaAdmin(t *testing.T, p *principal, x target) reply {
	return p.send(t, "cairn", p.fill(n.route, x)+"?days=7", p.fill(n.body, x))
}

func (n needy) viaConsole(t *testing.T, p *principal, x target) reply {
	path := p.fill(n.console, x)
	cut := strings.LastIndex(path, "?")
	if cut < 0 {
		return p.console(t, path)
	}
	return p.console(t, path[:cut], strings.FieldsFunc(path[cut+1:], func(r rune) bool { return r == '&' || r == '=' })...)
}

// lateDenial matches a denial in a response with the status 200: at the end of a stream of progress, or in a card of a page.
var lateDenial = regexp.MustCompile(`(?ims)(^\{"error":|<html).*is not authorized`)

// refused reports a denial. A call may fail otherwise once it is allowed.
func (r reply) refused(t *testing.T) bool {
	t.Helper()
	require.Less(t, r.status, 500, r.body)
	return r.status == http.StatusForbidden || lateDenial.MatchString(r.body)
}

// need is an action on a resource, with the keys that explain it.
type need struct {
	action, resource string
	keys             []string
}

func (n needy) needsOn(x target) (needs []need) {
	for action := range strings.FieldsSeq(strings.ReplaceAll(n.needs, "efs:", "elasticfilesystem:")) {
		for arn := range strings.FieldsSeq(x.arn) {
			q := need{action: strings.TrimRight(action, "/*"), resource: arn}
			if strings.HasSuffix(action, "/*") {
				q.resource += "/*"
			}
			if strings.HasSuffix(action, "*") {
				q.keys = []string{"key1", "cairn:EveryResource=true"}
			}
			needs = append(needs, q)
		}
	}
	return needs
}

// Most of these operations have no twin in the AWS APIs, so the reference is IAM's decision about the actions that they need.
func TestEveryOperationAgreesWithIAM(t *testing.T) {
	t.Parallel()
	random := seeded(t)
	w := newWorld(t, withOffsite(t))
	user := w.root.newUser(t)
	for _, n := range needies {
		d := drawer{Rand: random, narrow: true}
		x := n.on(t, w, pick(d, "prod", "test"), nil)
		needs := n.needsOn(x)
		check := func(want bool, policy []object) {
			story := n.route + " on " + x.arn + " with " + document(policy...)
			assert.Equal(t, want, n.viaAdmin(t, user, x).refused(t), story)
			if n.console != "" {
				assert.Equal(t, want, n.viaConsole(t, user, x).refused(t), "console: "+story)
			}
		}
		for _, q := range needs {
			policy := []object{allow("*"), deny(q.resource, q.action)}
			user.setPolicy(t, policy...)
			check(true, policy)
		}

		drawn := pick(d, needs...)
		d.action = drawn.action
		d.arns = []string{drawn.resource}
		policy := d.policy()
		user.setPolicy(t, policy...)
		check(slices.ContainsFunc(needs, func(q need) bool {
			denied, _ := user.explain(t, q.action, q.resource, q.keys...)
			return denied
		}), policy)
	}
}
