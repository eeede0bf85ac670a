package ec2

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

// TestConditionKeys has, for the keys of AWS.md D.3, a request that a condition allows and
// one that it does not.
func TestConditionKeys(t *testing.T) {
	e := newEnv(t)
	ids, other := e.furnish(false), e.furnish(false)
	e.requireCode("", "alice", other.Replace("Action=CreateTags&ResourceId.1=$V&ResourceId.2=$S&Tag.1.Key=team&Tag.1.Value=blue"))
	const (
		create = "CreateVolume&AvailabilityZone=us-east-1a&VolumeType=gp3&Size=8"
		inZone = "CreateVolume&AvailabilityZone=us-east-1a"
		tagged = create + "&TagSpecification.1.ResourceType=volume&TagSpecification.1.Tag.1.Value=red&TagSpecification.1.Tag.1.Key="
		share  = "ModifySnapshotAttribute&SnapshotId=$S&CreateVolumePermission.Add.1."
	)
	for _, c := range []struct{ operator, key, value, yes, no string }{
		{"StringEquals", "ec2:VolumeType", "gp2", inZone + "&Size=1", create},
		{"NumericLessThanEquals", "ec2:VolumeSize", "8", create, inZone + "&Size=9"},
		{"NumericEquals", "ec2:VolumeSize", "1", inZone + "&SnapshotId=$S", inZone + "&SnapshotId=$S&Size=2"},
		{"NumericLessThanEquals", "ec2:VolumeSize", "8", "ModifyVolume&VolumeId=$V&Size=8", "ModifyVolume&VolumeId=$V&Size=9"},
		{"NumericEquals", "ec2:VolumeIops", "3000", create, create + "&Iops=3001"},
		{"NumericEquals", "ec2:VolumeThroughput", "125", create, create + "&Throughput=126"},
		{"Bool", "ec2:Encrypted", "true", create + "&Encrypted=true", create},
		{"Bool", "ec2:Encrypted", "false", "CopySnapshot&SourceRegion=us-east-1&SourceSnapshotId=$S", "CopySnapshot&SourceRegion=us-east-1&SourceSnapshotId=$S&Encrypted=true"},
		{"StringEquals", "ec2:AvailabilityZone", "us-east-1a", "CopyVolumes&SourceVolumeId=$V", "CreateVolume&AvailabilityZoneId=b&Size=1"},
		{"ArnEqualsIfExists", "ec2:ParentSnapshot", theSnapshot, inZone + "&SnapshotId=$S", other.Replace(inZone + "&SnapshotId=$S")},
		{"ArnEquals", "ec2:ParentVolume", theVolume, "DeleteSnapshot&SnapshotId=$S", other.Replace("DeleteSnapshot&SnapshotId=$S")},
		{"StringEquals", "ec2:Owner", "ALICE", "DeleteSnapshot&SnapshotId=$S", "DeleteVolume&VolumeId=$V"},
		{"StringEquals", "ec2:ResourceTag/team", "red", "DeleteVolume&VolumeId=$V", other.Replace("DeleteVolume&VolumeId=$V")},
		{"StringEquals", "aws:ResourceTag/Team", "red", "DeleteSnapshot&SnapshotId=$S", other.Replace("DeleteSnapshot&SnapshotId=$S")},
		{"StringEquals", "aws:RequestTag/team", "red", tagged + "team", create},
		{"StringEquals", "aws:RequestTag/a", "b", "CreateTags&ResourceId.1=$V&Tag.1.Key=a&Tag.1.Value=b", "CreateTags&ResourceId.1=$V&Tag.1.Key=a"},
		{"ForAllValues:StringEquals", "aws:TagKeys", "team", tagged + "team", tagged + "cost"},
		{"ForAllValues:StringEquals", "aws:TagKeys", "a", "DeleteTags&ResourceId.1=$S&Tag.1.Key=a", "DeleteTags&ResourceId.1=$S&Tag.1.Key=a&Tag.2.Key=team"},
		{"StringNotEquals", "ec2:Add/group", "all", share + "UserId=BOB", share + "Group=all"},
		{"StringEquals", "ec2:Add/userId", "BOB", share + "UserId=BOB", share + "UserId=ALICE"},
	} {
		user := e.allowing("ec2:*", []string{"*"}, ids.Replace(fmt.Sprintf(`{%q:{%q:%q}}`, c.operator, c.key, c.value)))
		for form, want := range map[string]string{c.yes: "DryRunOperation", c.no: "UnauthorizedOperation"} {
			code, doc := e.ask(user, ids.Replace("DryRun=true&Action="+form))
			require.Equal(t, want, code, "%s %s: %s", c.key, form, doc)
		}
	}

	e.requireCode("", "alice", "Action=EnableEbsEncryptionByDefault")
	code, _ := e.ask(e.allowing("ec2:*", []string{"*"}, `{"Bool":{"ec2:Encrypted":"true"}}`), "DryRun=true&Action="+create)
	require.Equal(t, "DryRunOperation", code, "encryption by default counts")
}

