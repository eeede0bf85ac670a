package admin_test

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server"
)

// restoreAs restores a bucket from the newest point.
func restoreAs(t *testing.T, p *principal, name, prefix string) (copied string, r reply) {
	copied = p.newName()
	request := client.OffsiteRestoreRequest{Kind: "bucket", Name: name, Path: prefix, NewName: copied}
	return copied, p.send(t, "cairn", "POST /v1/offsite/restore", toJSON(request))
}

func TestARestoreRunsAsItsCaller(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withOffsite(t))
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	w.furnish(t, "acme")
	w.root.send(t, "s3", "PUT /payroll", "").ok(t)
	w.root.send(t, "s3", "PUT /payroll/hr/salaries", "secret").ok(t)
	w.root.send(t, "s3", "PUT /payroll/open/menu", "soup").ok(t)
	point := must(w.api.RunOffsite(t.Context(), nil))(t).ID
	u := w.root.newUser(t, allow("*"), deny("arn:aws:s3:::payroll/hr/*", "s3:GetObject*"), denyIf("s3:ListBucket*", "StringLike", "s3:prefix", "hr/*"))

	copied, r := restoreAs(t, u, "payroll", "")
	require.True(t, r.refused(t), r.body)
	require.Equal(t, http.StatusNotFound, w.root.send(t, "s3", "HEAD /"+copied, "").status)

	copied, r = restoreAs(t, u, "payroll", "open/")
	require.False(t, r.refused(t), r.body)
	require.Equal(t, "soup", u.send(t, "s3", "GET /"+copied+"/open/menu", "").ok(t).body)
	records := toJSON(must(w.api.SearchAudit(t.Context(), client.AuditQuery{Name: "POST /v1/offsite/restore", User: u.name}))(t).Records)
	require.Contains(t, records, `"arn:aws:s3:::payroll"`)
	require.Contains(t, records, `"arn:aws:s3:::`+copied+`"`)

	t.Run("it needs what a copy of the tags would", func(t *testing.T) {
		for _, denial := range []object{deny("*", "s3:PutObjectTagging"), denyIf("s3:PutObject", "StringEquals", "s3:RequestObjectTag/class", "public")} {
			_, r := restoreAs(t, w.root.newUser(t, allow("*"), denial), "payroll", "")
			require.True(t, r.refused(t), r.body)
		}
	})

	t.Run("an operator who may make no root key restores too", func(t *testing.T) {
		bound := w.root.newUser(t, allow("cairn:*"), deny("*", "iam:*"))
		require.Contains(t, bound.admin(t, "GET /v1/offsite/points").ok(t).body, point)
		copied, _ := restoreAs(t, bound, "payroll", "open/")
		require.Equal(t, "soup", u.send(t, "s3", "GET /"+copied+"/open/menu", "").ok(t).body)
		_, r := restoreAs(t, w.userWith(t, "PowerUserAccess"), "payroll", "open/")
		require.True(t, r.refused(t), r.body)
	})

	t.Run("a denial in today's bucket policy holds for an older point", func(t *testing.T) {
		w.root.send(t, "s3", "PUT /payroll?policy", document(onResource(deny("arn:aws:s3:::payroll/*", "s3:GetObject"), ""))).ok(t)
		_, r := restoreAs(t, u, "payroll", "open/")
		require.True(t, r.refused(t), r.body)
	})

	t.Run("a point shows and gives nothing of accounts that the caller does not read", func(t *testing.T) {
		contents := u.admin(t, "GET /v1/offsite/points/"+point).ok(t).body
		require.Contains(t, contents, "payroll")
		require.NotContains(t, contents, "acme")
		copied, _ := restoreAs(t, u, "of-acme", "")
		require.NotContains(t, w.root.admin(t, "GET /v1/buckets").ok(t).body, copied)
		require.Contains(t, w.userWith(t, "CairnAdministratorAccess").admin(t, "GET /v1/offsite/points/"+point).ok(t).body, "of-acme")
	})
}

func TestARestoreObeysTodaysKeyPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withOffsite(t))
	key := newKey(t, w, "test", nil)
	w.root.send(t, "s3", "PUT /payroll", "").ok(t)
	w.root.send(t, "s3", "PUT /payroll/a", "secret", "X-Amz-Server-Side-Encryption", "aws:kms", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", key.arn).ok(t)
	u := w.root.newUser(t, allow("*"))
	must(w.api.RunOffsite(t.Context(), nil))(t)
	copied, _ := restoreAs(t, u, "payroll", "")
	require.Equal(t, "secret", u.send(t, "s3", "GET /"+copied+"/a", "").ok(t).body)

	denial := denyIf("kms:Decrypt", "StringLike", "kms:EncryptionContext:aws:s3:arn", "arn:aws:s3:::payroll/*")
	policy := document(onResource(allow("kms:*"), "*"), onResource(denial, "*"))
	w.root.kms(t, "PutKeyPolicy", object{"KeyId": key.id, "PolicyName": "default", "Policy": policy}).ok(t)
	copied, r := restoreAs(t, u, "payroll", "")
	require.True(t, r.refused(t), r.body)
	require.Equal(t, http.StatusNotFound, w.root.send(t, "s3", "GET /"+copied+"/a", "").status)
}

func TestPointsShowAndOfferOnlyWhatIsAllowed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withOffsite(t))
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	tenant := w.rootOf(t, "acme")
	for _, name := range []string{"acme-one", "acme-two"} {
		tenant.send(t, "s3", "PUT /"+name, "").ok(t)
	}
	allowed, denied := newBucket(t, w, "", nil), newBucket(t, w, "", nil)
	must(w.api.RunOffsite(t.Context(), nil))(t)
	for _, name := range []string{"acme-one", "acme-two"} {
		tenant.configure(t, name+"?tagging", "<Tagging><TagSet><Tag><Key>cairn-offsite</Key><Value>exclude</Value></Tag></TagSet></Tagging>")
	}
	must(w.api.CreateVolume(t.Context(), client.CreateVolumeRequest{Name: "secret", SizeGiB: 1, Tags: map[string]string{"cairn-offsite": "exclude"}}))(t)
	point := must(w.api.RunOffsite(t.Context(), nil))(t).ID
	require.Regexp(t, "acme-one.*acme-two.*secret", w.root.admin(t, "GET /v1/offsite/points").ok(t).body)

	u := w.root.newUser(t, allow("*"), deny("*", "ec2:*"), deny(denied.arn+"/*", "s3:GetObject"))
	for _, route := range []string{"GET /v1/status", "GET /v1/offsite/points", "GET /v1/offsite/points/" + point} {
		require.NotRegexp(t, "acme|secret", u.admin(t, route).ok(t).body, route)
	}
	page := u.console(t, "/operations/points/"+point).ok(t).body
	require.Contains(t, page, "name="+allowed.name)
	require.NotContains(t, page, "name="+denied.name)
}

// The snapshot that a point takes of an open volume has neither its owner nor its tags.
func TestAPointsOwnSnapshotCannotBeNamed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withOffsite(t))
	v := newVolume(t, w, "prod", nil)
	disk := must(nbd.Connect(t.Context(), "tcp", w.NBD, v.name))(t)
	defer disk.Close()
	require.NoError(t, disk.Write(make([]byte, 4096), 0, true))
	must(w.api.RunOffsite(t.Context(), nil))(t)
	u := w.root.newUser(t, allow("*", "cairn:*"), deny(v.arn, "ec2:*"))
	snapshot := strings.Replace(v.id, "vol-", "snap-", 1)
	for _, request := range []object{{"name": snapshot}, {"name": v.name, "path": snapshot}} {
		request["kind"], request["new_name"] = "volume", "copy"
		require.Contains(t, u.admin(t, "POST /v1/offsite/restore", request).body, "has no snapshot")
	}
}

