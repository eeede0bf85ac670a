package iamapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/store"
)

// sample is a request that succeeds in the account that furnish makes.
type sample struct {
	resource   string // that it is authorized for; within the account, unless it is "*"
	parameters string // apart by spaces; $WORDS stand for what furnish returns
}

const (
	ann     = "UserName=ann "
	staff   = "GroupName=staff "
	worker  = "RoleName=worker "
	used    = "PolicyArn=$USED "
	spare   = "PolicyArn=$SPARE "
	full    = "InstanceProfileName=full "
	empty   = "InstanceProfileName=empty "
	phone   = "SerialNumber=$PHONE "
	drawer  = "SerialNumber=$DRAWER "
	inline  = "PolicyName=own "
	text    = "PolicyDocument=$ALL "
	newTag  = "Tags.member.1.Key=k Tags.member.1.Value=v"
	oldTag  = "TagKeys.member.1=k"
	theKey  = "AccessKeyId=$KEY "
	actions = "ActionNames.member.1=s3:GetObject "
)

var samples = map[string]sample{
	"CreateUser": {"user/a/new", "UserName=new Path=/a/"}, "GetUser": {"user/a/ann", ann}, "ListUsers": {"user/", ""},
	"UpdateUser": {"user/a/ann", ann + "NewUserName=ann"}, "DeleteUser": {"user/a/bob", "UserName=bob"},

	"CreateGroup": {"group/new", "GroupName=new"}, "GetGroup": {"group/a/staff", staff}, "ListGroups": {"group/", ""},
	"UpdateGroup": {"group/a/staff", staff + "NewPath=/a/"}, "DeleteGroup": {"group/a/nobody", "GroupName=nobody"},
	"AddUserToGroup": {"group/a/staff", staff + "UserName=bob"}, "RemoveUserFromGroup": {"group/a/staff", staff + ann},
	"ListGroupsForUser": {"user/a/ann", ann},

	"CreateRole": {"role/new", "RoleName=new AssumeRolePolicyDocument=$TRUST"}, "GetRole": {"role/a/worker", worker}, "ListRoles": {"role/", ""},
	"UpdateRole": {"role/a/worker", worker + "Description=d"}, "UpdateRoleDescription": {"role/a/worker", worker + "Description=d"},
	"UpdateAssumeRolePolicy": {"role/a/worker", worker + "PolicyDocument=$TRUST"}, "DeleteRole": {"role/a/idle", "RoleName=idle"},

	"CreatePolicy": {"policy/new", "PolicyName=new " + text}, "GetPolicy": {"policy/used", used}, "ListPolicies": {"policy/", "Scope=Local"},
	"DeletePolicy": {"policy/spare", spare}, "ListEntitiesForPolicy": {"policy/used", used},
	"CreatePolicyVersion": {"policy/used", used + text}, "GetPolicyVersion": {"policy/used", used + "VersionId=v2"},
	"ListPolicyVersions": {"policy/used", used}, "DeletePolicyVersion": {"policy/used", used + "VersionId=v2"},
	"SetDefaultPolicyVersion": {"policy/used", used + "VersionId=v2"},

	"PutUserPolicy": {"user/a/ann", ann + inline + text}, "GetUserPolicy": {"user/a/ann", ann + inline},
	"ListUserPolicies": {"user/a/ann", ann}, "DeleteUserPolicy": {"user/a/ann", ann + inline},
	"AttachUserPolicy": {"user/a/ann", ann + spare}, "DetachUserPolicy": {"user/a/ann", ann + used}, "ListAttachedUserPolicies": {"user/a/ann", ann},
	"PutUserPermissionsBoundary": {"user/a/ann", ann + "PermissionsBoundary=$SPARE"}, "DeleteUserPermissionsBoundary": {"user/a/ann", ann},

	"PutGroupPolicy": {"group/a/staff", staff + inline + text}, "GetGroupPolicy": {"group/a/staff", staff + inline},
	"ListGroupPolicies": {"group/a/staff", staff}, "DeleteGroupPolicy": {"group/a/staff", staff + inline},
	"AttachGroupPolicy": {"group/a/staff", staff + spare}, "DetachGroupPolicy": {"group/a/staff", staff + used},
	"ListAttachedGroupPolicies": {"group/a/staff", staff},

	"PutRolePolicy": {"role/a/worker", worker + inline + text}, "GetRolePolicy": {"role/a/worker", worker + inline},
	"ListRolePolicies": {"role/a/worker", worker}, "DeleteRolePolicy": {"role/a/worker", worker + inline},
	"AttachRolePolicy": {"role/a/worker", worker + spare}, "DetachRolePolicy": {"role/a/worker", worker + used},
	"ListAttachedRolePolicies":   {"role/a/worker", worker},
	"PutRolePermissionsBoundary": {"role/a/worker", worker + "PermissionsBoundary=$SPARE"}, "DeleteRolePermissionsBoundary": {"role/a/worker", worker},

	"CreateAccessKey": {"user/a/ann", ann}, "ListAccessKeys": {"user/a/ann", ann}, "GetAccessKeyLastUsed": {"user/a/ann", theKey},
	"UpdateAccessKey": {"user/a/ann", ann + theKey + "Status=Inactive"}, "DeleteAccessKey": {"user/a/ann", ann + theKey},

	"CreateVirtualMFADevice": {"mfa/new", "VirtualMFADeviceName=new"}, "ListVirtualMFADevices": {"mfa/", ""},
	"DeleteVirtualMFADevice": {"mfa/drawer", drawer}, "ListMFADevices": {"user/a/ann", ann}, "DeactivateMFADevice": {"user/a/ann", ann + phone},
	"EnableMFADevice": {"user/a/ann", "$ENABLE"}, "ResyncMFADevice": {"user/a/ann", "$RESYNC"},

	"CreateInstanceProfile": {"instance-profile/new", "InstanceProfileName=new"}, "GetInstanceProfile": {"instance-profile/full", full},
	"ListInstanceProfiles": {"instance-profile/", ""}, "ListInstanceProfilesForRole": {"role/a/worker", worker},
	"DeleteInstanceProfile": {"instance-profile/empty", empty}, "AddRoleToInstanceProfile": {"instance-profile/empty", empty + worker},
	"RemoveRoleFromInstanceProfile": {"instance-profile/full", full + worker},

	"TagUser": {"user/a/ann", ann + newTag}, "UntagUser": {"user/a/ann", ann + oldTag}, "ListUserTags": {"user/a/ann", ann},
	"TagRole": {"role/a/worker", worker + newTag}, "UntagRole": {"role/a/worker", worker + oldTag}, "ListRoleTags": {"role/a/worker", worker},
	"TagPolicy": {"policy/used", used + newTag}, "UntagPolicy": {"policy/used", used + oldTag}, "ListPolicyTags": {"policy/used", used},
	"TagMFADevice": {"mfa/phone", phone + newTag}, "UntagMFADevice": {"mfa/phone", phone + oldTag}, "ListMFADeviceTags": {"mfa/phone", phone},
	"TagInstanceProfile": {"instance-profile/full", full + newTag}, "UntagInstanceProfile": {"instance-profile/full", full + oldTag},
	"ListInstanceProfileTags": {"instance-profile/full", full},

	"CreateAccountAlias": {"*", "AccountAlias=new"}, "ListAccountAliases": {"*", ""}, "DeleteAccountAlias": {"*", "AccountAlias=acme-inc"},
	"GetAccountSummary": {"*", ""}, "GetAccountAuthorizationDetails": {"*", "MaxItems=1"},
	"SimulatePrincipalPolicy": {"user/a/ann", actions + "PolicySourceArn=$ANN"}, "SimulateCustomPolicy": {"*", actions + "PolicyInputList.member.1=$ALL"},

	"GetLoginProfile": {"user/a/ann", ann}, "DeleteLoginProfile": {"user/a/ann", ann}, "ListSSHPublicKeys": {"user/a/ann", ann},
	"ListSigningCertificates": {"user/a/ann", ann}, "ListServiceSpecificCredentials": {"user/a/ann", ann},
}

