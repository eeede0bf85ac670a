package admin_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDenialsByAccount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	closed := must(w.api.CreateAccount(t.Context(), "closed"))(t).AccountID
	open := must(w.api.CreateAccount(t.Context(), "open"))(t).AccountID
	denied, allowed := w.furnish(t, "closed"), w.furnish(t, "open")
	without := func(t *testing.T, action string) *principal {
		return w.root.newUser(t, allow("cairn:Read", "cairn:Administer", "cloudtrail:*"), denyIf(action, "StringEquals", "aws:ResourceAccount", closed))
	}

	t.Run("explain", func(t *testing.T) {
		u := without(t, "*")
		explain := func(as, action, resource string) reply {
			return u.admin(t, "POST /v1/iam/explain", object{"as": as, "action": action, "resource": resource})
		}
		user := w.rootOf(t, "closed").newUser(t, allow("s3:*"))
		for _, as := range []string{"closed", "arn:aws:iam::" + closed + ":user/" + user.name, "arn:aws:iam::" + closed + ":user/absent"} {
			assert.Equal(t, http.StatusForbidden, explain(as, "s3:ListAllMyBuckets", "*").status, as)
		}
		explain("arn:aws:iam::"+open+":root", "s3:ListAllMyBuckets", "*").ok(t)

		aboutVolume := func(id string) string {
			return strings.ReplaceAll(explain("root", "ec2:DeleteVolume", "arn:aws:ec2:us-east-1:"+closed+":volume/"+id).body, id, "ID")
		}
		assert.Equal(t, aboutVolume("vol-000000000ffff0001"), aboutVolume(denied.volume))
	})

	t.Run("history", func(t *testing.T) {
		u := without(t, "*")
		for _, history := range []func(*principal) string{
			func(p *principal) string { return p.admin(t, "GET /v1/audit?limit=1000").ok(t).body },
			func(p *principal) string {
				query := object{"LookupAttributes": []object{{"AttributeKey": "EventName", "AttributeValue": "CreateBucket"}}}
				return p.send(t, "cloudtrail", "POST /", toJSON(query), "Content-Type", "application/x-amz-json-1.1",
					"X-Amz-Target", "com.amazonaws.cloudtrail.v20131101.CloudTrail_20131101.LookupEvents").ok(t).body
			},
		} {
			require.Contains(t, history(w.root), "of-closed")
			assert.Contains(t, history(u), "of-open")
			assert.NotContains(t, history(u), "closed")
		}
	})

	t.Run("response to a change", func(t *testing.T) {
		u := without(t, "ec2:DescribeVolumes")
		for _, h := range []holdings{denied, allowed} {
			w.rootOf(t, h.account).query(t, "ec2", "CreateTags", "ResourceId.1", h.volume, "Tag.1.Key", "k", "Tag.1.Value", "private").ok(t)
			r := u.admin(t, "PATCH /v1/volumes/"+h.volume, object{"size_gib": 2}).ok(t)
			assert.Equal(t, h == allowed, strings.Contains(r.body, "private"), r.body)
		}
	})

	t.Run("recycle bin", func(t *testing.T) {
		u := without(t, "ec2:List*InRecycleBin")
		w.root.admin(t, "POST /v1/retentions", object{"name": "all", "days": 1}).ok(t)
		for _, h := range []holdings{denied, allowed} {
			for list, id := range map[string]string{"/v1/snapshots": h.snapshot, "/v1/volumes": h.volume} {
				require.Eventually(t, func() bool { return w.root.admin(t, "DELETE "+list+"/"+id).status == http.StatusOK }, time.Minute, 100*time.Millisecond)
				require.Contains(t, w.root.admin(t, "GET "+list).ok(t).body, `"id":"`+id)
				assert.Equal(t, h == allowed, strings.Contains(u.admin(t, "GET "+list).ok(t).body, `"id":"`+id), "%s of %s", id, h.account)
			}
		}
	})
}
