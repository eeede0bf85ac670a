package iamapi

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/store"
)

func (c client) summary() map[string]string {
	a, all := c.do("GetAccountSummary"), map[string]string{}
	for i, key := range a.all("key") {
		all[key] = a.all("value")[i]
	}
	return all
}

// ID-1.
func TestUsers(t *testing.T) {
	c := newClient(t)
	require.Equal(t, c.arn("root"), c.do("GetUser").get("Arn"))
	made := c.do("CreateUser", "UserName=Ann", "Path=/eng/")
	require.Equal(t, c.arn("user/eng/Ann"), made.get("Arn"))
	require.Regexp(t, "^AIDA[A-Z2-7]{16}$", made.get("UserId"))
	c.fails("EntityAlreadyExists", "CreateUser", "UserName=ann")
	for _, bad := range [][]string{{}, {"UserName=a/b"}, {"UserName=" + strings.Repeat("a", 65)}, {"UserName=a", "Path=/eng"}, {"UserName=a", "Path=/e g/"}} {
		c.fails("ValidationError", "CreateUser", bad...)
	}
	c.do("CreateUser", "UserName=bob")
	c.do("CreateUser", "UserName=Cy", "Path=/eng/db/")
	require.Equal(t, []string{"Ann", "bob", "Cy"}, c.pages("UserName", "ListUsers"))
	require.Equal(t, []string{"Ann", "Cy"}, c.pages("UserName", "ListUsers", "PathPrefix=/eng"))
	c.fails("ValidationError", "ListUsers", "MaxItems=0")

	user := c.login("ann")
	c.do("PutUserPolicy", "UserName=ann", "PolicyName=self", "PolicyDocument="+iamtest.Policy("Allow", "iam:GetUser", c.arn("user/*${aws:username}")))
	c.fails("EntityAlreadyExists", "UpdateUser", "UserName=ann", "NewUserName=BOB")
	c.do("UpdateUser", "UserName=ann", "NewUserName=zoe", "NewPath=/")
	c.fails("NoSuchEntity", "GetUser", "UserName=ann")
	now := user.do("GetUser")
	require.Equal(t, c.arn("user/zoe"), now.get("Arn"))
	require.Equal(t, made.get("UserId"), now.get("UserId"))
	user.fails("AccessDenied", "GetUser", "UserName=bob")
	user.fails("AccessDenied", "GetUser", "UserName=nobody")

	c.fails("DeleteConflict", "DeleteUser", "UserName=zoe")
	c.do("DeleteAccessKey", "UserName=zoe", "AccessKeyId="+user.caller.AccessKey)
	c.fails("DeleteConflict", "DeleteUser", "UserName=zoe")
	c.do("DeleteUserPolicy", "UserName=zoe", "PolicyName=SELF")
	c.do("DeleteUser", "UserName=zoe")
	require.Equal(t, "2", c.summary()["Users"])
}

func TestAListIsLongerThanAScanHolds(t *testing.T) {
	c := newClient(t)
	for range rowsAtOnce + 1 {
		c.Role("acme", "", iam.Permissions{Attached: []string{readS3}})
	}
	c.Role("other", "", iam.Permissions{Attached: []string{readS3}})
	require.Len(t, c.do("ListRoles", "MaxItems=1000").all("RoleId"), rowsAtOnce+1)
	require.Len(t, c.do("ListRoles").all("RoleId"), defaultItems)
	require.Equal(t, fmt.Sprint(rowsAtOnce+1), c.do("GetPolicy", "PolicyArn="+readS3).get("AttachmentCount"))
}

func TestGroups(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	user := c.login("ann")
	for _, name := range []string{"c", "A", "b"} {
		c.do("CreateGroup", "GroupName="+name)
		c.do("AddUserToGroup", "GroupName="+name, "UserName=ann")
	}
	c.do("AddUserToGroup", "GroupName=a", "UserName=ann")
	require.False(t, user.may("s3:GetObject"))
	c.do("AttachGroupPolicy", "GroupName=a", "PolicyArn="+readS3)
	c.do("UpdateGroup", "GroupName=a", "NewGroupName=readers")
	c.do("CreateGroup", "GroupName=a")
	require.True(t, user.may("s3:GetObject"))
	require.Empty(t, c.pages("UserName", "GetGroup", "GroupName=a"))
	require.Equal(t, []string{"ann"}, c.pages("UserName", "GetGroup", "GroupName=readers"))
	require.Equal(t, []string{"b", "c", "readers"}, c.pages("GroupName", "ListGroupsForUser", "UserName=ann"))
	require.Equal(t, []string{"a", "b", "c", "readers"}, c.pages("GroupName", "ListGroups"))

	c.do("PutGroupPolicy", "GroupName=b", "PolicyName=no", "PolicyDocument="+iamtest.Policy("Deny", "s3:*", "*"))
	require.False(t, user.may("s3:GetObject"))
	c.do("RemoveUserFromGroup", "GroupName=b", "UserName=ann")
	require.True(t, user.may("s3:GetObject"))
	c.fails("DeleteConflict", "DeleteGroup", "GroupName=b")
	c.fails("DeleteConflict", "DeleteGroup", "GroupName=c")
}

