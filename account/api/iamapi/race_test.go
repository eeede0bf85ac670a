package iamapi

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/store"
)

// overtaken is a registry where something else happens just before the first commit.
type overtaken struct {
	store.Names
	before func()
}

func (o *overtaken) CommitNames(ctx context.Context, changes ...store.NameChange) error {
	o.before()
	return o.Names.CommitNames(ctx, changes...)
}

// slow returns the client at a gateway whose first change is overtaken, when it has read all it needs.
func (c client) slow(by func()) client { return c.gateway(&overtaken{c.Names, sync.OnceFunc(by)}) }

// Each pair cannot both succeed. In either order, the one that has read first and commits last
// must end as if it had come second.
func TestOfTwoThatExcludeEachOtherOneWins(t *testing.T) {
	template := newClient(t)
	fill := furnish(template)
	const bob, idle = "UserName=bob ", "RoleName=idle "
	for _, pair := range [][4]string{ // a request and its error if it is second, twice
		{"DeletePolicy " + spare, "DeleteConflict", "AttachRolePolicy " + idle + spare, "NoSuchEntity"},
		{"DeletePolicy " + spare, "DeleteConflict", "CreateUser UserName=new PermissionsBoundary=$SPARE", "NoSuchEntity"},
		{"DeletePolicy " + spare, "DeleteConflict", "CreatePolicyVersion " + spare + text, "NoSuchEntity"},
		{"DeleteGroup GroupName=nobody", "DeleteConflict", "AddUserToGroup GroupName=nobody " + bob, "NoSuchEntity"},
		{"DeleteUser " + bob, "DeleteConflict", "CreateAccessKey " + bob, "NoSuchEntity"},
		{"DeleteRole " + idle, "DeleteConflict", "AddRoleToInstanceProfile " + empty + idle, "NoSuchEntity"},
		{"DeleteVirtualMFADevice " + drawer, "DeleteConflict", "EnableMFADevice $ENABLE", "NoSuchEntity"},
		{"CreateAccessKey " + ann, "LimitExceeded", "CreateAccessKey " + ann, "LimitExceeded"},
		{"CreateAccessKey", "LimitExceeded", "CreateAccessKey", "LimitExceeded"},
		{"CreateGroup GroupName=new", "EntityAlreadyExists", "UpdateGroup NewGroupName=NEW " + staff, "EntityAlreadyExists"},
		{"UpdateUser NewUserName=new " + ann, "EntityAlreadyExists", "UpdateUser NewUserName=new " + bob, "EntityAlreadyExists"},
		{"DeletePolicyVersion VersionId=v2 " + used, "DeleteConflict", "SetDefaultPolicyVersion VersionId=v2 " + used, "NoSuchEntity"},
	} {
		for _, at := range []int{0, 2} {
			c, late, early := template.fork(t), strings.Fields(fill.Replace(pair[at])), strings.Fields(fill.Replace(pair[2-at]))
			c.slow(func() { c.do(early[0], early[1:]...) }).fails(pair[at+1], late[0], late[1:]...)
		}
	}
}

func TestARenameTakesAlongWhatCameMeanwhile(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	var user client
	d := c.device("phone")
	c.slow(func() {
		user = c.login("ann")
		c.do("EnableMFADevice", c.codes("ann", d, time.Now())...)
		c.do("AttachUserPolicy", "UserName=ann", "PolicyArn="+readS3)
	}).do("UpdateUser", "UserName=ann", "NewUserName=anna")
	require.Equal(t, c.arn("user/anna"), c.Identity(user.caller).ARN())
	require.True(t, user.may("s3:GetObject"))
	require.Equal(t, "anna", c.do("ListVirtualMFADevices").get("UserName"))
}

// looking is a registry where something else happens just before a user is first looked up.
type looking struct {
	store.Names
	before func()
}

func (l *looking) Lookup(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	if kind == store.NameUser {
		l.before()
	}
	return l.Names.Lookup(ctx, kind, name)
}

func TestAKeyWorksWhileItsUserIsRenamed(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	rename := sync.OnceFunc(func() { c.do("UpdateUser", "UserName=ann", "NewUserName=anna") })
	user := c.login("ann").gateway(&looking{c.Names, rename})
	require.Equal(t, c.arn("user/anna"), user.Identity(user.caller).ARN())
}

func TestCountsHoldAtManyGateways(t *testing.T) {
	c := newClient(t)
	arn, names := c.policy("p", iamtest.All), make([]string, 24)
	gateways := []client{c, c.gateway(c.Names), c.gateway(c.Names)}
	c.do("CreateUser", "UserName=ann")
	joined := make([]string, len(names))
	var wg sync.WaitGroup
	for i := range names {
		insist := func(operation string, parameters ...string) (code string) { // as clients do
			for code = "ConcurrentModification"; code == "ConcurrentModification"; {
				code = gateways[i%len(gateways)].try(operation, append(parameters, fmt.Sprint("GroupName=g", i))...).code()
			}
			return code
		}
		wg.Go(func() {
			joined[i] = insist("CreateGroup") + insist("AttachGroupPolicy", "PolicyArn="+arn) + insist("AddUserToGroup", "UserName=ann")
		})
	}
	wg.Wait()
	require.Equal(t, strings.Repeat("LimitExceeded", len(names)-maxGroupsOfUser), strings.Join(joined, ""))
	require.Len(t, c.do("ListGroupsForUser", "UserName=ann").all("GroupId"), maxGroupsOfUser)
	require.Equal(t, "24", c.do("GetPolicy", "PolicyArn="+arn).get("AttachmentCount"))
	require.Equal(t, "24", c.summary()["Groups"])
}

func TestARemovedAccountLeavesNothing(t *testing.T) {
	c := newClient(t)
	furnish(c)
	_, err := c.IAM.CreateDevice(t.Context(), "acme")
	require.NoError(t, err)
	require.NoError(t, c.IAM.SaveKeyUses(t.Context(), time.Now()))
	other := c.as(c.Root("other"))
	other.do("CreateUser", "UserName=ann")

	c.slow(func() { require.NoError(t, c.IAM.RemoveAccount(t.Context(), "acme")) }).fails("AccessDenied", "CreateUser", "UserName=late")
	other.do("GetUser", "UserName=ann")
	other.do("CreateAccountAlias", "AccountAlias=acme-inc")
	require.NoError(t, c.IAM.RemoveAccount(t.Context(), "other"))
	for _, kind := range allKinds {
		left, err := c.Names.ListNames(t.Context(), kind, "", "", 10)
		require.NoError(t, err)
		require.Empty(t, left, "kind %d", kind)
	}
}

// failing is a registry that cannot list.
type failing struct{ store.Names }

func (failing) ListNames(context.Context, store.NameKind, string, string, int) ([]store.Name, error) {
	return nil, store.Errorf(store.KindUnavailable, "list names", "no quorum")
}

func TestAReadThatFailsIsNotTakenForAbsence(t *testing.T) {
	c := newClient(t)
	arn := c.policy("p", iamtest.All)
	c.do("CreateUser", "UserName=ann", "PermissionsBoundary="+arn)
	c.gateway(failing{c.Names}).fails("ServiceUnavailable", "DeletePolicy", "PolicyArn="+arn)
	c.do("GetPolicy", "PolicyArn="+arn)
}