func TestTwoWaysToDoOneThingAgree(t *testing.T) {
	t.Parallel()
	w := newWorld(t)

	t.Run("a volume without a zone could be in a denied one", func(t *testing.T) {
		zone := w.root.query(t, "ec2", "DescribeAvailabilityZones").ok(t).element("zoneName")
		u := w.root.newUser(t, allow("*"), denyIf("ec2:CreateVolume", "StringEquals", "ec2:AvailabilityZone", zone))
		require.True(t, u.query(t, "ec2", "CreateVolume", "Size", "1", "AvailabilityZone", zone).denied(t))
		require.True(t, u.admin(t, "POST /v1/volumes", object{"size_gib": 1}).denied(t))
		require.True(t, u.admin(t, "POST /v1/volumes", object{"size_gib": 1, "zone": zone}).denied(t))
		u.setPolicy(t, allow("*"), denyIf("ec2:CreateVolume", "StringNotEquals", "ec2:AvailabilityZone", zone))
		u.admin(t, "POST /v1/volumes", object{"size_gib": 1, "zone": zone}).ok(t)
	})

	t.Run("a denial of IAM stops no deletion of a volume", func(t *testing.T) {
		u := w.root.newUser(t, allow("*"), deny("*", "iam:*"))
		u.query(t, "ec2", "DeleteVolume", "VolumeId", newVolume(t, w, "test", nil).id).ok(t)
		u.admin(t, "DELETE /v1/volumes/"+newVolume(t, w, "test", nil).id).ok(t)
	})

	t.Run("an export gives no right that its author is denied", func(t *testing.T) {
		f := newFilesystem(t, w, "test", nil)
		export := func(denied string, rule object) reply {
			rule["network"] = "192.0.2.0/24"
			u := w.root.newUser(t, allow("*"), deny("*", "elasticfilesystem:"+denied))
			return u.admin(t, "PATCH /v1/files/"+f.name+"/nfs", object{"enabled": true, "allow": []object{rule}})
		}
		require.True(t, export("Client*", object{"read_only": true}).denied(t))
		require.True(t, export("ClientWrite", object{}).denied(t))
		require.True(t, export("ClientRootAccess", object{"root": true}).denied(t))
		require.False(t, must(w.api.GetNFSExport(t.Context(), f.name))(t).Enabled)
		export("ClientRootAccess", object{}).ok(t)

		u := w.root.newUser(t, allow("*"), deny("*", "elasticfilesystem:ClientRootAccess"))
		w.root.admin(t, "PATCH /v1/files/"+f.name+"/nfs", object{"enabled": true, "allow": []object{{"network": "192.0.2.0/24", "root": true}}}).ok(t)
		var open object
		require.NoError(t, json.Unmarshal([]byte(w.root.efs(t, "GET", "file-systems/"+f.id+"/policy").ok(t).body), &open))
		delete(open, "FileSystemId")
		require.True(t, u.efs(t, "PUT", "file-systems/"+f.id+"/policy", open).denied(t))

		narrow := []object{{"network": "192.0.2.1", "read_only": true}, {"network": "198.51.100.0/24"}}
		w.root.admin(t, "PATCH /v1/files/"+f.name+"/nfs", object{"allow": narrow}).ok(t)
		require.True(t, u.admin(t, "PATCH /v1/files/"+f.name+"/nfs", object{"revoke": []string{"192.0.2.1"}}).denied(t), "the wider rule would decide")
		u.admin(t, "PATCH /v1/files/"+f.name+"/nfs", object{"revoke": []string{"198.51.100.0/24"}}).ok(t)
	})

	t.Run("an exposed directory obeys the denials of mounts", func(t *testing.T) {
		b := exposedBucket(t, w, "test", nil)
		w.root.send(t, "s3", "PUT /"+b.name+"/a", "x").ok(t)
		for action, reads := range map[string]bool{"ClientMount": false, "ClientWrite": true, "ClientRootAccess": false} {
			u := w.root.newUser(t, allow("s3:*"), deny("*", "elasticfilesystem:"+action))
			require.Equal(t, !reads, u.send(t, "s3", "GET /"+b.name+"/a", "").denied(t), action)
			require.Equal(t, !reads, u.send(t, "s3", "GET /"+b.name, "").denied(t), action)
			require.True(t, u.send(t, "s3", "PUT /"+b.name+"/a", "y").denied(t), action)
			explained, _ := u.explain(t, "s3:GetObject", b.arn+"/a")
			require.Equal(t, !reads, explained, action)
			require.True(t, u.send(t, "s3", "DELETE /"+b.name+"/a", "").denied(t), action)
		}
		require.Equal(t, http.StatusPreconditionFailed, w.root.send(t, "s3", "DELETE /"+b.name+"/a", "", "X-Amz-If-Match-Size", "7").status)
		administrator := w.root.newUser(t, allow("*"), deny("*", "elasticfilesystem:ClientRootAccess"))
		require.True(t, administrator.admin(t, "POST /v1/bucket-signers/"+b.name, object{}).denied(t))
		require.True(t, administrator.admin(t, "POST /v1/files/"+b.name+"/buckets", object{"bucket": "other", "path": "/", "uid": 7, "gid": 0}).denied(t))
		u := w.root.newUser(t, allow("s3:*"))
		require.Equal(t, "x", u.send(t, "s3", "GET /"+b.name+"/a", "").ok(t).body)
		f := must(w.api.GetFilesystem(t.Context(), b.name))(t)
		closed := object{"Policy": document(onResource(deny("*", "elasticfilesystem:ClientMount"), ""))}
		w.root.efs(t, "PUT", "file-systems/"+f.ID+"/policy", closed).ok(t)
		require.True(t, u.send(t, "s3", "GET /"+b.name+"/a", "").denied(t))
	})

	t.Run("a denial of mounts holds for replicas and paths", func(t *testing.T) {
		f := newFilesystem(t, w, "test", nil)
		u := w.root.newUser(t, allow("*"), deny(f.arn, "elasticfilesystem:Client*"))
		require.True(t, u.admin(t, "POST /v1/files/"+f.id+"/replication", object{}).denied(t))
		require.True(t, u.admin(t, "GET /v1/files/"+f.id+"/space?path=/guess").denied(t))
		require.True(t, u.admin(t, "PATCH /v1/files/"+f.id+"/limits", object{"path": "/guess", "max_inodes": 1}).denied(t))
		u.admin(t, "GET /v1/files/"+f.id+"/space?path=/").ok(t)
		squashed := newFilesystem(t, w, "test", object{"Effect": "Deny", "Action": "elasticfilesystem:ClientRootAccess"})
		require.True(t, u.admin(t, "POST /v1/files/"+squashed.id+"/replication", object{}).denied(t))
		export := object{"enabled": true, "allow": []object{{"network": "192.0.2.1", "root": true}}}
		require.True(t, u.admin(t, "PATCH /v1/files/"+squashed.id+"/nfs", export).denied(t))
	})

	t.Run("a rule stays one in another spelling", func(t *testing.T) {
		f := newFilesystem(t, w, "test", nil)
		rule := client.NFSRule{Network: "192.0.2.0/24", ReadOnly: true}
		must(w.api.UpdateNFSExport(t.Context(), f.id, client.NFSExportUpdate{Enabled: new(true), Allow: []client.NFSRule{rule}}))(t)
		var stored struct{ Policy string }
		require.NoError(t, json.Unmarshal([]byte(w.root.efs(t, "GET", "file-systems/"+f.id+"/policy").ok(t).body), &stored))
		respelt := strings.NewReplacer("[\"elasticfilesystem:ClientMount\"]", `"elasticfilesystem:ClientMount"`, `"*"`, `{"AWS": "*"}`).Replace(stored.Policy)
		require.NotEqual(t, stored.Policy, respelt)
		w.root.efs(t, "PUT", "file-systems/"+f.id+"/policy", object{"Policy": respelt}).ok(t)
		require.Equal(t, []client.NFSRule{rule}, must(w.api.GetNFSExport(t.Context(), f.id))(t).Rules)
	})

	t.Run("an export reads its filesystem", func(t *testing.T) {
		must(w.api.CreateAccount(t.Context(), "acme"))(t)
		w.furnish(t, "acme")
		export := object{"enabled": true, "allow": []object{{"network": "192.0.2.1"}}}
		require.True(t, w.userWith(t, "AdministratorAccess").admin(t, "PATCH /v1/files/of-acme/nfs", export).denied(t))
		w.userWith(t, "CairnAdministratorAccess").admin(t, "PATCH /v1/files/of-acme/nfs", export).ok(t)
	})

	t.Run("a lifecycle dry run names no key of a denied prefix", func(t *testing.T) {
		b := newBucket(t, w, "", nil)
		u := w.root.newUser(t, allow("*"), denyIf("s3:ListBucket", "StringLike", "s3:prefix", "hr/*"))
		require.True(t, u.admin(t, "POST /v1/buckets/"+b.name+"/lifecycle/preview", object{}).denied(t))
		require.True(t, u.admin(t, "GET /v1/usage/buckets/"+b.name).denied(t))
	})

	t.Run("a trace obeys a bucket's policy", func(t *testing.T) {
		u := w.root.newUser(t, allow("cairn:*"))
		u.admin(t, "GET /v1/trace").ok(t)
		open, closed := newBucket(t, w, "", nil), newBucket(t, w, "", nil)
		w.root.send(t, "s3", "PUT /"+closed.name+"?policy", document(onResource(deny(closed.arn, "s3:ListBucket"), ""))).ok(t)
		w.root.send(t, "s3", "PUT /"+closed.name+"/secret", "").ok(t)
		w.root.send(t, "s3", "PUT /"+open.name+"/public", "").ok(t)
		require.Eventually(t, func() bool { return strings.Contains(u.admin(t, "GET /v1/trace").body, "/public") }, 10*time.Second, 10*time.Millisecond)
		require.NotContains(t, u.admin(t, "GET /v1/trace").ok(t).body, "secret")
	})
}

