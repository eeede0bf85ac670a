package iamapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	admin "github.com/cairn-storage/cairn/client"
)

func importRequest() *admin.ImportIAMRequest {
	return &admin.ImportIAMRequest{
		Path:     "/migrated/old/",
		Policies: []admin.ImportedPolicy{{Name: "all", Document: allow("s3:*")}, {Name: "keep", Document: iamtest.Policy("Deny", "s3:DeleteObject", "*")}},
		Groups:   []admin.ImportedGroup{{Name: "careful", Policies: []string{"keep"}}},
		Users: []admin.ImportedUser{{Name: "ann", Policies: []string{"all"}, Groups: []string{"careful"}, Keys: []admin.ImportedKey{
			{ID: "ann", Secret: "secret-of-ann"},
			{ID: "reader", Secret: "secret-of-reader", Policy: allow("s3:Get*"), Expires: time.Now().Add(time.Hour)},
			{ID: "expired", Secret: "secret-of-expired", Expires: time.Now().Add(-time.Hour)},
			{ID: "off", Secret: "secret-of-off", Inactive: true},
		}}},
	}
}

func (c client) imports(req *admin.ImportIAMRequest) *admin.IAMImport {
	a, err := c.IAM.Find(c.T.Context(), "acme")
	require.NoError(c.T, err)
	root, err := c.IAM.Resolve(c.T.Context(), iam.Reference{Account: a.Name, CanonicalID: a.CanonicalID}, time.Now())
	require.NoError(c.T, err)
	result, err := c.api.Import(c.T.Context(), root, req)
	require.NoError(c.T, err)
	return result
}

// rights returns which of three actions a key may do, directly and through a reference.
func (c client) rights(key string) (allowed []string) {
	who, err := c.IAM.Authenticate(c.T.Context(), key)
	if err != nil {
		return nil
	}
	require.Equal(c.T, "secret-of-"+key, who.Secret)
	later, err := c.IAM.Resolve(c.T.Context(), who.Reference(), time.Now())
	require.NoError(c.T, err)
	for _, action := range []string{"Get", "Put", "Delete"} {
		r := &iam.Request{Action: "s3:" + action + "Object", Resource: "arn:aws:s3:::b/k"}
		if require.Equal(c.T, who.Decide(r), later.Decide(r)); who.Decide(r).Allowed() {
			allowed = append(allowed, action)
		}
	}
	return allowed
}

func TestImportedKeysHaveTheirOwnLimits(t *testing.T) {
	c, req := newClient(t), importRequest()
	req.DryRun = true
	require.Equal(t, 1, c.imports(req).Users)
	require.Empty(t, c.do("ListUsers").all("UserName"))
	for earlier := range 2 {
		require.Equal(t, &admin.IAMImport{Users: 1, Groups: 1, Policies: 2, Earlier: earlier, Skipped: []admin.SkippedEntity{}}, c.imports(importRequest()))
		require.Equal(t, []string{"Get", "Put"}, c.rights("ann"))
		require.Equal(t, []string{"Get"}, c.rights("reader"))
		require.Empty(t, c.rights("expired"))
		require.Empty(t, c.rights("off"))
	}
	c.do("UpdateAccessKey", "UserName=ann", "AccessKeyId=reader", "Status=Active")
	require.Equal(t, []string{"Get"}, c.rights("reader"))
}

func TestASecondImportTakesPermissionsAway(t *testing.T) {
	c, req := newClient(t), importRequest()
	c.imports(req)
	req.Policies[0].Document, req.Users[0].Keys = allow("s3:PutObject"), req.Users[0].Keys[:1]
	c.imports(req)
	require.Equal(t, []string{"Put"}, c.rights("ann"))
	require.Equal(t, []string{"ann"}, c.do("ListAccessKeys", "UserName=ann").all("AccessKeyId"))

	req.Users = nil
	require.Equal(t, 1, c.imports(req).Revoked)
	require.Empty(t, c.rights("ann"))
}