// furnish gives the account some of everything, and returns what fills in the samples.
func furnish(c client) *strings.Replacer {
	usedARN, spareARN := c.policy("used", iamtest.All), c.policy("spare", iamtest.All)
	for _, line := range []string{
		"CreatePolicyVersion " + used + text,
		"CreateUser Path=/a/ PermissionsBoundary=$USED " + ann, "CreateUser Path=/a/ UserName=bob",
		"CreateGroup Path=/a/ " + staff, "CreateGroup Path=/a/ GroupName=nobody", "AddUserToGroup " + staff + ann,
		"CreateRole Path=/a/ PermissionsBoundary=$USED AssumeRolePolicyDocument=$TRUST " + worker,
		"CreateRole Path=/a/ AssumeRolePolicyDocument=$TRUST RoleName=idle",
		"PutUserPolicy " + ann + inline + text, "PutGroupPolicy " + staff + inline + text, "PutRolePolicy " + worker + inline + text,
		"AttachUserPolicy " + ann + used, "AttachGroupPolicy " + staff + used, "AttachRolePolicy " + worker + used,
		"CreateInstanceProfile " + full, "CreateInstanceProfile " + empty, "AddRoleToInstanceProfile " + full + worker,
		"CreateAccountAlias AccountAlias=acme-inc",
	} {
		words := strings.Fields(strings.NewReplacer("$USED", usedARN, "$ALL", iamtest.All, "$TRUST", trustAll).Replace(line))
		c.do(words[0], words[1:]...)
	}
	enabled, unused, now := c.device("phone"), c.device("drawer"), time.Now()
	c.do("EnableMFADevice", c.codes("ann", enabled, now)...)
	return strings.NewReplacer(
		"$USED", usedARN, "$SPARE", spareARN, "$ALL", iamtest.All, "$TRUST", trustAll, "$ANN", c.arn("user/a/ann"),
		"$PHONE", enabled.Serial, "$DRAWER", unused.Serial, "$KEY", c.login("ann").caller.AccessKey,
		"$ENABLE", strings.Join(c.codes("ann", unused, now), " "), "$RESYNC", strings.Join(c.codes("ann", enabled, now.Add(time.Minute)), " "),
	)
}

