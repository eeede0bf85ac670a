package admin_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// keyWith returns the ARN of a new key with a policy of these statements, or with the default one.
func (p *principal) keyWith(t *testing.T, statements ...object) string {
	input := object{}
	if len(statements) > 0 {
		input = object{"Policy": document(statements...), "BypassPolicyLockoutSafetyCheck": true}
	}
	return decoded[struct{ KeyMetadata struct{ Arn string } }](t, p.kms(t, "CreateKey", input)).KeyMetadata.Arn
}

// EFS is the reference, for keys and resources of either account.
func TestAPIsAgreeOnKeys(t *testing.T) {
	t.Parallel()
	random := seeded(t)
	w := newWorld(t)
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	owners := []*principal{w.root, w.rootOf(t, "acme")}
	for round := range 16 {
		d := drawer{Rand: random, action: "kms:GenerateDataKeyWithoutPlaintext"}
		own := []object{{"Effect": "Allow", "Principal": object{"AWS": w.account}, "Action": "kms:*", "Resource": "*"}}
		if s := d.resourceStatement(); s != nil {
			own = append(own, onResource(s, "*"))
		}
		key := owners[round%2].keyWith(t, own...)
		d.arns = []string{key}
		identity := d.policy()
		u := w.root.newUser(t, identity...)
		want := u.efs(t, "POST", "file-systems", object{"CreationToken": w.newName(), "Encrypted": true, "KmsKeyId": key}).denied(t)
		for _, account := range []string{"root", "acme"} {
			r := u.admin(t, "POST /v1/files", object{"name": w.newName(), "account": account, "encrypted": true, "key": key})
			require.Equal(t, want, r.denied(t), "%s in %s\nidentity %s\nkey %s", key, account, document(identity...), document(own...))
		}
	}
}

func TestKeysAreCheckedAcrossAccounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	other := w.furnish(t, "acme")
	tenant := w.rootOf(t, "acme")
	started := tenant.send(t, "ebs", "POST /snapshots", toJSON(object{"VolumeSize": 1, "Encrypted": true}))
	snapshot := decoded[struct{ SnapshotID string }](t, started).SnapshotID
	tenant.send(t, "ebs", "POST /snapshots/completion/"+snapshot, "", "X-Amz-ChangedBlocksCount", "0").ok(t)
	w.root.admin(t, "POST /v1/files", object{"name": "sealed", "encrypted": true}).ok(t)
	w.root.admin(t, "POST /v1/files/sealed/shares", object{"name": "s"}).ok(t)
	w.root.admin(t, "POST /v1/files/sealed/snapshots", object{"name": "s"}).ok(t)
	w.root.admin(t, "POST /v1/volumes", object{"name": "sealed", "size_gib": 1, "encrypted": true}).ok(t)
	w.root.admin(t, "POST /v1/volumes/sealed/snapshots", object{"name": "s"}).ok(t)

	administrator := w.userWith(t, "CairnAdministratorAccess")
	withoutKeys := w.root.newUser(t, allow("cairn:*"), deny("*", "kms:*"))
	for _, c := range []struct {
		route string
		body  object
	}{
		{"GET /v1/snapshots/" + snapshot + "/chunks/0", nil},
		{"POST /v1/volumes", object{"name": "copy", "from": snapshot}},
		{"POST /v1/files", object{"name": "acme-default", "account": "acme", "encrypted": true}},
		{"POST /v1/files", object{"name": "acme-alias", "account": "acme", "encrypted": true, "key": "of-acme"}},
		{"POST /v1/files/acme-default/replication", object{"to": "acme-replica"}},
		{"POST /v1/files/of-acme/shares", object{"name": "c", "from": object{"filesystem": "sealed", "snapshot": "s", "path": "/s"}}},
		{"DELETE /v1/files/sealed/shares/s", nil},
		{"POST /v1/volumes/sealed/revert", object{"snapshot": "s"}},
	} {
		withoutKeys.admin(t, c.route, c.body).lacks(t, "kms:")
		administrator.admin(t, c.route, c.body).ok(t)
	}
	assert.Contains(t, toJSON(decoded[client.Filesystem](t, w.root.admin(t, "GET /v1/files/acme-alias"))), other.key)
	assert.NotContains(t, w.userWith(t, "ReadOnlyAccess").admin(t, "GET /v1/audit?limit=1000").ok(t).body, "acme")

	closed := w.root.keyWith(t, onResource(allow("kms:Describe*"), "*"))
	administrator.admin(t, "POST /v1/files", object{"name": "closed", "account": "acme", "encrypted": true, "key": closed}).lacks(t, "kms:")
}
