package iamapi

import (
	"bytes"
	"encoding/base32"
	"encoding/base64"
	"fmt"
	"image/png"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/store"
)

// ID-5.
func TestAccessKeys(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	c.do("PutUserPolicy", "UserName=ann", "PolicyName=own", "PolicyDocument="+iamtest.Policy("Allow", "iam:*", c.arn("user/${aws:username}")))
	user := c.login("ann")
	key, rootKey := "AccessKeyId="+user.caller.AccessKey, "AccessKeyId="+c.caller.AccessKey
	second := user.do("CreateAccessKey")
	require.Equal(t, "ann", second.get("UserName"))
	user.fails("LimitExceeded", "CreateAccessKey")
	require.ElementsMatch(t, []string{user.caller.AccessKey, second.get("AccessKeyId")}, user.pages("AccessKeyId", "ListAccessKeys"))
	require.Equal(t, []string{c.caller.AccessKey}, c.pages("AccessKeyId", "ListAccessKeys"))

	user.fails("NoSuchEntity", "DeleteAccessKey", rootKey)
	require.NotContains(t, user.fails("AccessDenied", "GetAccessKeyLastUsed", rootKey), ":root")
	c.fails("NoSuchEntity", "DeleteAccessKey", key)
	c.as(c.Root("other")).fails("NoSuchEntity", "UpdateAccessKey", rootKey, "Status=Inactive")
	c.as(c.Session(c.Role("acme", "", iamtest.Inline(iamtest.All)), iam.Session{})).fails("ValidationError", "CreateAccessKey")

	c.do("UpdateAccessKey", "UserName=ann", key, "Status=Inactive")
	user.fails("InvalidClientTokenId", "GetUser")
	c.do("UpdateAccessKey", "UserName=ann", key, "Status=Active")
	user.do("DeleteAccessKey", key)
	user.fails("InvalidClientTokenId", "GetUser")

	require.NoError(t, c.IAM.RemoveKey(t.Context(), second.get("AccessKeyId")))
	c.login("ann")
	c.login("ann")

	spare := c.do("CreateAccessKey")
	c.do("UpdateAccessKey", rootKey, "Status=Inactive")
	c.fails("InvalidClientTokenId", "GetUser")
	c.as(iamtest.Caller{AccessKey: spare.get("AccessKeyId"), Secret: spare.get("SecretAccessKey")}).do("UpdateAccessKey", rootKey, "Status=Active")
	c.do("GetUser")
}

func TestLastUseIsWrittenRarely(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	user, far := c.login("ann"), c.gateway(c.Names)
	id := user.caller.AccessKey
	service := func(at client) string { return at.do("GetAccessKeyLastUsed", "AccessKeyId="+id).get("ServiceName") }
	writes := func(at client, now time.Time) uint64 {
		require.NoError(t, at.IAM.SaveKeyUses(t.Context(), now))
		n, _ := c.Names.ReadName(t.Context(), store.NameKeyUse, id)
		return n.Gen
	}
	c.as(iamtest.Caller{AccessKey: id, Secret: "forged"}).fails("SignatureDoesNotMatch", "GetUser")
	require.Equal(t, "N/A", service(c))
	user.fails("AccessDenied", "GetUser")
	require.Equal(t, []string{"iam", "N/A"}, []string{service(c), service(far)})

	now, who := time.Now(), c.Identity(user.caller)
	require.EqualValues(t, 1, writes(c, now))
	require.Equal(t, "iam", service(far))
	for _, at := range []client{c, far} {
		at.IAM.NoteUse(who, "s3", "us-east-1", now.Add(time.Minute))
		require.EqualValues(t, 1, writes(at, now.Add(time.Minute)))
	}
	c.IAM.NoteUse(who, "ec2", "us-east-1", now.Add(time.Hour))
	require.EqualValues(t, 2, writes(c, now.Add(time.Hour)))
	require.Equal(t, "ec2", service(far))

	c.IAM.NoteUse(who, "s3", "us-east-1", now.Add(2*time.Hour))
	c.do("DeleteAccessKey", "UserName=ann", "AccessKeyId="+id)
	require.Zero(t, writes(c, now.Add(2*time.Hour)))
}

