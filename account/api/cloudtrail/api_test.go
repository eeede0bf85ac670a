package cloudtrail

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

func TestEveryOperationIsAuthorized(t *testing.T) {
	const name, trailName, tags = `{"Name":"main"}`, `{"TrailName":"main"}`, `{"ResourceId":"main","TagsList":[{"Key":"k"}]}`
	bodies := map[string]string{
		"LookupEvents": `{}`, "ListPublicKeys": `{}`, "DescribeTrails": `{}`, "ListTrails": `{}`,
		"CreateTrail": `{"Name":"second","S3BucketName":"logs"}`, "UpdateTrail": name, "DeleteTrail": name, "GetTrail": name,
		"StartLogging": name, "StopLogging": name, "GetTrailStatus": name, "GetEventSelectors": trailName, "GetInsightSelectors": trailName,
		"PutEventSelectors": `{"TrailName":"main","EventSelectors":[{}]}`, "AddTags": tags, "RemoveTags": tags, "ListTags": `{"ResourceIdList":["main"]}`,
	}
	usedUp := map[string]string{"CreateTrail": "TrailAlreadyExistsException", "DeleteTrail": "TrailNotFoundException", "GetInsightSelectors": "InsightNotEnabledException"}
	for _, operation := range (*Service)(nil).api().Names() {
		require.Contains(t, bodies, operation)
		e := newEnv(t)
		e.startTrail()
		for _, c := range e.Matrix("acme", "cloudtrail:"+operation) {
			got, answer := e.try(c.Caller, operation, bodies[operation])
			want := map[iamtest.Outcome][]string{
				iamtest.Allowed:         {"", usedUp[operation]},
				iamtest.Denied:          {"AccessDeniedException"},
				iamtest.Unauthenticated: {"InvalidSignatureException", "UnrecognizedClientException", "ExpiredTokenException"},
			}
			if c.Want == iamtest.Stranger {
				require.NotContains(t, answer, e.account(), operation)
				require.True(t, got != "" || bodies[operation] == `{}`, operation)
			} else {
				require.Contains(t, want[c.Want], got, "%s, %s: %s", operation, c.Name, answer)
			}
		}
	}
}

func (e *env) search(account string, f history.Filter) (all []audit.Record) {
	for page := (history.Page{}); ; {
		var err error
		page, err = e.Search(e.T.Context(), account, f, page.Next, 2)
		require.NoError(e.T, err)
		if all = append(all, page.Records...); page.Next == "" {
			return all
		}
	}
}

// CT-1, CT-2.
func TestTheHistoryHasCallsForNinetyDays(t *testing.T) {
	e := newEnv(t)
	for i := range 5 {
		e.do("PUT", fmt.Sprint("/bucket-", i), "")
		require.Zero(t, e.writer.Held(), "a change is durable when it is answered")
		e.clock.Add(int64(time.Hour))
	}
	stranger := e.User("stranger", iamtest.Inline(iamtest.All))
	require.Equal(t, 403, e.send(stranger, "DELETE", "/bucket-1", "", "").Code)

	require.Len(t, e.search(e.account(), history.Filter{Name: "CreateBucket", User: "root"}), 5)
	require.Len(t, e.search(e.account(), history.Filter{Since: e.began.Add(time.Hour), Until: e.began.Add(150 * time.Minute)}), 2)
	mine, theirs := e.search(e.account(), history.Filter{Resource: "bucket-1"}), e.search(e.Identity(stranger).AccountID(), history.Filter{Failed: true})
	require.Len(t, mine, 2)
	require.Equal(t, []string{"DeleteBucket", "AccessDenied", "AWSAccount", "", theirs[0].SharedID},
		[]string{mine[0].Name, mine[0].ErrorCode, mine[0].Caller.Type, mine[0].Caller.AccessKey, mine[0].SharedID})
	require.Equal(t, stranger.ARN, theirs[0].Caller.ARN)
	require.Contains(t, e.call("LookupEvents", `{"LookupAttributes":[{"AttributeKey":"ResourceName","AttributeValue":"bucket-3"}]}`), "CreateBucket")

	require.NoError(t, history.Expire(t.Context(), e.table, e.began.Add(history.Retention+150*time.Minute)))
	require.Len(t, e.search(e.account(), history.Filter{Name: "CreateBucket"}), 2)
}

func TestSecretsAreNotRecorded(t *testing.T) {
	type inner struct{ SessionToken, Kept string }
	got := audit.Describe(&struct {
		Tagged string `audit:"-"`
		Bytes  []byte
		List   []inner
		Map    map[string]any
	}{"a", []byte("b"), []inner{{"c", "yes"}}, map[string]any{"secret_access_key": "d"}})
	require.JSONEq(t, `{"list":[{"kept":"yes"}]}`, string(got))
}

func TestAFloodOfStrangersIsRationed(t *testing.T) {
	e := newEnv(t)
	knock := func() {
		e.Record(t.Context(), &audit.Call{Service: "iam", Name: "CreateUser", ErrorCode: "InvalidClientTokenId"})
	}
	const flood = 3000
	for range flood {
		knock()
	}
	e.clock.Add(int64(time.Minute))
	knock()
	kept := e.search(e.clusterAccount(t.Context()), history.Filter{})
	require.Less(t, len(kept), flood/3)
	require.Equal(t, flood+1, len(kept)+kept[0].Omitted)
}

func TestRecordsWaitWhileTheStoreIsAway(t *testing.T) {
	e := newEnv(t)
	away := func() (apply, answer bool) { return false, false }
	e.rows.fault.Store(&away)
	e.do("PUT", "/bucket", "")
	require.Positive(t, e.writer.Held())
	e.rows.fault.Store(nil)
	require.Eventually(t, func() bool { return e.writer.Held() == 0 }, time.Minute, 10*time.Millisecond)
	require.Len(t, e.search(e.account(), history.Filter{Name: "CreateBucket"}), 1)
}

func TestFeatures(t *testing.T) { iamtest.Documented(t, "cloudtrail", (*Service)(nil).api().Names()) }