// Every operation, for every kind of caller, signed in the header and in the query.
func TestMatrix(t *testing.T) {
	template := newClient(t)
	require.Equal(t, template.api.Names(), slices.Sorted(maps.Keys(samples)), "every operation has a sample")
	fill := furnish(template)
	for operation, s := range samples {
		t.Run(operation, func(t *testing.T) {
			c, parameters := template.fork(t), strings.Fields(fill.Replace(s.parameters))
			needs, resource := []string{"iam:" + operation}, s.resource
			if operation == "AddRoleToInstanceProfile" {
				needs = append(needs, "iam:PassRole")
			}
			if resource != "*" {
				resource = c.arn(resource)
			}
			only := fmt.Sprintf(`{"Effect":"Allow","Action":%q,"Resource":%q}`, needs[0], resource)
			pass := `{"Effect":"Allow","Action":"iam:PassRole","Resource":"*"}`
			matrix, before := c.Matrix("acme", needs...), c.ledgerGen()
			for _, m := range matrix {
				if m.Want != iamtest.Allowed {
					c.refuses(m, operation, parameters)
				}
			}
			require.Equal(t, before, c.ledgerGen(), "nothing has changed")

			success := ""
			if strings.HasSuffix(operation, "LoginProfile") {
				success = "NoSuchEntity"
			}
			c.allowed(only, pass).fails(success, operation, parameters...)
			for i, m := range matrix { // the first has used up what can be
				if c.presign = i%2 == 0; m.Want == iamtest.Allowed {
					require.Contains(t, []string{"", "NoSuchEntity", "EntityAlreadyExists", "LimitExceeded", "InvalidAuthenticationCode"},
						c.as(m.Caller).try(operation, parameters...).code(), m.Name)
				}
			}
		})
	}
}

// refuses checks that a caller gets nothing of the account.
func (c client) refuses(m iamtest.Case, operation string, parameters []string) {
	for _, c.presign = range []bool{false, true} {
		switch a := c.as(m.Caller).try(operation, parameters...); m.Want {
		case iamtest.Denied:
			require.Equal(c.T, "AccessDenied", a.code(), "%s: %s", m.Name, a)
		case iamtest.Unauthenticated:
			require.Contains(c.T, []string{"SignatureDoesNotMatch", "InvalidClientTokenId", "ExpiredToken"}, a.code(), "%s: %s", m.Name, a)
		case iamtest.Stranger:
			if a.code() == "" {
				require.NotContains(c.T, a, c.arn(""))
				require.NotContains(c.T, a, "acme")
				require.NotContains(c.T, a, ">ann<")
			}
			if operation == "CreateAccountAlias" { // which is of the cluster
				c.as(m.Caller).do("DeleteAccountAlias", parameters...)
			}
		}
	}
}

func (c client) ledgerGen() uint64 {
	n, err := c.Names.ReadName(c.T.Context(), store.NameLedger, c.Identity(c.caller).AccountID())
	require.NoError(c.T, err)
	return n.Gen
}

func TestFeatures(t *testing.T) {
	providers := maps.Keys(federation.New(nil).Operations())
	iamtest.Documented(t, "iam", slices.AppendSeq(newClient(t).api.Names(), providers))
}
