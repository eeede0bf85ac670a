package ec2

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// requireCode sends a form and requires an error's code; "" if it works. It returns the
// answer.
func (e *env) requireCode(code, user, form string) string {
	e.t.Helper()
	status, doc := e.do(user, form)
	require.Equal(e.t, code == "", status == 200, "%s", doc)
	require.Contains(e.t, doc, code)
	return doc
}

// TestPublicOnlyByItsName: neither a user called as the group of all, nor a state that is
// none, opens a snapshot to everybody.
func TestPublicOnlyByItsName(t *testing.T) {
	e := newEnv(t)
	const snapshot = "&SnapshotId=snap-00000000100000001"
	e.requireCode("", "alice", "Action=CreateVolume&AvailabilityZone=us-east-1a&Size=1")
	e.requireCode("", "alice", "Action=CreateSnapshot&VolumeId=vol-00000000100000001")
	share := "Action=ModifySnapshotAttribute" + snapshot
	e.requireCode("InvalidUserID.Malformed", "alice", share+"&Attribute=createVolumePermission&OperationType=add&UserId.1=all")
	e.requireCode("InvalidUserID.Malformed", "alice", share+"&CreateVolumePermission.Add.1.UserId=all")
	e.requireCode("InvalidParameterValue", "alice", share+"&CreateVolumePermission.Add.1.Group=bob")
	e.requireCode("InvalidSnapshot.NotFound", "bob", "Action=DescribeSnapshots&SnapshotId.1=snap-00000000100000001")

	e.requireCode("", "alice", "Action=EnableSnapshotBlockPublicAccess&State=block-all-sharing")
	e.requireCode("InvalidParameterValue", "alice", "Action=EnableSnapshotBlockPublicAccess&State=unblocked")
	e.requireCode("OperationNotPermitted", "alice", share+"&CreateVolumePermission.Add.1.Group=all")
	e.requireCode("", "alice", "Action=DisableSnapshotBlockPublicAccess")
	e.requireCode("", "alice", share+"&CreateVolumePermission.Add.1.Group=all")

	for who, found := range map[string]bool{"ALICE": true, "BOB": false, "alice": false} {
		doc := e.requireCode("", "bob", "Action=DescribeSnapshots&Owner.1="+who)
		require.Equal(t, found, strings.Contains(doc, "<snapshotId>"), "of %s: %s", who, doc)
	}
}

// TestManyNames: what is named by ids comes on one page, and filters are bounded.
func TestManyNames(t *testing.T) {
	e := newEnv(t)
	e.requireCode("", "alice", "Action=CreateVolume&AvailabilityZone=us-east-1a&Size=1")
	many := func(n int, name, value string) string {
		var form strings.Builder
		for i := range n {
			form.WriteString("&" + name + "." + strconv.Itoa(i+1) + "=" + value)
		}
		return form.String()
	}
	doc := e.requireCode("", "alice", "Action=DescribeVolumes"+many(maxPage+1, "VolumeId", "vol-00000000100000001"))
	require.Equal(t, maxPage+1, strings.Count(doc, "<volumeId>"))
	require.NotContains(t, doc, "nextToken")

	filter := "Action=DescribeVolumes&Filter.1.Name=size"
	e.requireCode("", "alice", filter+many(maxValues, "Filter.1.Value", "1"))
	e.requireCode("FilterLimitExceeded", "alice", filter+many(maxValues+1, "Filter.1.Value", "1"))
	e.requireCode("FilterLimitExceeded", "alice", filter+many(1, "Filter.1.Value", strings.Repeat("1", maxValue+1)))
}
