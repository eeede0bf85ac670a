package iamapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

// What is put on a user, a group or a role is read back until it is taken away.
func TestPoliciesOfEveryKindOfEntity(t *testing.T) {
	c := newClient(t)
	furnish(c)
	for _, k := range []struct{ who, put, get, list, remove, attached, detach string }{
		{"UserName=ann", "PutUserPolicy", "GetUserPolicy", "ListUserPolicies", "DeleteUserPolicy", "ListAttachedUserPolicies", "DetachUserPolicy"},
		{"GroupName=staff", "PutGroupPolicy", "GetGroupPolicy", "ListGroupPolicies", "DeleteGroupPolicy", "ListAttachedGroupPolicies", "DetachGroupPolicy"},
		{"RoleName=worker", "PutRolePolicy", "GetRolePolicy", "ListRolePolicies", "DeleteRolePolicy", "ListAttachedRolePolicies", "DetachRolePolicy"},
	} {
		c.do(k.put, k.who, "PolicyName=second", "PolicyDocument="+iamtest.All)
		require.Equal(t, escape(iamtest.All), c.do(k.get, k.who, "PolicyName=second").get("PolicyDocument"))
		c.do(k.remove, k.who, "PolicyName=own")
		c.fails("NoSuchEntity", k.get, k.who, "PolicyName=own")
		require.Contains(t, c.do(k.list, k.who), "<PolicyNames><member>second</member></PolicyNames>")

		require.Equal(t, []string{"used"}, c.do(k.attached, k.who).all("PolicyName"))
		c.do(k.detach, k.who, "PolicyArn="+c.arn("policy/used"))
		require.Empty(t, c.do(k.attached, k.who).all("PolicyName"))
	}
	c.do("PutRolePermissionsBoundary", "RoleName=idle", "PermissionsBoundary="+readS3)
	require.Equal(t, []string{readS3}, c.do("GetRole", "RoleName=idle").all("PermissionsBoundaryArn"))
	c.do("DeleteRolePermissionsBoundary", "RoleName=idle")
	require.Empty(t, c.do("GetRole", "RoleName=idle").all("PermissionsBoundaryArn"))
}

func TestTagsOfEveryKindOfEntity(t *testing.T) {
	c := newClient(t)
	fill := furnish(c)
	for _, k := range []struct{ what, tag, untag, list string }{
		{worker, "TagRole", "UntagRole", "ListRoleTags"},
		{used, "TagPolicy", "UntagPolicy", "ListPolicyTags"},
		{phone, "TagMFADevice", "UntagMFADevice", "ListMFADeviceTags"},
		{full, "TagInstanceProfile", "UntagInstanceProfile", "ListInstanceProfileTags"},
	} {
		what := strings.TrimSpace(fill.Replace(k.what))
		c.do(k.tag, what, "Tags.member.1.Key=a", "Tags.member.1.Value=1", "Tags.member.2.Key=b", "Tags.member.2.Value=2")
		c.do(k.untag, what, "TagKeys.member.1=a")
		require.Equal(t, []string{"2"}, c.do(k.list, what).all("Value"), k.list)
	}
}

func TestWhatAnAccountHas(t *testing.T) {
	c := newClient(t)
	furnish(c)
	require.Equal(t, []string{"empty", "full"}, c.pages("InstanceProfileName", "ListInstanceProfiles"))
	require.Contains(t, c.do("GetAccountSummary"), "<key>Groups</key><value>2</value>")
}
