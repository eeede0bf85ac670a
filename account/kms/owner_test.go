package kms

import (
	"bytes"
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func newWorld(t *testing.T) iamtest.World {
	st := memstore.New()
	return iamtest.World{T: t, Names: st, IAM: iam.New(st, clusterKey)}
}

func as(w iamtest.World, c iamtest.Caller) context.Context {
	return iam.WithCaller(w.T.Context(), w.Identity(c), &iam.Origin{Region: "eu-1"})
}

func ringOf(t *testing.T, digits ...string) (ring rootkey.Ring) {
	for _, d := range digits {
		keys, err := rootkey.Parse(strings.Repeat(d, 64))
		require.NoError(t, err)
		ring = append(ring, keys...)
	}
	return ring
}

// KM-9: an account's default key serves that account through one service.
func TestDefaultKeys(t *testing.T) {
	w := newWorld(t)
	s := New(w.Names, clusterKey)
	user := w.User("alice", iamtest.Inline())
	alice, bob := as(w, user), as(w, w.Root("bob"))
	id, err := s.Resolve(alice, "", S3)
	require.NoError(t, err)
	bobs, err := s.Resolve(bob, "", S3)
	require.NoError(t, err)
	require.NotEqual(t, id, bobs)
	_, err = s.Resolve(bob, "", ARN("eu-1", w.Identity(user).CanonicalID, S3))
	requireFails(t, err, store.KindNotFound, ReasonKey)

	delivery := func(owner string) context.Context {
		return iam.WithCaller(t.Context(), iam.ServiceCall{Principal: iam.LoggingService, SourceOwner: owner}.Identity(), nil)
	}
	request := context.WithValue(t.Context(), http.ServerContextKey, &http.Server{})
	for name, c := range map[string]struct {
		ctx context.Context
		via string
		may bool
	}{
		"its account": {alice, ViaS3, true}, "another service": {alice, ViaEC2, false}, "another account": {bob, ViaS3, false},
		"its account's logs": {delivery(w.Identity(user).CanonicalID), ViaS3, true}, "another's logs": {delivery("x"), ViaS3, false},
		"anonymous":   {iam.WithCaller(t.Context(), nil, nil), ViaS3, false},
		"the cluster": {t.Context(), ViaS3, true}, "a request that has lost its caller": {request, ViaS3, false},
		"the administrator":        {AsCluster(request), ViaS3, true},
		"a caller named after him": {iam.WithCaller(AsCluster(request), w.Identity(user), nil), ViaEC2, false},
	} {
		_, err := s.Encrypt(c.ctx, id, []byte("x"), Use{Via: c.via})
		if require.Equal(t, c.may, err == nil, "%s: %v", name, err); !c.may {
			requireFails(t, err, store.KindDenied, ReasonAccess)
		}
	}
}

// TestKeyOfTheFirstFormat writes a key as versions did in which keys were the cluster's.
func TestKeyOfTheFirstFormat(t *testing.T) {
	w, id, material := newWorld(t), uuid.New().String(), [32]byte{9}
	own, err := hkdf.Key(sha256.New, clusterKey[:], nil, "cairn kms material v1", 32)
	require.NoError(t, err)
	attrs := xgcm.New([32]byte(own)).Seal([]byte{1, 1, 0, 0, 0, 0, 0, 0, 0, 0}, material[:], []byte(id+"/1"))
	for _, n := range []store.Name{{Kind: store.NameKey, Name: id, Attrs: attrs}, {Kind: store.NameKeyAlias, Name: "alias/old", Owner: id}} {
		_, err = w.Names.CreateName(t.Context(), n)
		require.NoError(t, err)
	}
	raw, _ := parseID(id)
	head := append(append([]byte{1}, raw...), 0, 0, 0, 1)
	sealed := xgcm.New(material).Seal(bytes.Clone(head), []byte("old"), head)

	s, ctx := New(w.Names, clusterKey, ringOf(t, "a")...), as(w, w.User("alice", iamtest.Inline()))
	for range 2 {
		for _, name := range []string{"alias/old", "arn:aws:kms:eu-1:000000000000:key/" + id, "arn:aws:kms:eu-1:000000000000:alias/old"} {
			got, err := s.Resolve(ctx, "", name)
			require.NoError(t, err)
			require.Equal(t, id, got)
		}
		require.Equal(t, "arn:aws:kms:eu-1:000000000000:key/"+id, s.ARN(ctx, "eu-1", id))
		got, err := s.Decrypt(ctx, sealed, Use{Via: ViaS3})
		require.NoError(t, err)
		require.Equal(t, "old", string(got))
		_, err = s.Decrypt(ctx, sealed, Use{})
		requireFails(t, err, store.KindNotFound, ReasonKey)
		require.NoError(t, s.Rewrap(t.Context()))
	}
	_, err = New(w.Names, clusterKey).Decrypt(t.Context(), sealed, Use{})
	requireFails(t, err, store.KindUnavailable, "")
}

// KM-11: material is stored under the root key, so a deleted key is gone from old copies of the
// registry too once that root key is.
func TestCryptoErase(t *testing.T) {
	ctx, st := t.Context(), memstore.New()
	now := time.Now()
	st.SetClock(func() time.Time { return now })
	s, backup := New(st, clusterKey, ringOf(t, "a")...), memstore.New()
	var ids [2]string
	var sealed [2][]byte
	for i := range ids {
		k, err := s.Create(ctx, Spec{Owner: "alice"})
		require.NoError(t, err)
		ids[i] = k.ID
		sealed[i], err = s.Encrypt(ctx, k.ID, []byte("x"), Use{})
		require.NoError(t, err)
		row, err := st.ReadName(ctx, store.NameKey, k.ID)
		require.NoError(t, err)
		e, err := decodeEntry(row)
		require.NoError(t, err)
		material, err := s.material(ctx, e, 0)
		require.NoError(t, err)
		require.NotContains(t, string(row.Attrs), base64.StdEncoding.EncodeToString(material[:30]))
		_, err = backup.CreateName(ctx, row)
		require.NoError(t, err)
	}
	_, err := s.Delete(ctx, ids[0], MinWindow)
	require.NoError(t, err)
	now = now.Add(MinWindow)
	require.NoError(t, s.Tidy(ctx))
	row, err := st.ReadName(ctx, store.NameKey, ids[0])
	require.NoError(t, err)
	require.Equal(t, "\x02"+`{"State":4}`, string(row.Attrs))
	require.NoError(t, New(st, clusterKey, ringOf(t, "b", "a")...).Rewrap(ctx))

	opens := func(names store.Names, root string, i int) bool {
		_, err := New(names, clusterKey, ringOf(t, root)...).Decrypt(ctx, sealed[i], Use{})
		return err == nil
	}
	require.True(t, opens(st, "b", 1), "the other key")
	require.False(t, opens(st, "a", 1))
	require.False(t, opens(st, "b", 0))
	require.True(t, opens(backup, "a", 0), "while the old root key is kept")
	require.False(t, opens(backup, "b", 0))
}

// KM-3.
func TestAutomaticRotation(t *testing.T) {
	ctx := t.Context()
	s, _, id := newService(t)
	now := time.Now()
	s.now = func() time.Time { return now }
	require.NoError(t, s.RotateEvery(ctx, id, 90))
	for _, step := range [][2]int{{89, 0}, {1, 1}, {0, 1}, {89, 1}, {1, 2}} {
		now = now.Add(time.Duration(step[0]) * day)
		require.NoError(t, s.RotateEvery(ctx, id, 90), "puts nothing off")
		require.NoError(t, s.Tidy(ctx))
		k, err := s.Get(ctx, id)
		require.NoError(t, err)
		require.Len(t, k.Rotations, step[1])
	}
}

// calls is an audit.
func TestQuotaLimitsTheKeysOfAnAccount(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	s, alice := New(w.Names, clusterKey), w.Identity(w.Root("alice")).CanonicalID
	limit := func(keys int64) {
		account, err := w.IAM.Find(ctx, alice)
		require.NoError(t, err)
		require.NoError(t, w.IAM.SetQuota(ctx, account, iam.Quota{KMSKeys: keys}))
	}
	create := func(owner string) error {
		_, err := s.Create(ctx, Spec{Owner: owner})
		return err
	}
	limit(1)
	require.NoError(t, create(alice))
	require.Equal(t, store.KindTooLarge, store.KindOf(create(alice)))
	bob := w.Identity(w.Root("bob")).CanonicalID
	for range 2 {
		require.NoError(t, create(bob))
	}
	limit(2)
	require.NoError(t, create(alice))
}

func TestKeysGoWithTheirAccount(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	s, alice := New(w.Names, clusterKey), w.Identity(w.Root("alice")).CanonicalID
	own, err := s.Create(ctx, Spec{Owner: alice})
	require.NoError(t, err)
	state := func(owner string) State {
		k, err := s.Find(ctx, owner, Name{Alias: S3})
		require.NoError(t, err)
		return k.State
	}
	require.Equal(t, []State{Enabled, Enabled}, []State{state(alice), state("bob")})
	remove := func(name string) error {
		return s.RemoveOwner(ctx, alice, func() error { return w.IAM.RemoveAccount(ctx, name) })
	}
	require.True(t, store.Is(remove("alice"), store.KindNotEmpty))
	_, err = s.Delete(ctx, own.ID, MinWindow)
	require.NoError(t, err)
	require.Error(t, remove("nobody"))
	require.Equal(t, Enabled, state(alice), "an account that stays keeps its keys")
	require.NoError(t, remove("alice"))
	require.Equal(t, []State{Deleting, Enabled}, []State{state(alice), state("bob")})
}

type calls []audit.Call

func (c *calls) Record(_ context.Context, call *audit.Call) { *c = append(*c, *call) }
func (c *calls) Watches(string) bool                        { return false }

// KM-10: a bucket key spares the records of what succeeds.
func TestUsesByServicesAreRecorded(t *testing.T) {
	w, recorded := newWorld(t), calls{}
	s, ctx := New(w.Names, clusterKey), audit.With(as(w, w.Root("alice")), &recorded)
	id, err := s.Resolve(ctx, "", S3)
	require.NoError(t, err)
	for _, u := range []Use{{Via: ViaS3}, {Via: ViaS3, Quiet: true}, {Via: ViaEC2, Quiet: true}} {
		_, err = s.Encrypt(ctx, id, []byte("x"), u)
		require.Equal(t, u.Via == ViaS3, err == nil)
	}
	require.Len(t, recorded, 2)
	require.Equal(t, s.ARN(ctx, "eu-1", id), recorded[0].Resources[0].ARN)
	require.Equal(t, []string{"s3.amazonaws.com", "AccessDenied"}, []string{recorded[0].InvokedBy, recorded[1].ErrorCode})
}

// behind is a registry whose copy has stopped at one entry.
type behind struct {
	store.Names
	row store.Name
}

func (b behind) Lookup(context.Context, store.NameKind, string) (store.Name, error) {
	return b.row, nil
}

// KM-7: a token makes a grant count on a node that has not heard of it.
func TestGrantToken(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	s, user := New(w.Names, clusterKey), w.User("alice", iamtest.Inline())
	k, err := s.Create(ctx, Spec{Owner: w.Identity(user).CanonicalID})
	require.NoError(t, err)
	row, err := w.Names.ReadName(ctx, store.NameKey, k.ID)
	require.NoError(t, err)
	grantee, err := NewPrincipal(ctx, w.IAM, user.ARN)
	require.NoError(t, err)
	grant, err := s.CreateGrant(ctx, k.ID, Grant{Grantee: grantee, Operations: []string{"Encrypt"}})
	require.NoError(t, err)

	late := New(behind{w.Names, row}, clusterKey)
	requireFails(t, late.Permit(as(w, user), k.ID, Use{Action: "Encrypt"}), store.KindDenied, ReasonAccess)
	u := Use{Action: "Encrypt", Tokens: []string{GrantToken(k.ID, grant)}}
	require.NoError(t, late.Permit(as(w, user), k.ID, u))
	requireFails(t, late.Permit(as(w, w.User("alice", iamtest.Inline())), k.ID, u), store.KindDenied, ReasonAccess)
}

func FuzzDecodeEntry(f *testing.F) {
	f.Add((&entry{Key: Key{State: Enabled}, Versions: [][]byte{{1}}}).encode())
	f.Add(append([]byte{1, 1}, make([]byte, 8+versionSize)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		if e, err := decodeEntry(store.Name{Attrs: b}); err == nil {
			_, err = decodeEntry(store.Name{Attrs: e.encode()})
			require.NoError(t, err)
		}
	})
}