func TestRolesAndInstanceProfiles(t *testing.T) {
	c := newClient(t)
	trust := func(arn string) string { return strings.Replace(trustAll, "*", arn, 1) }
	c.fails("MalformedPolicyDocument", "CreateRole", "RoleName=r", "AssumeRolePolicyDocument="+trust(c.arn("user/nobody")))
	c.fails("MalformedPolicyDocument", "CreateRole", "RoleName=r", "AssumeRolePolicyDocument="+iamtest.All)
	c.fails("ValidationError", "CreateRole", "RoleName=r", "AssumeRolePolicyDocument="+trustAll, "MaxSessionDuration=3599")
	made := c.do("CreateRole", "RoleName=r", "AssumeRolePolicyDocument="+trustAll, "Description=first")
	require.Equal(t, "3600", made.get("MaxSessionDuration"))
	c.do("UpdateRole", "RoleName=r", "MaxSessionDuration=7200")
	c.do("UpdateAssumeRolePolicy", "RoleName=r", "PolicyDocument="+trust(c.arn("root")))
	got := c.do("GetRole", "RoleName=R")
	require.Equal(t, []string{"first", "7200", escape(trust(c.arn("root")))},
		[]string{got.get("Description"), got.get("MaxSessionDuration"), got.get("AssumeRolePolicyDocument")})
	require.Empty(t, c.do("UpdateRoleDescription", "RoleName=r", "Description=").get("Description"))

	c.do("CreateInstanceProfile", "InstanceProfileName=p")
	add := []string{"InstanceProfileName=p", "RoleName=R"}
	mayAdd := `{"Effect":"Allow","Action":"iam:AddRoleToInstanceProfile","Resource":"*"}`
	c.allowed(mayAdd).fails("AccessDenied", "AddRoleToInstanceProfile", add...)
	c.allowed(mayAdd, `{"Effect":"Allow","Action":"iam:PassRole","Resource":"`+made.get("Arn")+`",
		"Condition":{"StringEquals":{"iam:PassedToService":"ec2.amazonaws.com"}}}`).do("AddRoleToInstanceProfile", add...)
	c.fails("LimitExceeded", "AddRoleToInstanceProfile", add...)
	require.Equal(t, "r", c.do("GetInstanceProfile", "InstanceProfileName=p").get("RoleName"))
	require.Equal(t, []string{"p"}, c.pages("InstanceProfileName", "ListInstanceProfilesForRole", "RoleName=r"))
	c.fails("DeleteConflict", "DeleteInstanceProfile", "InstanceProfileName=p")
	c.do("RemoveRoleFromInstanceProfile", add...)
	c.fails("NoSuchEntity", "RemoveRoleFromInstanceProfile", add...)
	c.do("DeleteInstanceProfile", "InstanceProfileName=p")
	c.do("DeleteRole", "RoleName=r")
}

func TestPolicyVersions(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	user, p := c.login("ann"), "PolicyArn="+c.policy("p", allow("s3:GetObject"))
	c.do("AttachUserPolicy", "UserName=ann", p)
	c.do("CreatePolicyVersion", p, "PolicyDocument="+allow("s3:PutObject"))
	require.True(t, user.may("s3:GetObject") && !user.may("s3:PutObject"))
	c.do("SetDefaultPolicyVersion", p, "VersionId=v2")
	require.True(t, !user.may("s3:GetObject") && user.may("s3:PutObject"))

	for range 3 {
		c.do("CreatePolicyVersion", p, "PolicyDocument="+iamtest.All)
	}
	c.fails("LimitExceeded", "CreatePolicyVersion", p, "PolicyDocument="+iamtest.All)
	c.do("DeletePolicyVersion", p, "VersionId=v5")
	spaced := iamtest.Policy("Allow", "s3:*", "arn:aws:s3:::b/a b+c")
	require.Equal(t, "v6", c.do("CreatePolicyVersion", p, "SetAsDefault=true", "PolicyDocument= "+spaced+"\n").get("VersionId"))
	require.Equal(t, "v6", c.do("GetPolicy", p).get("DefaultVersionId"))
	require.Equal(t, []string{"v6", "v4", "v3", "v2", "v1"}, c.pages("VersionId", "ListPolicyVersions", p))
	document, err := url.PathUnescape(c.do("GetPolicyVersion", p, "VersionId=v6").get("Document"))
	require.NoError(t, err)
	require.Equal(t, spaced, document)
}