func TestNobodyGainsByWhatIsNotImported(t *testing.T) {
	for name, spoil := range map[string]func(client, *admin.ImportIAMRequest){
		"a Deny that is not valid": func(_ client, r *admin.ImportIAMRequest) { r.Policies[1].Document = "{}" },
		"another policy's name":    func(c client, _ *admin.ImportIAMRequest) { c.policy("keep", allow("*")) },
		"another group's name":     func(c client, _ *admin.ImportIAMRequest) { c.do("CreateGroup", "GroupName=careful") },
		"another user's name":      func(c client, _ *admin.ImportIAMRequest) { c.do("CreateUser", "UserName=Ann") },
		"a short secret":           func(_ client, r *admin.ImportIAMRequest) { r.Users[0].Keys[3].Secret = "short" },
		"another account's key": func(c client, _ *admin.ImportIAMRequest) {
			c.Root("other")
			_, err := c.IAM.AddKey(c.T.Context(), "other", "off", "not the same secret")
			require.NoError(c.T, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, req := newClient(t), importRequest()
			spoil(c, req)
			result := c.imports(req)
			require.Zero(t, result.Users)
			require.Equal(t, "ann", result.Skipped[len(result.Skipped)-1].Name)
			require.Empty(t, c.rights("ann"))
		})
	}
}