// TestTagOnCreate: ec2:CreateAction lets a user tag what he makes, and nothing else.
func TestTagOnCreate(t *testing.T) {
	e := newEnv(t)
	ids := e.furnish(false)
	const tags = "&TagSpecification.1.Tag.1.Key=a&TagSpecification.1.ResourceType="
	const volume = "Action=CreateVolume&AvailabilityZone=us-east-1a&Size=1"
	maker := e.allowing("ec2:CreateVolume", []string{"*"}, "")
	tagger := e.world.User("alice", iamtest.Inline(iamtest.Policy("Allow", "ec2:CreateVolume", "*"), iamtest.Policy("Allow", "ec2:CreateSnapshot", "*"),
		`{"Statement":{"Effect":"Allow","Action":"ec2:CreateTags","Resource":"*","Condition":{"StringEquals":{"ec2:CreateAction":"CreateVolume"}}}}`))
	for _, c := range []struct {
		who        iamtest.Caller
		form, want string
	}{
		{maker, volume, ""},
		{maker, volume + tags + "volume", "UnauthorizedOperation"},
		{tagger, volume + tags + "volume", ""},
		{tagger, "Action=CreateSnapshot&VolumeId=$V" + tags + "snapshot", "UnauthorizedOperation"},
		{tagger, "Action=CreateTags&ResourceId.1=$V&Tag.1.Key=a", "UnauthorizedOperation"},
	} {
		code, doc := e.ask(c.who, ids.Replace(c.form))
		require.Equal(t, c.want, code, "%s: %s", c.form, doc)
	}
}

// TestNothingTellsWhatExists: neither a user without the action nor another account can tell a
// volume or snapshot from one that there is not.
func TestNothingTellsWhatExists(t *testing.T) {
	e := newEnv(t)
	ids, gone := e.furnish(false), e.furnish(false)
	forms := []string{"Action=DeleteVolume&VolumeId=$V", "Action=DeleteSnapshot&SnapshotId=$S"}
	for _, form := range forms {
		e.requireCode("", "alice", gone.Replace(form))
	}
	for _, who := range []iamtest.Caller{e.world.User("alice", iamtest.Inline()), e.world.User("bob", iamtest.Inline()), e.world.Root("bob"), e.world.Root(iam.RootAccount)} {
		for _, form := range forms {
			told := func(ids *strings.Replacer) string {
				_, doc := e.ask(who, ids.Replace(form))
				return keyIDs.ReplaceAllString(anID.ReplaceAllString(doc, "ID"), "REQUEST")
			}
			require.Equal(t, told(gone), told(ids))
		}
	}
}

// TestSharedSnapshot (SN-7): the owner shares with an account, which says who of its own may.
func TestSharedSnapshot(t *testing.T) {
	e := newEnv(t)
	ids := e.furnish(false)
	admin, nobody := e.world.User("bob", iamtest.Inline(iamtest.All)), e.world.User("bob", iamtest.Inline())
	check := func(who iamtest.Caller, form, want string) string {
		t.Helper()
		code, doc := e.ask(who, ids.Replace("Action="+form))
		require.Equal(t, want, code, doc)
		return e.users.Replace(doc)
	}
	const create = "CreateVolume&AvailabilityZone=us-east-1a&SnapshotId=$S"
	check(admin, create, "InvalidSnapshot.NotFound")
	e.requireCode("", "alice", ids.Replace("Action=ModifySnapshotAttribute&SnapshotId=$S&CreateVolumePermission.Add.1.UserId=BOB"))
	check(nobody, create, "UnauthorizedOperation")
	check(admin, create, "")
	check(admin, "CopySnapshot&SourceRegion=us-east-1&SourceSnapshotId=$S", "")
	doc := check(admin, "DescribeSnapshots&Owner.1=ALICE&RestorableBy.1=self", "")
	require.Contains(t, doc, "<ownerId>ALICE</ownerId>")
	require.NotContains(t, doc, "team", "tags are the owner's")
	for action, x := range samples {
		if strings.HasPrefix(x.form, "SnapshotId") {
			check(admin, action+"&DryRun=true&"+x.form, "UnauthorizedOperation")
		}
	}
	e.requireCode("", "alice", ids.Replace("Action=ResetSnapshotAttribute&SnapshotId=$S&Attribute=createVolumePermission"))
	check(admin, create, "InvalidSnapshot.NotFound")
}

func TestVolumeLimitExceeded(t *testing.T) {
	e := newEnv(t)
	ids := e.furnish(false)
	alice, err := e.iam.Find(ctx, "alice")
	require.NoError(t, err)
	require.NoError(t, e.iam.SetQuota(ctx, alice, iam.Quota{Volumes: 1, VolumeBytes: 2 << 30}))
	for _, form := range []string{samples["CreateVolume"].form + "&Action=CreateVolume", "Action=CopyVolumes&SourceVolumeId=$V", "Action=ModifyVolume&VolumeId=$V&Size=3"} {
		e.requireCode("VolumeLimitExceeded", "alice", ids.Replace(form))
	}
	e.requireCode("", "alice", ids.Replace("Action=ModifyVolume&VolumeId=$V&Size=2"))
	e.requireCode("", "bob", "Action=CreateVolume&AvailabilityZone=us-east-1a&Size=3")
}
