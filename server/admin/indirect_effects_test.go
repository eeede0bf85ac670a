package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// lacks expects a denial that names an action.
func (r reply) lacks(t *testing.T, action string) {
	t.Helper()
	assert.Equal(t, http.StatusForbidden, r.status, "%.400q", r.body)
	assert.True(t, strings.Contains(r.body, action), "%.400q does not name %s", r.body, action)
}

func TestIndirectEffectsAreChecked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	tenant := must(w.api.CreateAccount(t.Context(), "acme"))(t).AccountID
	without := func(t *testing.T, action string) *principal {
		return w.root.newUser(t, allow("*"), deny("*", action))
	}
	const rootAccess = "elasticfilesystem:ClientRootAccess"

	t.Run("shares", func(t *testing.T) {
		source, target := newFilesystem(t, w, "test", nil), newFilesystem(t, w, "test", nil)
		without(t, rootAccess).admin(t, "POST /v1/files/"+source.id+"/shares", object{"name": "s"}).ok(t)
		w.root.admin(t, "POST /v1/files/"+source.id+"/snapshots", object{"name": "s"}).ok(t)
		shares := "/v1/files/" + target.id + "/shares"
		clone := object{"name": "c", "from": object{"filesystem": source.id, "snapshot": "s", "path": "/s"}}
		for _, arn := range []string{source.arn, target.arn} {
			w.root.newUser(t, allow("*"), deny(arn, rootAccess)).admin(t, "POST "+shares, clone).lacks(t, rootAccess)
		}
		csi := w.userWith(t, "CairnCSIControllerAccess")
		csi.admin(t, "POST "+shares, clone).ok(t)
		without(t, rootAccess).admin(t, "DELETE "+shares+"/c").lacks(t, rootAccess)
		csi.admin(t, "DELETE "+shares+"/c").ok(t)

		u := without(t, "elasticfilesystem:UpdateFileSystem")
		u.admin(t, "POST "+shares, object{"name": "new"}).ok(t)
		again := decoded[client.Share](t, u.admin(t, "POST "+shares, object{"name": "new"}))
		w.root.efs(t, "DELETE", "access-points/"+again.AccessPoint).ok(t)
		u.admin(t, "POST "+shares, object{"name": "new"}).lacks(t, "UpdateFileSystem")
	})

	t.Run("trash and listings", func(t *testing.T) {
		f := "/v1/files/" + newFilesystem(t, w, "test", nil).id
		for _, action := range []string{"elasticfilesystem:ClientWrite", rootAccess} {
			u := without(t, action)
			u.admin(t, "PATCH "+f, object{"trash_days": 30}).ok(t)
			u.admin(t, "PATCH "+f, object{"trash_days": 29}).lacks(t, action)
			u.admin(t, "PATCH "+f, object{"trash_days": 0}).lacks(t, action)
			u.admin(t, "DELETE "+f+"/trash").lacks(t, action)
		}
		for _, list := range []string{"/trash", "/directories"} {
			without(t, rootAccess).admin(t, "GET "+f+list).lacks(t, rootAccess)
		}
		w.userWith(t, "CairnAdministratorAccess").admin(t, "PATCH "+f, object{"trash_days": 0}).ok(t)
	})

	t.Run("force disconnects a volume", func(t *testing.T) {
		route := "DELETE /v1/volumes/" + newVolume(t, w, "test", nil).id
		u := without(t, "ec2:DetachVolume")
		u.admin(t, route+"?force=true").lacks(t, "ec2:DetachVolume")
		u.admin(t, route).ok(t)
	})

	t.Run("another account's filesystem does not exist", func(t *testing.T) {
		u := w.root.newUser(t, allowAllBut("iam:*"))
		w.root.admin(t, "POST /v1/files", object{"name": "theirs", "account": "acme"}).ok(t)
		for _, route := range []string{"GET /v1/files/", "DELETE /v1/files/"} {
			absent := u.admin(t, route+"absent")
			assert.Equal(t, reply{http.StatusNotFound, strings.ReplaceAll(absent.body, "absent", "theirs")}, u.admin(t, route+"theirs"))
		}
		assert.Equal(t, http.StatusConflict, u.admin(t, "POST /v1/files/"+newFilesystem(t, w, "test", nil).id+"/replication", object{"to": "theirs"}).status)
	})

	t.Run("root can make a tenant's keys", func(t *testing.T) {
		const action = "iam:CreateAccessKey"
		prefix := "arn:aws:iam::" + tenant
		for _, denial := range []object{
			deny(prefix+":*", "iam:*"), deny(prefix+":root", action), deny(prefix+":user/boss", action),
			denyIf("*", "StringEquals", "aws:ResourceAccount", tenant),
		} {
			u := w.root.newUser(t, allow("*", "cairn:*"), denial)
			u.admin(t, "POST /v1/iam/keys", object{"account": "root"}).lacks(t, action)
			u.admin(t, "POST /v1/token").lacks(t, action)
			denied, page := u.explain(t, action, "arn:aws:iam::"+w.account+":root")
			assert.True(t, denied, page)
			assert.Contains(t, u.reasons(t, u.console(t, "/accounts/root/keys/new", "confirm", "")), "with an explicit deny")
		}
		w.root.newUser(t, allow("cairn:*"), deny(prefix+":role/*", "iam:*")).admin(t, "POST /v1/iam/keys", object{"account": "root"}).ok(t)
	})

	t.Run("no imported key is hidden from IAM", func(t *testing.T) {
		r := w.root.admin(t, "POST /v1/iam/keys/import", object{"account": "root", "access_key_id": "NBDTOKENmine", "secret_access_key": "its secret"})
		assert.Equal(t, http.StatusBadRequest, r.status)
		assert.Contains(t, r.body, "reserved")
	})

	t.Run("import", func(t *testing.T) {
		body := object{"account": "acme", "path": "/moved/", "users": []object{{"name": "m", "keys": []object{{"id": "MOVEDKEY", "secret": "its secret"}}}}}
		for _, action := range []string{"iam:UpdateAccessKey", "iam:TagUser", "iam:DeletePolicyVersion"} {
			without(t, action).admin(t, "POST /v1/iam/import", body).lacks(t, action)
		}
		for _, dry := range []bool{true, false} {
			body["dry_run"] = dry
			w.root.admin(t, "POST /v1/iam/import", body).ok(t)
		}
		for _, query := range []string{"name=CreateUser", "name=CreateAccessKey", "name=CreateUser&account=acme"} {
			records := w.root.admin(t, "GET /v1/audit?"+query).ok(t).body
			assert.Equal(t, 1, strings.Count(records, "MOVEDKEY"), query)
			assert.Contains(t, records, "/moved/")
			assert.NotContains(t, records, "its secret")
		}
		assert.NotContains(t, w.userWith(t, "ReadOnlyAccess").admin(t, "GET /v1/audit").ok(t).body, "MOVEDKEY")
	})

	t.Run("a session does not shed its key's policy", func(t *testing.T) {
		everything := document(allow("*"))
		w.root.admin(t, "POST /v1/iam/import", object{
			"path": "/m/", "policies": []object{{"name": "all", "document": everything}},
			"users": []object{{"name": "m", "policies": []string{"all"}, "keys": []object{
				{"id": "NARROW", "secret": "its secret", "policy": document(allow("sts:GetFederationToken"))},
				{"id": "ASSUMES", "secret": "its secret", "policy": document(allow("sts:AssumeRole"))},
			}}},
		}).ok(t)
		u := &principal{world: w, keys: aws.Credentials{AccessKeyID: "NARROW", SecretAccessKey: "its secret"}}
		u.query(t, "sts", "GetFederationToken", "Name", "guest", "Policy", everything).lacks(t, "GetFederationToken")
		session := &principal{world: w, keys: u.query(t, "sts", "GetSessionToken").ok(t).keys()}
		require.True(t, session.admin(t, "GET /v1/volumes").denied(t))

		trust := document(object{"Effect": "Allow", "Principal": object{"AWS": "arn:aws:iam::" + w.account + ":user/m/m"}, "Action": "sts:AssumeRole"})
		role := w.root.query(t, "iam", "CreateRole", "RoleName", "r", "AssumeRolePolicyDocument", trust).ok(t).element("Arn")
		u.query(t, "sts", "AssumeRole", "RoleArn", role, "RoleSessionName", "guest").lacks(t, "sts:AssumeRole")
		u.keys.AccessKeyID = "ASSUMES"
		u.query(t, "sts", "AssumeRole", "RoleArn", role, "RoleSessionName", "guest").ok(t)
	})
}
