package iamapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/store"
)

// session begins one with a key, and returns a function that reports whether it is valid.
func (c client) session(key string) (valid func() bool) {
	ctx, now := c.T.Context(), time.Now()
	issued, err := c.IAM.Issue(ctx, c.Identity(iamtest.Caller{AccessKey: key}), iam.Session{Issued: now, Expires: now.Add(time.Hour)})
	require.NoError(c.T, err)
	return func() bool {
		_, err := c.IAM.AuthenticateSession(ctx, issued.AccessKey, issued.Token, now)
		return err == nil
	}
}

func TestSessionDoesNotReturnWithItsKey(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	key := c.login("ann").caller.AccessKey
	valid := c.session(key)
	c.do("UpdateUser", "UserName=ann", "NewUserName=anne")
	setStatus := func(status string) { c.do("UpdateAccessKey", "UserName=anne", "AccessKeyId="+key, "Status="+status) }
	setStatus("Active")
	require.True(t, valid(), "other changes of the key keep it")
	setStatus("Inactive")
	setStatus("Active")
	require.False(t, valid())
	require.True(t, c.session(key)())

	_, err := c.IAM.AddKey(t.Context(), "acme", "chosen", "the same secret")
	require.NoError(t, err)
	valid = c.session("chosen")
	require.NoError(t, c.IAM.RemoveKey(t.Context(), "chosen"))
	_, err = c.IAM.AddKey(t.Context(), "acme", "chosen", "the same secret")
	require.NoError(t, err)
	require.False(t, valid())
}

func TestImportKeepsSessionsEnded(t *testing.T) {
	c := newClient(t)
	c.imports(importRequest())
	valid := c.session("ann")
	c.imports(importRequest())
	require.True(t, valid())
	c.do("UpdateAccessKey", "UserName=ann", "AccessKeyId=ann", "Status=Inactive")
	c.imports(importRequest())
	require.False(t, valid())
	require.True(t, c.session("ann")())
}

func TestCodeOfAnyDevice(t *testing.T) {
	c := newClient(t)
	ann, bob := c.User("acme", iam.Permissions{}), c.User("acme", iam.Permissions{})
	phone, token, bobs := c.Device(ann), c.Device(ann), c.Device(bob)
	who, now := c.Identity(ann), time.Unix(1_800_000_000, 0)
	code := func(d iam.Device) string {
		code, err := d.Code(now)
		require.NoError(t, err)
		return code
	}
	good := func(d iam.Device) bool {
		err := c.IAM.CheckAnyCode(t.Context(), who, code(d), now)
		require.True(t, err == nil || store.Is(err, store.KindDenied), err)
		return err == nil
	}
	for range 10 {
		require.True(t, good(phone), "right codes lock no other device")
		require.True(t, good(token))
		now = now.Add(30 * time.Second)
	}
	require.True(t, good(phone))
	require.False(t, good(phone), "a replay")
	require.Error(t, c.IAM.CheckCode(t.Context(), who, phone.Serial, code(phone), now), "a replay at STS")
	for range 4 {
		require.False(t, good(bobs))
	}
	now = now.Add(30 * time.Second)
	require.False(t, good(phone), "locked")
	require.False(t, good(token), "locked")
	now = now.Add(5 * time.Minute)
	require.True(t, good(token))
}

func TestKeysHaveOwnerAndLastUse(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	used, unused := c.login("ann"), c.login("ann").caller.AccessKey
	used.fails("AccessDenied", "GetUser")
	c.do("UpdateAccessKey", "UserName=ann", "AccessKeyId="+unused, "Status=Inactive")
	require.NoError(t, c.IAM.SaveKeyUses(t.Context(), time.Now()))
	for _, account := range []string{"acme", ""} {
		keys, err := c.gateway(c.Names).IAM.Keys(t.Context(), account)
		require.NoError(t, err)
		got := map[string][]any{}
		for _, k := range keys {
			got[k.ID] = []any{k.User, k.Inactive, k.LastUse.Service}
		}
		require.Equal(t, map[string][]any{
			c.caller.AccessKey: {"", false, "iam"}, used.caller.AccessKey: {"ann", false, "iam"}, unused: {"ann", true, ""},
		}, got)
	}
}
