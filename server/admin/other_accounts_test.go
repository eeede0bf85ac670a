package admin_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func decoded[T any](t *testing.T, r reply) (v T) {
	require.NoError(t, json.Unmarshal([]byte(r.ok(t).body), &v))
	return v
}

func TestWildcardAdministrator(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	u := w.userWith(t, "AdministratorAccess")
	u.admin(t, "POST /v1/iam/accounts", object{"name": "acme"}).ok(t)
	other := w.furnish(t, "acme")

	withoutKeys := w.root.newUser(t, allowAllBut("iam:*"))
	for _, c := range []struct {
		route string
		body  object
	}{
		{"POST /v1/iam/keys", object{"account": "acme"}},
		{"PATCH /v1/iam/accounts/acme/quota", object{"volumes": 5}},
		{"POST /v1/buckets", object{"name": "second", "account": "acme"}},
		{"POST /v1/s3?account=acme&method=PUT&target=/second/k", nil},
		{"POST /v1/keys/" + other.key + "/rotate?account=acme", nil},
		{"POST /v1/volumes/" + other.volume + "/snapshots", nil},
		{"DELETE /v1/files/of-acme", nil},
		{"POST /v1/schedules", object{"name": "s", "tag_key": "a", "tag_value": "b", "every_hours": 1, "keep": 1}},
		{"DELETE /v1/schedules/s", nil},
		{"POST /v1/retentions", object{"name": "r", "days": 1}},
		{"DELETE /v1/retentions/r", nil},
		{"POST /v1/bucket-keys/rewrap", nil},
	} {
		assert.Contains(t, []int{http.StatusForbidden, http.StatusNotFound}, withoutKeys.admin(t, c.route, c.body).status, c.route)
		r := u.admin(t, c.route, c.body)
		assert.Equal(t, http.StatusOK, r.status, "%s: %s", c.route, r.body)
		if strings.HasSuffix(c.route, "rewrap") {
			assert.NotContains(t, r.body, "of-acme")
		}
	}
	for _, route := range []string{"GET /second/k", "HEAD /second/k", "GET /", "POST /second/k?select&select-type=2"} {
		assert.Contains(t, u.forward(t, "acme", route, "").body, "another account", route)
	}
	denied := w.root.newUser(t, allow("*"), deny("*", "ec2:DeleteVolume"))
	require.True(t, denied.admin(t, "DELETE /v1/volumes/"+other.volume).denied(t))
}

func TestListsHideWhatIsDenied(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	must(w.api.CreateAccount(t.Context(), "acme"))(t)
	own := w.furnish(t, "root")
	other := w.furnish(t, "acme")
	newKey(t, w, "test", nil)
	newBucket(t, w, "", nil)
	for _, grant := range []string{"*", "cairn:Read"} {
		u := w.root.newUser(t, allow(grant), deny("arn:aws:s3:::of-*", "s3:GetEncryptionConfiguration", "s3:ListBucket"),
			deny("arn:aws:kms:*:*:key/"+own.key, "kms:DescribeKey"), deny("arn:aws:kms:*:*:key/"+other.key, "kms:ListKeyRotations"))
		keys := decoded[[]client.KMSKey](t, u.admin(t, "GET /v1/keys"))
		require.GreaterOrEqual(t, len(keys), 2)
		for _, k := range keys {
			assert.Equal(t, k.ID == own.key || k.ID == other.key, k.Hidden, "%+v", k)
			assert.Equal(t, k.Hidden, k.State == "" && k.Created.IsZero() && k.Versions == 0, "%+v", k)
			assert.NotEmpty(t, k.RootKey)
		}
		buckets := decoded[[]client.BucketKey](t, u.admin(t, "GET /v1/bucket-keys"))
		require.GreaterOrEqual(t, len(buckets), 2)
		for _, b := range buckets {
			assert.Equal(t, strings.HasPrefix(b.Bucket, "of-"), b.Hidden, "%+v", b)
			assert.Equal(t, b.Hidden, u.admin(t, "GET /v1/usage/buckets/"+b.Bucket).denied(t), b.Bucket)
		}
	}
}

func TestExplanationsDoNotProbeOtherAccounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	number := must(w.api.CreateAccount(t.Context(), "acme"))(t).AccountID
	other := w.furnish(t, "acme")
	tenant := w.rootOf(t, "acme")
	tenant.send(t, "s3", "PUT /of-acme/present", "x", "X-Amz-Tagging", "t=private").ok(t)
	u := w.root.newUser(t, allow("*"), denyIf("s3:GetObject", "StringEquals", "s3:ExistingObjectTag/t", "private"))
	explain := func(action, prefix, name string) string {
		r := u.admin(t, "POST /v1/iam/explain", object{"as": "arn:aws:iam::" + w.account + ":user/" + u.name, "action": action, "resource": prefix + name})
		return strings.ReplaceAll(r.body, name, "NAME")
	}
	absent := func(id string) string { return id[:len(id)-12] + "0000ffff0001" }
	for _, c := range []struct{ action, prefix, present, absent string }{
		{"s3:GetObject", "arn:aws:s3:::of-acme/", "present", "no-such-key"},
		{"ec2:DeleteVolume", "arn:aws:ec2:us-east-1:" + number + ":volume/", other.volume, absent(other.volume)},
		{"ec2:DeleteVolume", "arn:aws:ec2:us-east-1:" + w.account + ":volume/", other.volume, absent(other.volume)},
		{"ec2:DeleteSnapshot", "arn:aws:ec2:us-east-1::snapshot/", other.snapshot, absent(other.snapshot)},
		{"kms:Decrypt", "arn:aws:kms:us-east-1:" + number + ":key/", other.key, absent(other.key)},
	} {
		assert.Equal(t, explain(c.action, c.prefix, c.absent), explain(c.action, c.prefix, c.present), c.prefix)
	}

	require.Contains(t, explain("s3:ListBucket", "arn:aws:s3:::", "of-acme"), `"allowed":false`)
	shared := object{"Effect": "Allow", "Principal": object{"AWS": w.account}, "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::of-acme"}
	tenant.send(t, "s3", "PUT /of-acme?policy", document(shared)).ok(t)
	require.Contains(t, explain("s3:ListBucket", "arn:aws:s3:::", "of-acme"), `"allowed":true`)
}
