package kms

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/store"
)

func TestALostVersionIsNotIssuedAgain(t *testing.T) {
	ctx := t.Context()
	s, st, id := newService(t)
	seal := func() []byte {
		sealed, err := s.Encrypt(ctx, id, []byte("x"), disk)
		require.NoError(t, err)
		return sealed
	}
	rotate := func(want uint32) {
		k, err := s.Rotate(ctx, id)
		require.NoError(t, err)
		require.Equal(t, want, k.Version)
	}
	kept := [][]byte{seal()}
	before, err := st.ReadName(ctx, store.NameKey, id)
	require.NoError(t, err)
	rotate(2)
	lost := seal()

	now, err := st.ReadName(ctx, store.NameKey, id)
	require.NoError(t, err)
	require.NotContains(t, string(now.Attrs), "Numbers", "versions without a gap need no list")
	now.Attrs = before.Attrs
	_, err = st.UpdateName(ctx, now)
	require.NoError(t, err)
	s.Generation = func() store.Era { return 1 }

	for _, version := range []uint32{1_000_001, 1_000_002} {
		_, err = s.Decrypt(ctx, lost, disk)
		requireFails(t, err, store.KindCorrupt, ReasonSealed)
		require.ErrorIs(t, err, ErrLost)
		require.ErrorIs(t, s.Check(ctx, lost), ErrLost)
		rotate(version)
		kept = append(kept, seal())
	}
	require.NoError(t, s.Rewrap(ctx))
	for _, sealed := range kept {
		require.NoError(t, s.Check(ctx, sealed))
		message, err := New(st, clusterKey).Decrypt(ctx, sealed, disk)
		require.NoError(t, err)
		require.Equal(t, "x", string(message))
	}
}

func TestAKeyWhoseAliasOutlivedItGetsNewVersions(t *testing.T) {
	ctx := t.Context()
	s, st, id := newService(t)
	lost, err := s.Encrypt(ctx, id, []byte("x"), disk)
	require.NoError(t, err)
	n, err := st.ReadName(ctx, store.NameKey, id)
	require.NoError(t, err)
	require.NoError(t, st.DeleteName(ctx, store.NameKey, id, n.Gen))

	s = New(st, clusterKey)
	s.Generation = func() store.Era { return 2 }
	require.ErrorIs(t, s.Check(ctx, lost), ErrLost)
	k, err := s.Create(ctx, Spec{Alias: "backups"})
	require.NoError(t, err)
	require.Equal(t, id, k.ID)
	require.EqualValues(t, 2_000_001, k.Version)
	require.ErrorIs(t, s.Check(ctx, lost), ErrLost)
}

func TestTheGenOfAnEntryShowsARecoveryBeforeTheViewDoes(t *testing.T) {
	behind := Generation(func() store.Era { return 0 })
	gen := uint64(7)
	require.Zero(t, behind.Of(gen))
	store.Skip(3, &gen)
	require.EqualValues(t, 3, behind.Of(gen))
}

func TestNoRotationUnderTheWrongRootKey(t *testing.T) {
	ctx := t.Context()
	_, st, _ := newService(t)
	with := func(digits string) *Service {
		ring, err := rootkey.Parse(strings.Repeat(digits, 32))
		require.NoError(t, err)
		return New(st, clusterKey, ring...)
	}
	k, err := with("aa").Create(ctx, Spec{})
	require.NoError(t, err)
	_, err = with("bb").Rotate(ctx, k.ID)
	require.ErrorContains(t, err, "does not have the root key")
	after, err := with("aa").Get(ctx, k.ID)
	require.NoError(t, err)
	require.EqualValues(t, 1, after.Version)
	require.NoError(t, with("aa").CheckKey(ctx, k.ID))
}