func TestWhoHasAPolicy(t *testing.T) {
	c := newClient(t)
	furnish(c)
	p := "PolicyArn=" + c.arn("policy/used")
	got := c.do("GetPolicy", p)
	require.Equal(t, []string{"3", "2"}, []string{got.get("AttachmentCount"), got.get("PermissionsBoundaryUsageCount")})
	const names = "(?:User|Group|Role|Policy)Name"
	require.Equal(t, []string{"staff", "worker", "ann"}, c.pages(names, "ListEntitiesForPolicy", p))
	require.Equal(t, []string{"worker", "ann"}, c.pages(names, "ListEntitiesForPolicy", p, "PolicyUsageFilter=PermissionsBoundary"))
	require.Equal(t, []string{"ann"}, c.pages(names, "ListEntitiesForPolicy", p, "EntityFilter=User"))

	c.do("AttachUserPolicy", "UserName=ann", "PolicyArn="+readS3)
	require.Equal(t, []string{"spare", "used"}, c.pages(names, "ListPolicies", "Scope=Local"))
	require.Equal(t, []string{"AmazonS3ReadOnlyAccess", "used"}, c.pages(names, "ListPolicies", "OnlyAttached=true"))
	require.Equal(t, []string{"used", "AmazonS3ReadOnlyAccess"}, c.pages(names, "ListAttachedUserPolicies", "UserName=ann"))
	require.Empty(t, c.pages(names, "ListAttachedUserPolicies", "UserName=ann", "PathPrefix=/x"))

	require.Equal(t, []string{"AmazonS3ReadOnlyAccess", "nobody", "staff", "own", "used", "spare", "used", "idle"},
		c.pages(names, "GetAccountAuthorizationDetails")[:8])
	details := c.do("GetAccountAuthorizationDetails", "Filter.member.1=User", "Filter.member.2=Role")
	require.Contains(t, details, "<GroupList><member>staff</member></GroupList>")
	require.Equal(t, []string{"full"}, details.all("InstanceProfileName"))
	require.Equal(t, []string{escape(iamtest.All), escape(iamtest.All)}, details.all("PolicyDocument"))

	stranger := c.as(c.Root("other"))
	stranger.policy("used", iamtest.All)
	stranger.do("CreateUser", "UserName=eve")
	stranger.fails("NoSuchEntity", "AttachUserPolicy", "UserName=eve", p)
}

func TestBuiltInPolicies(t *testing.T) {
	c := newClient(t)
	require.Len(t, c.pages("PolicyName", "ListPolicies", "Scope=AWS"), len(managed.All()))
	c.fails("AccessDenied", "CreatePolicyVersion", "PolicyArn="+readS3, "PolicyDocument="+iamtest.All)
	c.fails("AccessDenied", "DeletePolicy", "PolicyArn="+readS3)
	c.fails("AccessDenied", "TagPolicy", "PolicyArn="+readS3, "Tags.member.1.Key=k", "Tags.member.1.Value=v")
	for name, yesNo := range map[string][2]string{
		"PowerUserAccess": {"s3:DeleteBucket", "iam:CreateUser"}, "ReadOnlyAccess": {"s3:GetObject", "kms:Decrypt"},
		"SecurityAudit": {"s3:GetBucketPolicy", "s3:GetObject"}, "AmazonS3ReadOnlyAccess": {"s3:ListBucket", "s3:PutObject"},
		"AmazonEC2ReadOnlyAccess": {"ec2:DescribeVolumes", "ec2:AttachVolume"}, "IAMReadOnlyAccess": {"iam:ListRoles", "iam:PassRole"},
		"AmazonElasticFileSystemFullAccess": {"elasticfilesystem:CreateFileSystem", "elasticfilesystem:ClientMount"},
	} {
		user := c.as(c.User("acme", iam.Permissions{Attached: []string{managed.Prefix + "/" + name}}))
		require.True(t, user.may(yesNo[0]) && !user.may(yesNo[1]), name)
	}
}

// sized returns a policy of exactly n characters.
func sized(n int) string {
	return iamtest.Policy("Allow", "s3:*", "arn:"+strings.Repeat("é", n-len(iamtest.Policy("Allow", "s3:*", "arn:"))))
}