func TestMFADevices(t *testing.T) {
	c := newClient(t)
	c.do("CreateUser", "UserName=ann")
	c.do("CreateUser", "UserName=bob")
	ann, bob, d, now := c.login("ann"), c.login("bob"), c.device("phone"), time.Now()
	good := func(who client, d iam.Device, shown time.Duration) bool {
		err := c.IAM.CheckCode(t.Context(), c.Identity(who.caller), d.Serial, c.code(d, now.Add(shown)), now.Add(time.Minute))
		require.True(t, err == nil || store.Is(err, store.KindDenied), err)
		return err == nil
	}
	require.False(t, good(ann, d, time.Minute) || good(c, d, time.Minute), "it is nobody's")
	c.fails("InvalidAuthenticationCode", "EnableMFADevice", c.codes("ann", d, now.Add(time.Hour))...)
	c.do("EnableMFADevice", c.codes("ann", d, now)...)
	c.fails("EntityAlreadyExists", "EnableMFADevice", c.codes("bob", d, now.Add(time.Minute))...)
	c.fails("NoSuchEntity", "DeactivateMFADevice", "UserName=bob", "SerialNumber="+d.Serial)
	require.False(t, good(bob, d, time.Minute) || good(c, d, time.Minute), "it is ann's")
	require.True(t, good(ann, d, 30*time.Second))
	require.Equal(t, []string{d.Serial}, c.pages("SerialNumber", "ListMFADevices", "UserName=ann"))

	c.fails("InvalidAuthenticationCode", "ResyncMFADevice", c.codes("ann", d, now)...)
	require.False(t, good(ann, d, 6*time.Minute))
	c.do("ResyncMFADevice", c.codes("ann", d, now.Add(5*time.Minute))...)
	require.True(t, good(ann, d, 330*time.Second))

	c.do("DeleteAccessKey", "UserName=bob", "AccessKeyId="+bob.caller.AccessKey)
	for i := range maxDevicesOfUser {
		c.do("EnableMFADevice", c.codes("bob", c.device(fmt.Sprint("d", i)), now)...)
	}
	c.fails("LimitExceeded", "EnableMFADevice", c.codes("bob", c.device("ninth"), now)...)
	c.fails("DeleteConflict", "DeleteUser", "UserName=bob")

	c.do("DeactivateMFADevice", "UserName=ann", "SerialNumber="+d.Serial)
	require.False(t, good(ann, d, 6*time.Minute))
	require.Equal(t, []string{c.arn("mfa/ninth"), d.Serial}, c.pages("SerialNumber", "ListVirtualMFADevices", "AssignmentStatus=Unassigned"))
}

func TestTheRootsDeviceIsTheAdministrators(t *testing.T) {
	c := newClient(t)
	d, err := c.IAM.CreateDevice(t.Context(), "acme")
	require.NoError(t, err)
	first, last := c.device("a"), c.device("z")
	require.Equal(t, []string{first.Serial, d.Serial, last.Serial}, c.pages("SerialNumber", "ListVirtualMFADevices"))
	require.Equal(t, []string{d.Serial}, c.pages("SerialNumber", "ListMFADevices"))
	require.Equal(t, "1", c.summary()["AccountMFAEnabled"])
	c.fails("AccessDenied", "DeactivateMFADevice", "SerialNumber="+d.Serial)
	c.fails("AccessDenied", "EnableMFADevice", c.codes("", first, time.Now())[1:]...)
	c.fails("DeleteConflict", "DeleteVirtualMFADevice", "SerialNumber="+d.Serial)
	c.fails("EntityAlreadyExists", "CreateVirtualMFADevice", "VirtualMFADeviceName=ACME")
}

func TestSecretsAreToldOnceAndStoredSealed(t *testing.T) {
	c := newClient(t)
	made := c.do("CreateVirtualMFADevice", "VirtualMFADeviceName=phone")
	picture, err := base64.StdEncoding.DecodeString(made.get("QRCodePNG"))
	require.NoError(t, err)
	_, err = png.Decode(bytes.NewReader(picture))
	require.NoError(t, err)
	require.NotContains(t, c.do("ListVirtualMFADevices"), "Seed")

	seed := c.device("other").Seed
	raw, err := base32.StdEncoding.DecodeString(seed)
	require.NoError(t, err)
	secret := c.do("CreateAccessKey").get("SecretAccessKey")
	for _, kind := range []store.NameKind{store.NameDevice, store.NameAccessKey} {
		rows, err := c.Names.ListNames(t.Context(), kind, "", "", 10)
		require.NoError(t, err)
		for _, n := range rows {
			var row struct{ Sealed []byte }
			_ = iam.Decode(n, &row) // the root's first key is not JSON
			for _, planted := range []string{seed, string(raw), secret} {
				require.NotContains(t, string(n.Attrs)+string(row.Sealed), planted)
			}
		}
	}
}

func TestKeysOfAdminTokensAreNeitherListedNorCounted(t *testing.T) {
	c := newClient(t)
	root := c.as(c.Root(iam.RootAccount))
	before := root.pages("AccessKeyId", "ListAccessKeys")
	for _, id := range []string{"NBDTOKEN_a1_X", "NBDTOKEN_a2_X"} {
		_, err := c.IAM.AddKey(t.Context(), iam.RootAccount, id, "its secret")
		require.NoError(t, err)
	}
	require.Equal(t, before, root.pages("AccessKeyId", "ListAccessKeys"))
	root.do("CreateAccessKey")
	root.fails("LimitExceeded", "CreateAccessKey")
}
