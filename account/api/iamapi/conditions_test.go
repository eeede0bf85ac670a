package iamapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

func when(effect, action, operator, key, value string) string {
	return fmt.Sprintf(`{"Effect":%q,"Action":%q,"Resource":"*","Condition":{%q:{%q:%q}}}`, effect, action, operator, key, value)
}

func tags(pairs ...string) (parameters []string) {
	for i, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		parameters = append(parameters, fmt.Sprintf("Tags.member.%d.Key=%s", i+1, key), fmt.Sprintf("Tags.member.%d.Value=%s", i+1, value))
	}
	return append(parameters, "UserName=ann")
}

const allowAll = `{"Effect":"Allow","Action":"*","Resource":"*"}`

// An administrator who may only make users that stay within a boundary.
func TestDelegationWithinABoundary(t *testing.T) {
	c := newClient(t)
	fence, wide := c.policy("fence", allow("s3:GetObject")), c.policy("wide", iamtest.All)
	c.do("CreateUser", "UserName=free")
	admin := c.allowed(when("Allow", "iam:*", "StringEquals", "iam:PermissionsBoundary", fence),
		`{"Effect":"Deny","Action":"iam:DeleteUserPermissionsBoundary","Resource":"*"}`)
	admin.fails("AccessDenied", "CreateUser", "UserName=ann")
	admin.fails("AccessDenied", "CreateUser", "UserName=ann", "PermissionsBoundary="+wide)
	require.Equal(t, fence, admin.do("CreateUser", "UserName=ann", "PermissionsBoundary="+fence).get("PermissionsBoundaryArn"))
	admin.do("AttachUserPolicy", "UserName=ann", "PolicyArn="+wide)
	admin.fails("AccessDenied", "AttachUserPolicy", "UserName=free", "PolicyArn="+wide)
	admin.fails("AccessDenied", "PutUserPermissionsBoundary", "UserName=ann", "PermissionsBoundary="+wide)
	admin.fails("AccessDenied", "DeleteUserPermissionsBoundary", "UserName=ann")

	user := c.login("ann")
	require.True(t, user.may("s3:GetObject") && !user.may("s3:PutObject"))
	c.do("DeleteUserPermissionsBoundary", "UserName=ann")
	require.True(t, user.may("s3:PutObject"))
	c.do("PutUserPermissionsBoundary", "UserName=ann", "PermissionsBoundary="+readS3)
	require.False(t, user.may("s3:PutObject"))
}

func TestADenyHoldsForEverySpelling(t *testing.T) {
	c := newClient(t)
	wide := c.policy("Wide", iamtest.All)
	boss := c.do("CreateUser", "UserName=Boss", "Path=/top/").get("Arn")
	c.do("CreateUser", tags("team=db")...)
	admin := c.allowed(allowAll, when("Deny", "iam:AttachUserPolicy", "ArnEquals", "iam:PolicyARN", wide),
		when("Deny", "iam:*agUser", "ForAnyValue:StringEquals", "aws:TagKeys", "team"),
		`{"Effect":"Deny","Action":"*","Resource":["`+boss+`","`+c.arn("user/top/*")+`"]}`)
	admin.do("AttachUserPolicy", "UserName=ann", "PolicyArn="+readS3)
	admin.fails("AccessDenied", "AttachUserPolicy", "UserName=ann", "PolicyArn="+c.arn("policy/wIDE"))
	admin.fails("NoSuchEntity", "AttachUserPolicy", "UserName=ann", "PolicyArn="+c.arn("policy/x/Wide"))
	admin.fails("AccessDenied", "CreateAccessKey", "UserName=bOSS")
	admin.fails("AccessDenied", "UpdateUser", "UserName=boss", "NewPath=/")
	admin.fails("AccessDenied", "UpdateUser", "UserName=ann", "NewPath=/top/")
	admin.fails("AccessDenied", "UntagUser", "UserName=ann", "TagKeys.member.1=TEAM")
	admin.fails("AccessDenied", "TagUser", tags("TEAM=web")...)
}

