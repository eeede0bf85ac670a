package ec2

import (
	"context"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
)

func TestDeleteTagsComparesGivenValues(t *testing.T) {
	e := newEnv(t)
	ids := e.furnish(false)
	for _, id := range []string{ids.Replace("$V"), ids.Replace("$S")} {
		after := func(action string) string {
			status, doc := e.do("alice", "ResourceId.1="+id+"&Tag.1.Key=color&Action="+action)
			require.Equal(t, 200, status, doc)
			_, doc = e.do("alice", "Action=DescribeTags")
			return doc
		}
		require.Contains(t, after("CreateTags&Tag.1.Value=red"), "color")
		require.Contains(t, after("DeleteTags&Tag.1.Value=blue"), "color")
		require.Contains(t, after("DeleteTags&Tag.1.Value="), "color")
		require.NotContains(t, after("DeleteTags&Tag.1.Value=red"), "color")
	}
}

func TestDescribeTagsReportsAFailedListing(t *testing.T) {
	e := newEnv(t)
	e.furnish(false)
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	operator := caller.Token(httptest.NewRequestWithContext(canceled, "POST", "/", nil), &iam.Origin{}, &audit.Call{})
	listing, err := e.volumes.Describe(operator, "ec2:DescribeTags")
	require.NoError(t, err)
	q := &request{Handler: e.Handler, ctx: canceled, listing: listing}
	var errs []error
	for _, err := range q.bearers("") {
		errs = append(errs, err)
	}
	require.Len(t, errs, 1)
	require.Error(t, errs[0])
}