func TestTheConsoleOffersWhatIsAllowed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withOffsite(t))
	w.root.send(t, "s3", "PUT /home", "").ok(t)
	must(w.api.RunOffsite(t.Context(), nil))(t)
	list := object{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::home", "Condition": object{"StringLike": object{"s3:prefix": "ann/*"}}}
	ann := w.root.newUser(t, list, object{"Effect": "Allow", "Action": "s3:*Object", "Resource": "arn:aws:s3:::home/ann/*"})
	administrator := w.userWith(t, "AdministratorAccess")
	for _, c := range []struct {
		by         *principal
		page, link string
		allowed    bool
	}{
		{ann, "/buckets/home?prefix=ann/", "/buckets/home/usage", false},
		{administrator, "/buckets/home", "/buckets/home/usage", true},
		{administrator, "/audit", "/trace", false},
		{w.userWith(t, "CairnAdministratorAccess"), "/audit", "/trace", true},
		{w.userWith(t, "PowerUserAccess"), "/operations/backups", "/operations/points", false},
		{administrator, "/operations/backups", "/operations/points", true},
	} {
		page := c.by.console(t, c.page).ok(t).body
		require.Equal(t, c.allowed, strings.Contains(page, `href="`+c.link+`"`), "%s on %s", c.link, c.page)
		require.Equal(t, !c.allowed, c.by.console(t, c.link).refused(t), c.link)
	}
}

// Documents of more than 1 KiB are not in the bucket's entry.
func TestLargeBucketDocumentsAreObeyed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBucket(t, w, "", nil)
	var statements []object
	tags := "<Tag><Key>tier</Key><Value>secret</Value></Tag>"
	for i := range 30 {
		statements = append(statements, onResource(deny(fmt.Sprint(b.arn, "/", i), "s3:PutObject"), ""))
		tags += fmt.Sprintf("<Tag><Key>k%d</Key><Value>%060d</Value></Tag>", i, i)
	}
	w.root.configure(t, b.name+"?policy", document(statements...))
	w.root.configure(t, b.name+"?tagging", "<Tagging><TagSet>"+tags+"</TagSet></Tagging>")
	w.root.configure(t, b.name+"?abac", "<AbacStatus><Status>Enabled</Status></AbacStatus>")

	w.userWith(t, "CairnAdministratorAccess").admin(t, "GET /v1/usage/buckets/"+b.name).ok(t)
	u := w.root.newUser(t, allow("*"), denyIf("s3:*", "StringEquals", "aws:ResourceTag/tier", "secret"))
	require.True(t, u.send(t, "s3", "DELETE /"+b.name, "").denied(t))
	require.True(t, u.admin(t, "DELETE /v1/buckets/"+b.name).denied(t))
}

// configure stores a document of a bucket.
func (p *principal) configure(t *testing.T, target, text string) {
	sum := md5.Sum([]byte(text))
	p.send(t, "s3", "PUT /"+target, text, "Content-MD5", base64.StdEncoding.EncodeToString(sum[:])).ok(t)
}

func TestAMisspeltGuardChangesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	f, v := newFilesystem(t, w, "test", nil), newVolume(t, w, "test", nil)
	for _, route := range []string{"files/" + f.id + "?if_empty=1", "files/" + f.id + "?if-empty=true", "volumes/" + v.id + "?keep-days=7"} {
		require.Equal(t, http.StatusBadRequest, w.root.admin(t, "DELETE /v1/"+route).status, route)
	}
	must(w.api.GetFilesystem(t.Context(), f.id))(t)
	must(w.api.GetVolume(t.Context(), v.id))(t)
}

func TestATargetKeepsItsSecretAgainstAWrongOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(c *server.Config) { c.Settings.EgressAllow = []string{"127.0.0.1"} })
	add := func(secret string) reply {
		secrets := object{"access_key": w.root.keys.AccessKeyID, "secret_key": secret}
		return w.root.admin(t, "POST /v1/targets", object{"name": "dr", "kind": "s3", "url": w.S3, "secrets": secrets, "replace": true})
	}
	add(w.root.keys.SecretAccessKey).ok(t)
	w.root.admin(t, "POST /v1/targets/dr/test").ok(t)
	refusal := add("not-the-secret")
	require.Equal(t, http.StatusBadRequest, refusal.status)
	require.Contains(t, refusal.body, "SignatureDoesNotMatch")
	w.root.admin(t, "POST /v1/targets/dr/test").ok(t)
}