func TestTags(t *testing.T) {
	c := newClient(t)
	creator := when("Allow", "iam:CreateUser", "StringEquals", "aws:RequestTag/team", "db")
	c.allowed(creator).fails("AccessDenied", "CreateUser", tags("team=db")...)
	admin := c.allowed(creator, when("Allow", "iam:*", "StringEquals", "iam:ResourceTag/team", "db"))
	admin.fails("AccessDenied", "CreateUser", tags("team=web")...)
	admin.do("CreateUser", tags("team=db", "größe=")...)
	require.Equal(t, []string{"", "db"}, admin.do("GetUser", "UserName=ann").all("Value"))
	c.do("TagUser", tags("Team=web")...)
	admin.fails("AccessDenied", "GetUser", "UserName=ann")
	require.Equal(t, []string{"Team", "größe"}, c.pages("Key", "ListUserTags", "UserName=ann"))
	require.Equal(t, "web", c.Identity(c.login("ann").caller).Principal.Tags["Team"])

	c.fails("InvalidInput", "TagUser", tags("a=1", "A=2")...)
	c.fails("InvalidInput", "TagUser", tags("AWS:a=1")...)
	c.fails("ValidationError", "TagUser", tags("a*=1")...)
	var many []string
	for i := range maxTags - 1 {
		many = append(many, fmt.Sprint(i, "=v"))
	}
	c.fails("LimitExceeded", "TagUser", tags(many...)...)
	c.do("UntagUser", "UserName=ann", "TagKeys.member.1=team")
	c.do("TagUser", tags(many...)...)
}

func TestSimulation(t *testing.T) {
	c := newClient(t)
	source := "PolicySourceArn=" + c.do("CreateUser", "UserName=ann").get("Arn")
	group := c.do("CreateGroup", "GroupName=g").get("Arn")
	c.do("AddUserToGroup", "GroupName=g", "UserName=ann")
	c.do("AttachGroupPolicy", "GroupName=g", "PolicyArn="+readS3)
	c.do("PutUserPolicy", "UserName=ann", "PolicyName=no", "PolicyDocument="+iamtest.Policy("Deny", "*", "arn:aws:s3:::secret/*"))
	ask := func(more ...string) []string {
		return append(more, "ActionNames.member.1=s3:GetObject", "ActionNames.member.2=s3:PutObject",
			"ResourceArns.member.1=arn:aws:s3:::b/ann", "ResourceArns.member.2=arn:aws:s3:::secret/k")
	}
	decisions := func(operation string, more ...string) string {
		return strings.Join(c.pages("EvalDecision", operation, ask(more...)...), " ")
	}
	const principal, custom = "SimulatePrincipalPolicy", "SimulateCustomPolicy"
	require.Equal(t, "allowed explicitDeny implicitDeny explicitDeny", decisions(principal, source))
	require.Equal(t, []string{"AmazonS3ReadOnlyAccess", "user_ann_no", "user_ann_no"}, c.do(principal, ask(source)...).all("SourcePolicyId"))
	require.Equal(t, "allowed allowed implicitDeny implicitDeny", decisions(principal, "PolicySourceArn="+group))
	require.Equal(t, "allowed explicitDeny allowed explicitDeny",
		decisions(principal, source, "PolicyInputList.member.1="+iamtest.Policy("Allow", "*", "arn:aws:s3:::b/${aws:username}")))
	bounded := c.do(principal, ask(source, "PermissionsBoundaryPolicyInputList.member.1="+allow("ec2:*"))...)
	require.Equal(t, []string{"implicitDeny", "false"}, []string{bounded.get("EvalDecision"), bounded.get("AllowedByPermissionsBoundary")})

	shared := `ResourcePolicy={"Statement":{"Effect":"Allow","Action":"s3:PutObject","Resource":"*","Principal":{"AWS":"` + c.arn("user/ann") + `"}}}`
	require.Equal(t, "allowed explicitDeny allowed explicitDeny", decisions(principal, source, shared))
	require.Equal(t, "implicitDeny explicitDeny implicitDeny explicitDeny", decisions(principal, source, shared, "ResourceOwner=arn:aws:iam::111122223333:root"))

	office := `PolicyInputList.member.1={"Statement":` + when("Allow", "s3:GetObject", "IpAddress", "aws:SourceIp", "192.0.2.0/24") + "}"
	require.Contains(t, c.do(custom, ask(office)...), "<MissingContextValues><member>aws:sourceip</member>")
	require.Equal(t, "implicitDeny implicitDeny implicitDeny implicitDeny", decisions(custom, office))
	require.Equal(t, "allowed allowed implicitDeny implicitDeny",
		decisions(custom, office, "ContextEntries.member.1.ContextKeyName=aws:SourceIp", "ContextEntries.member.1.ContextKeyValues.member.1=192.0.2.7"))
	c.fails("InvalidInput", custom, ask("PolicyInputList.member.1={")...)
	c.fails("InvalidInput", custom, ask(office, shared)...)
	c.fails("NoSuchEntity", principal, ask("PolicySourceArn="+c.User("other", iamtest.Inline(iamtest.All)).ARN)...)
}