func TestNamesThatIAMDoesNotAllowAreMapped(t *testing.T) {
	c := newClient(t)
	user := func(name, key, policy string) admin.ImportedUser {
		return admin.ImportedUser{Name: name, Policies: []string{policy}, Keys: []admin.ImportedKey{{ID: key, Secret: "secret-of-" + key}}}
	}
	const byName = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"aws:username":"a:b"}}}}`
	req := &admin.ImportIAMRequest{
		Path: "/migrated/old/", DryRun: true,
		Policies: []admin.ImportedPolicy{{Name: "App", Document: allow("s3:PutObject")}, {Name: "app", Document: allow("s3:DeleteObject")}, {Name: "by name", Document: byName}},
		Users:    []admin.ImportedUser{user("Ann", "upper", "App"), user("ann", "lower", "app"), user("a:b", "colon", "by name"), user("twin", "lower", "by name")},
	}
	promised := c.imports(req)
	req.DryRun = false
	require.Equal(t, promised, c.imports(req))
	require.Equal(t, 3, promised.Users)
	require.Len(t, promised.Renamed, 4)
	req.Users = req.Users[1:3]
	require.Equal(t, []string{"Put"}, c.rights("upper"))
	require.Equal(t, promised.Renamed, c.imports(req).Renamed)
	require.Equal(t, []string{"Delete"}, c.rights("lower"))
	require.Equal(t, []string{"Get"}, c.rights("colon"))

	second := &admin.ImportIAMRequest{Path: "/migrated/other/", Policies: []admin.ImportedPolicy{{Name: "App", Document: allow("s3:*")}}, Users: []admin.ImportedUser{user("Ann", "second", "App")}}
	require.Equal(t, 1, c.imports(second).Users)
	require.Equal(t, []string{"Delete"}, c.rights("lower"))
}

func TestAnImportKeepsWhatOthersGaveAUser(t *testing.T) {
	c, req := newClient(t), importRequest()
	req.Users[0].Keys = req.Users[0].Keys[:1]
	c.imports(req)
	own := c.do("CreateAccessKey", "UserName=ann").get("AccessKeyId")
	c.do("AttachUserPolicy", "UserName=ann", "PolicyArn="+readS3)
	c.do("CreateGroup", "GroupName=ours")
	c.do("AddUserToGroup", "GroupName=ours", "UserName=ann")
	c.imports(req)
	require.Contains(t, c.do("ListAttachedUserPolicies", "UserName=ann").all("PolicyArn"), readS3)
	require.Equal(t, []string{"careful", "ours"}, c.do("ListGroupsForUser", "UserName=ann").all("GroupName"))

	req.Users, req.NoDelete = nil, true
	require.Equal(t, 1, c.imports(req).Kept)
	require.NotEmpty(t, c.rights("ann"))
	req.NoDelete = false
	require.Equal(t, 1, c.imports(req).Revoked)
	require.Equal(t, []string{own}, c.do("ListAccessKeys", "UserName=ann").all("AccessKeyId"))
}

func TestAnImportDoesNotUndoEdits(t *testing.T) {
	for _, edit := range [][]string{
		{"UpdateAccessKey", "UserName=ann", "AccessKeyId=ann", "Status=Inactive"},
		{"DeleteAccessKey", "UserName=ann", "AccessKeyId=ann"},
		{"RemoveUserFromGroup", "UserName=ann", "GroupName=careful"},
	} {
		c, req := newClient(t), importRequest()
		c.imports(req)
		c.do(edit[0], edit[1:]...)
		req.KeepEdits = true
		edited := c.rights("ann")
		for _, req.DryRun = range []bool{true, false} {
			require.Equal(t, []string{"user ann"}, c.imports(req).Edited)
			require.Equal(t, edited, c.rights("ann"))
			require.NotEmpty(t, c.rights("reader"))
		}
	}
}

func TestAnImportListsItsChanges(t *testing.T) {
	c, req := newClient(t), importRequest()
	c.imports(req)
	req.DryRun, req.ListChanges = true, true
	require.Empty(t, c.imports(req).Changed)
	req.Policies[0].Document = allow("s3:GetObject")
	req.Users[0].Keys[0].Secret = "an older secret"
	require.Equal(t, []string{"policy all", "user ann"}, c.imports(req).Changed)
}

func TestAnImportDoesNotBringADeletedUserBack(t *testing.T) {
	c, req := newClient(t), importRequest()
	req.Users = []admin.ImportedUser{{Name: "ann", Keys: req.Users[0].Keys[:1]}}
	req.KeepEdits = true
	c.imports(req)
	c.do("DeleteAccessKey", "UserName=ann", "AccessKeyId=ann")
	c.do("DeleteUser", "UserName=ann")
	for _, req.DryRun = range []bool{true, false} {
		require.Len(t, c.imports(req).Skipped, 1)
		require.Empty(t, c.do("ListUsers").all("UserName"))
	}
	c.do("CreateUser", "UserName=ann", "Path="+req.Path)
	require.Empty(t, c.imports(req).Skipped)
	require.Equal(t, []string{"ann"}, c.do("ListAccessKeys", "UserName=ann").all("AccessKeyId"))
}

func TestAnImportTellsWhichUsersLackAPolicy(t *testing.T) {
	c, req := newClient(t), importRequest()
	c.imports(req)
	req.Users = []admin.ImportedUser{{Name: "bob", Policies: []string{"keep"}, Keys: []admin.ImportedKey{{ID: "bob", Secret: "secret-of-bob"}}}, {Name: "keyless"}}
	req.NoDelete = true
	req.ListHolders = "keep"
	require.Equal(t, map[string]bool{"ann": false, "bob": true}, c.imports(req).Holders)
}

func TestADeletedUserDoesNotReturnUnderAnotherName(t *testing.T) {
	c := newClient(t)
	from := func(source string) *admin.IAMImport {
		req := importRequest()
		req.Path = "/migrated/" + source + "/"
		req.Users = []admin.ImportedUser{{Name: "ann"}}
		req.KeepEdits = true
		return c.imports(req)
	}
	from("one")
	from("two")
	for _, name := range c.do("ListUsers").all("UserName") {
		c.do("DeleteUser", "UserName="+name)
	}
	require.Zero(t, from("two").Users, "its own name has become free")
	require.Equal(t, 1, from("three").Users)
	require.Zero(t, from("one").Users, "its own name has been taken")

	c.do("UpdateUser", "UserName=ann", "NewUserName=anna")
	c.do("DeleteUser", "UserName=anna")
	require.Zero(t, from("three").Users, "it was renamed first")
}
