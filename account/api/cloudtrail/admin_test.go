package cloudtrail

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/iam"
)

func TestTrailsOfTheRootAccountNameNoOtherAccount(t *testing.T) {
	e := newEnv(t)
	tenant := e.Identity(e.root)
	key, err := e.IAM.CreateKey(t.Context(), iam.RootAccount)
	require.NoError(t, err)
	e.root.AccessKey = key.ID
	e.root.Secret = key.Secret
	root := e.Identity(e.root)
	e.startTrail()

	record := func(route, parameter string, change func(*audit.Call)) {
		c := &audit.Call{Service: audit.Admin, Name: route, Who: root, Input: map[string]string{"name": parameter}}
		change(c)
		e.Record(t.Context(), c)
	}
	record("POST /v1/iam/accounts", "acme", func(*audit.Call) {})
	record("DELETE /v1/buckets/{bucket}", "of-acme", func(c *audit.Call) { c.Touch("arn:aws:s3:::of-acme", tenant.CanonicalID) })
	record("DELETE /v1/files/{fs}", "of-acme", func(c *audit.Call) { c.Fail(errors.New("of-acme is in use")) })
	record("POST /v1/buckets", "of-root", func(c *audit.Call) { c.Touch("arn:aws:s3:::of-root", root.CanonicalID) })
	record("POST /v1/disks", "/srv/disk7", func(*audit.Call) {})
	require.NoError(t, e.pass(2*time.Minute))

	var delivered string
	for _, key := range e.keys("logs", "CloudTrail") {
		text, _ := e.unpack("logs", key, &struct{}{})
		delivered += string(text)
	}
	require.NotContains(t, delivered, "acme")
	for _, kept := range []string{"POST /v1/iam/accounts", "DELETE /v1/buckets/", "DELETE /v1/files/", tenant.AccountID(), "of-root", "/srv/disk7"} {
		require.Contains(t, delivered, kept)
	}

	page, err := e.Search(t.Context(), root.AccountID(), history.Filter{Name: "DELETE /v1/buckets/{bucket}"}, "", 10)
	require.NoError(t, err)
	text, err := json.Marshal(page.Records)
	require.NoError(t, err)
	require.Contains(t, string(text), "arn:aws:s3:::of-acme", "the history is whole")
}