// The limits of D.1.
func TestLimits(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=x")
	c.do("CreateGroup", "GroupName=x")
	c.do("CreateRole", "RoleName=x", "AssumeRolePolicyDocument="+trustAll)
	c.fails("LimitExceeded", "CreatePolicy", "PolicyName=big", "PolicyDocument="+sized(6145))
	c.policy("big", sized(6144)+strings.Repeat(" ", 50_000))
	c.fails("LimitExceeded", "UpdateAssumeRolePolicy", "RoleName=x", "PolicyDocument="+sized(4097))
	for title, limit := range map[string]int{"User": 2048, "Group": 5120, "Role": 10240} {
		who, put := title+"Name=x", "Put"+title+"Policy"
		c.do(put, who, "PolicyName=a", "PolicyDocument="+sized(limit))
		c.do(put, who, "PolicyName=A", "PolicyDocument="+sized(limit-200))
		c.fails("LimitExceeded", put, who, "PolicyName=b", "PolicyDocument="+sized(201))
		c.do(put, who, "PolicyName=b", "PolicyDocument="+sized(200))
		require.Equal(t, []string{"A", "b"}, c.pages("member", "List"+title+"Policies", who))
		for _, p := range managed.All()[:10] {
			c.do("Attach"+title+"Policy", who, "PolicyArn="+p.ARN())
		}
		c.do("Attach"+title+"Policy", who, "PolicyArn="+managed.All()[0].ARN())
		c.fails("LimitExceeded", "Attach"+title+"Policy", who, "PolicyArn="+managed.All()[10].ARN())
	}

	row, err := c.Names.ReadName(t.Context(), store.NameLedger, c.Identity(c.caller).AccountID())
	require.NoError(t, err)
	var l ledger
	require.NoError(t, iam.Decode(row, &l))
	l.Counts[users.row] = users.max - 1
	row.Attrs = iam.Encode(l)
	_, err = c.Names.UpdateName(t.Context(), row)
	require.NoError(t, err)
	c.do("CreateUser", "UserName=last")
	c.fails("LimitExceeded", "CreateUser", "UserName=more")
	c.do("DeleteUser", "UserName=last")
	c.do("CreateUser", "UserName=more")

	account, err := c.IAM.Find(t.Context(), c.Identity(c.caller).CanonicalID)
	require.NoError(t, err)
	require.NoError(t, c.IAM.SetQuota(t.Context(), account, iam.Quota{Users: int64(users.max) + 1, AccessKeys: 3}))
	c.do("CreateUser", "UserName=last")
	c.fails("LimitExceeded", "CreateUser", "UserName=beyond")
	for range 3 {
		c.do("CreateAccessKey", "UserName=last")
	}
	c.fails("LimitExceeded", "CreateAccessKey", "UserName=last")
}

var badDocuments = []string{
	"{", "[]", `{"Version":"2012-10-17"}`, trustAll, strings.Replace(iamtest.All, "2012", "2010", 1),
	`{"Statement":{"Effect":"Deny","Effect":"Allow","Action":"*","Resource":"*"}}`,
	`{"Statement":{"Sid":"a b","Effect":"Allow","Action":"*","Resource":"*"}}`,
	`{"Statement":[{"Sid":"a","Effect":"Allow","Action":"*","Resource":"*"},{"Sid":"a","Effect":"Deny","Action":"*","Resource":"*"}]}`,
}

func TestMalformedDocuments(t *testing.T) {
	c := newClient(t)
	for _, document := range badDocuments {
		c.fails("MalformedPolicyDocument", "CreatePolicy", "PolicyName=p", "PolicyDocument="+document)
	}
	require.Equal(t, "0", c.summary()["Policies"])
}

// What is stored must be taken again as it is.
func FuzzIdentityDocument(f *testing.F) {
	for _, document := range append(badDocuments, " "+iamtest.All) {
		f.Add(document)
	}
	f.Fuzz(func(t *testing.T, document string) {
		if stored, err := identityDocument(document, maxManagedSize); err == nil {
			again, err := identityDocument(stored, maxManagedSize)
			require.NoError(t, err)
			require.Equal(t, stored, again)
		}
	})
}

func TestAliases(t *testing.T) {
	c := newClient(t)
	other := c.as(c.Root("other"))
	c.fails("ValidationError", "CreateAccountAlias", "AccountAlias=a--b")
	c.fails("ValidationError", "CreateAccountAlias", "AccountAlias=123456789012")
	c.do("CreateAccountAlias", "AccountAlias=first")
	other.fails("EntityAlreadyExists", "CreateAccountAlias", "AccountAlias=first")
	other.fails("NoSuchEntity", "DeleteAccountAlias", "AccountAlias=first")
	c.do("CreateAccountAlias", "AccountAlias=second")
	other.do("CreateAccountAlias", "AccountAlias=first")
	require.Equal(t, []string{"second"}, c.do("ListAccountAliases").all("member"))
	c.do("DeleteAccountAlias", "AccountAlias=second")
	require.Empty(t, c.do("ListAccountAliases").all("member"))
}
