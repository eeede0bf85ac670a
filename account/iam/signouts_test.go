package iam

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// twoNodes returns two services over one registry, and the root of an account.
func twoNodes(t *testing.T) (a, b *Service, who *Identity) {
	names := memstore.New()
	a = New(names, [32]byte{1})
	account, err := a.CreateAccount(t.Context(), "acme")
	require.NoError(t, err)
	return a, New(names, [32]byte{1}), &Identity{CanonicalID: account.CanonicalID, DisplayName: account.Name}
}

func signedOut(t *testing.T, s *Service, who *Identity, l Login) bool {
	ended, err := s.SignedOut(t.Context(), who, l)
	require.NoError(t, err)
	return ended
}

func signOutRows(t *testing.T, s *Service) []store.Name {
	rows, err := s.names.ListNames(t.Context(), store.NameSignOuts, "", "", 10)
	require.NoError(t, err)
	return rows
}

func TestConcurrentSignOutsHoldOnAllNodes(t *testing.T) {
	a, b, who := twoNodes(t)
	now := time.Now()
	login := func(i int) Login { return Login{fmt.Sprint(i), now.Add(time.Hour)} }
	var wg sync.WaitGroup
	for i := range 20 {
		wg.Go(func() { assert.NoError(t, []*Service{a, b}[i%2].SignOut(t.Context(), who, login(i), now)) })
	}
	wg.Wait()
	restarted := New(a.names, [32]byte{1})
	for i := range 21 {
		require.Equal(t, i < 20, signedOut(t, restarted, who, login(i)), i)
	}
	require.NoError(t, a.RemoveAccount(t.Context(), "acme"))
	require.Empty(t, signOutRows(t, a))
}

func TestSignOutsAreBounded(t *testing.T) {
	a, b, who := twoNodes(t)
	now := time.Now()
	login := func(i int) Login { return Login{fmt.Sprint(i), now.Add(time.Hour + time.Duration(i)*time.Second)} }
	const n = maxSignOuts + 20
	for i := range n {
		require.NoError(t, a.SignOut(t.Context(), who, login(i), now))
	}
	for i := range n + 1 {
		require.Equal(t, i < n, signedOut(t, b, who, login(i)), i)
	}
	var stored signOuts
	require.NoError(t, Decode(signOutRows(t, a)[0], &stored))
	require.Len(t, stored.Ended, maxSignOuts)

	user := *who
	user.Principal = &Principal{Type: TypeUser, Issuer: &Entity{ID: "AIDA"}}
	require.False(t, signedOut(t, b, &user, login(0)), "the floor is that of one principal")
	later := now.Add(24 * time.Hour)
	require.NoError(t, a.SignOut(t.Context(), &user, Login{"later", later.Add(time.Hour)}, later))
	require.Len(t, signOutRows(t, a), 1, "the expired row is deleted")
}

// noQuorum is a registry that has only its local copy.
type noQuorum struct{ store.Names }

func (noQuorum) ReadName(ctx context.Context, _ store.NameKind, _ string) (store.Name, error) {
	<-ctx.Done()
	return store.Name{}, ctx.Err()
}

func (q noQuorum) Lookup(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	if n, err := q.Names.Lookup(ctx, kind, name); err == nil {
		return n, nil
	}
	return q.ReadName(ctx, kind, name)
}

func TestSignOutWithoutQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, who := twoNodes(t)
		b.names = noQuorum{a.names}
		now := time.Now()
		first, second := Login{"first", now.Add(time.Hour)}, Login{"second", now.Add(time.Hour)}
		require.False(t, signedOut(t, b, who, first))
		require.NoError(t, a.SignOut(t.Context(), who, first, now))
		require.True(t, signedOut(t, b, who, first))

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.Error(t, b.SignOut(ctx, who, second, now))
		require.True(t, signedOut(t, b, who, second))
		b.names = a.names
		require.NoError(t, b.SaveSignOuts(t.Context(), now))
		require.True(t, signedOut(t, a, who, second))
		require.Empty(t, b.signOuts.list())
	})
}

func TestAReferenceWithoutAnEpochEndsWithItsKey(t *testing.T) {
	a, _, _ := twoNodes(t)
	require.True(t, KeyEpoch{Row: 7}.Continues(KeyEpoch{}))
	k := KeyRow{Inactive: true}
	a.SwitchKey(&k, false)
	require.False(t, KeyEpoch{7, k.Switches}.Continues(KeyEpoch{}))
}
