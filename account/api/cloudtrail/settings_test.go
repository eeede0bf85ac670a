package cloudtrail

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// CT-3: what a trail is told is read back.
func TestATrailKeepsItsSettings(t *testing.T) {
	const name = `{"Name":"second"}`
	e := newEnv(t)
	e.startTrail()
	e.call("CreateTrail", `{"Name":"second","S3BucketName":"logs","TagsList":[{"Key":"old","Value":"1"}]}`)
	require.Contains(t, e.call("GetTrail", name), `"S3BucketName":"logs"`)
	require.Regexp(t, `trail/main.*trail/second`, e.call("ListTrails", `{}`))
	described := e.call("DescribeTrails", `{"trailNameList":["second"]}`)
	require.Contains(t, described, "trail/second")
	require.NotContains(t, described, "trail/main")

	e.call("PutEventSelectors", `{"TrailName":"second","EventSelectors":[{"ReadWriteType":"ReadOnly"}]}`)
	require.Contains(t, e.call("GetEventSelectors", `{"TrailName":"second"}`), `"ReadWriteType":"ReadOnly"`)

	e.call("AddTags", `{"ResourceId":"second","TagsList":[{"Key":"new","Value":"2"}]}`)
	e.call("RemoveTags", `{"ResourceId":"second","TagsList":[{"Key":"old"}]}`)
	require.Contains(t, e.call("ListTags", `{"ResourceIdList":["second"]}`), `"TagsList":[{"Key":"new","Value":"2"}]`)

	e.call("StartLogging", name)
	require.Contains(t, e.call("GetTrailStatus", name), `"IsLogging":true`)
	e.call("StopLogging", name)
	require.Contains(t, e.call("GetTrailStatus", name), `"IsLogging":false`)
}
