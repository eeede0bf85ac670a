package control

import (
	"bytes"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

func gibs(n uint32) machine.Attributes { return machine.Attributes{Spec: machine.Spec{Size: n}} }

// TestEncryption follows a data key from a volume to what is made of it.
func TestEncryption(t *testing.T) {
	e := newEnv(t)
	mine, err := e.keys.Create(ctx, kms.Spec{Alias: "mine"})
	require.NoError(t, err)
	v, err := e.Create(ctx, alice, &CreateVolume{Name: "db", Encrypt: Encrypt{On: true}, Attributes: gibs(1)})
	require.NoError(t, err)
	id, err := e.keys.Resolve(ctx, alice, kms.EBS)
	require.NoError(t, err)
	require.Equal(t, id, v.Encryption.KeyID)
	require.True(t, v.Encryption.Default)

	d, err := e.host.Open(ctx, v.ID)
	require.NoError(t, err)
	text := bytes.Repeat([]byte("secret! "), machine.BlockSize/8)
	p := arena.Get(len(text))
	copy(p, text)
	require.NoError(t, d.Write(ctx, p, machine.BlockSize, true))
	d.Close()

	snap := e.Complete(ctx, alice, e.snapshot(alice, v))
	require.Equal(t, v.Encryption, snap.Encryption)
	read := func(id catalog.SnapshotID) {
		t.Helper()
		got := make([]byte, machine.BlockSize)
		require.NoError(t, e.ReadBlock(ctx, alice, id, 1, got))
		require.True(t, bytes.Equal(text, got))
	}
	read(snap.ID)
	requireFails(t, e.Share(ctx, alice, snap.ID, &machine.ShareSnapshot{Add: []string{bob}}), store.KindInvalid, machine.ReasonEncryption)

	copied, err := e.CopySnapshot(ctx, alice, snap.ID, "", Encrypt{On: true, Key: "alias/mine"}, machine.SnapshotAttributes{})
	require.NoError(t, err)
	require.Equal(t, mine.ID, copied.Encryption.KeyID)
	require.NoError(t, e.Share(ctx, alice, copied.ID, &machine.ShareSnapshot{Add: []string{bob}}))
	_, err = e.keys.Disable(ctx, id)
	require.NoError(t, err)
	requireFails(t, e.ReadBlock(ctx, alice, snap.ID, 1, make([]byte, machine.BlockSize)), store.KindDenied, kms.ReasonKeyState)
	read(copied.ID)

	theirs, err := e.Create(ctx, bob, &CreateVolume{Snapshot: copied.ID, Attributes: gibs(0)})
	require.NoError(t, err)
	require.Equal(t, copied.Encryption, theirs.Encryption)
	clone, err := e.Create(ctx, bob, &CreateVolume{Volume: theirs.ID, Attributes: gibs(0)})
	require.NoError(t, err)
	require.Equal(t, copied.Encryption, clone.Encryption)
}

// KM-8: every way to a volume's data asks the key about its caller, also while the volume is open.
func TestKeyPolicyRulesVolumes(t *testing.T) {
	e := newEnv(t)
	owner := iam.WithCaller(ctx, &iam.Identity{CanonicalID: alice}, &iam.Origin{Region: "r"})
	user := iam.WithCaller(ctx, &iam.Identity{CanonicalID: alice, Principal: &iam.Principal{Type: iam.TypeUser}}, &iam.Origin{Region: "r"})
	_, err := e.keys.Create(ctx, kms.Spec{Owner: alice, Alias: "mine"})
	require.NoError(t, err)
	mine := Encrypt{On: true, Key: "mine"}
	v, err := e.Create(owner, alice, &CreateVolume{Name: "db", Encrypt: mine, Attributes: gibs(1)})
	require.NoError(t, err)
	open, err := e.host.Exports().Attach(owner, nbd.Peer{}, "db")
	require.NoError(t, err)
	defer open.Detach()
	snap := e.Complete(ctx, alice, e.snapshot(alice, v))

	refused := func(_ any, err error) {
		t.Helper()
		requireFails(t, err, store.KindDenied, kms.ReasonAccess)
	}
	refused(e.host.Exports().Attach(user, nbd.Peer{}, "db"))
	refused(e.host.Exports().Attach(user, nbd.Peer{}, "db@"+snap.ID.String()))
	refused(e.Attach(user, alice, v.ID, &machine.Attach{}))
	refused(nil, e.ReadBlock(user, alice, snap.ID, 0, make([]byte, machine.BlockSize)))
	refused(e.Create(user, alice, &CreateVolume{Encrypt: mine, Attributes: gibs(1)}))
	for _, want := range []Encrypt{{}, {On: true, Key: kms.EBS}, {On: true, Key: kms.EBS, NewDataKey: true}} {
		refused(e.Create(user, alice, &CreateVolume{Volume: v.ID, Encrypt: want}))
		refused(e.Create(user, alice, &CreateVolume{Snapshot: snap.ID, Encrypt: want}))
		refused(e.CopySnapshot(user, alice, snap.ID, "", want, machine.SnapshotAttributes{}))
	}
	_, err = e.Create(user, alice, &CreateVolume{Encrypt: Encrypt{On: true}, Attributes: gibs(1)})
	require.NoError(t, err, "the default key is for everybody in the account")
}

func TestEncryptionByDefault(t *testing.T) {
	e := newEnv(t)
	mine, err := e.keys.Create(ctx, kms.Spec{Alias: "mine"})
	require.NoError(t, err)
	require.NoError(t, e.SetEncryptByDefault(ctx, alice, func(x *EncryptByDefault) { x.On, x.Key = true, mine.ID }))
	v := e.volume(alice, "db", 1)
	require.Equal(t, mine.ID, v.Encryption.KeyID)
	require.False(t, v.Encryption.Default)
	require.False(t, e.volume(bob, "other", 1).Encryption.On())
	require.NoError(t, e.SetEncryptByDefault(ctx, alice, func(x *EncryptByDefault) { x.On = false }))
	require.False(t, e.volume(alice, "plain", 1).Encryption.On())
}

// TestEncryptedUpload puts blocks into an encrypted snapshot, and into one on top of it.
func TestEncryptedUpload(t *testing.T) {
	e := newEnv(t)
	var parent catalog.SnapshotID
	for i, fill := range []byte{1, 2} {
		want := Encrypt{On: i == 0}
		s, err := e.StartSnapshot(ctx, alice, parent, want, &machine.StartSnapshot{Size: 1})
		require.NoError(t, err)
		require.True(t, s.Encryption.On())
		p := e.BlockBuffer()
		copy(p, bytes.Repeat([]byte{fill}, len(p)))
		require.NoError(t, e.PutBlock(ctx, alice, s.ID, uint32(3+i), p))
		e.FreeBlock(p)
		_, err = e.CompleteSnapshot(ctx, alice, s.ID, 1, nil)
		require.NoError(t, err)
		parent = s.ID
	}
	for i, fill := range []byte{1, 2} {
		got := make([]byte, machine.BlockSize)
		require.NoError(t, e.ReadBlock(ctx, alice, parent, uint32(3+i), got))
		require.Equal(t, bytes.Repeat([]byte{fill}, len(got)), got)
	}
}

// TestTokenLeadsBackToAFamily: what is made there anew has the data key of what is left.
func TestTokenLeadsBackToAFamily(t *testing.T) {
	e := newEnv(t)
	create := func(want Encrypt) (*Volume, error) {
		return e.Create(ctx, alice, &CreateVolume{Token: "t", Encrypt: want, Attributes: gibs(1)})
	}
	first, err := create(Encrypt{On: true})
	require.NoError(t, err)
	again, err := create(Encrypt{On: true})
	require.NoError(t, err)
	require.Equal(t, first.ID, again.ID)
	e.Complete(ctx, alice, e.snapshot(alice, first))
	require.NoError(t, e.Delete(ctx, alice, first.ID, 0, false))
	second, err := create(Encrypt{On: true})
	require.NoError(t, err)
	require.Equal(t, first.ID.Family, second.ID.Family)
	one, err := e.keys.Decrypt(ctx, first.Encryption.Wrapped, kms.Use{Context: kms.Context{"service": "ebs", "family": "1"}})
	require.NoError(t, err)
	two, err := e.keys.Decrypt(ctx, second.Encryption.Wrapped, kms.Use{Context: kms.Context{"service": "ebs", "family": "1"}})
	require.NoError(t, err)
	require.Equal(t, one, two)
}

// TestDeletionNeedsNoKey: what cannot be read any more can be deleted.
func TestDeletionNeedsNoKey(t *testing.T) {
	e := newEnv(t)
	v, err := e.Create(ctx, alice, &CreateVolume{Encrypt: Encrypt{On: true}, Attributes: gibs(1)})
	require.NoError(t, err)
	snap := e.Complete(ctx, alice, e.snapshot(alice, v))
	require.NoError(t, e.host.Release(ctx, v.ID))
	_, err = e.keys.Disable(ctx, v.Encryption.KeyID)
	require.NoError(t, err)
	require.NoError(t, e.DeleteSnapshot(ctx, alice, snap.ID, 0))
	require.NoError(t, e.Delete(ctx, alice, v.ID, 0, false))
}

// TestNothingPlainByDefault: what is put upon a plain snapshot would be as plain.
func TestNothingPlainByDefault(t *testing.T) {
	e := newEnv(t)
	parent := e.Complete(ctx, alice, e.snapshot(alice, e.volume(alice, "db", 1)))
	require.NoError(t, e.SetEncryptByDefault(ctx, alice, func(x *EncryptByDefault) { x.On = true }))
	_, err := e.StartSnapshot(ctx, alice, parent.ID, Encrypt{}, &machine.StartSnapshot{Size: 1})
	requireFails(t, err, store.KindInvalid, machine.ReasonEncryption)
}

// TestSettingsOfTwo: who chooses a key while another process turns encryption on does
// not turn it off.
func TestSettingsOfTwo(t *testing.T) {
	e := newEnv(t)
	turnOn := sync.OnceFunc(func() {
		require.NoError(t, e.SetEncryptByDefault(ctx, alice, func(x *EncryptByDefault) { x.On = true }))
	})
	require.NoError(t, e.SetEncryptByDefault(ctx, alice, func(x *EncryptByDefault) {
		turnOn()
		x.Key = "k"
	}))
	x, err := e.EncryptByDefault(ctx, alice)
	require.NoError(t, err)
	require.Equal(t, EncryptByDefault{On: true, Key: "k"}, x)
}
