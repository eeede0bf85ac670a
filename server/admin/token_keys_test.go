package admin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestANewTokenRevokesTheCertificatesOfTheFormer(t *testing.T) {
	users := iam.New(memstore.New(), [32]byte{1})
	require.NoError(t, users.EnsureRoot(t.Context(), "first", "its secret"))
	// issue starts a node with a token, and returns what a certificate has.
	issue := func(node, token string) iam.Reference {
		k := startTokenKeys(node, token, users, nil)
		defer k.close()
		k.revoking.Wait()
		who, err := k.subject(t.Context())
		require.NoError(t, err)
		require.True(t, who.Root())
		return who.Reference()
	}
	valid := func(r iam.Reference) bool {
		_, err := users.Resolve(t.Context(), r, time.Now())
		require.True(t, err == nil || store.Is(err, store.KindNotFound), err)
		return err == nil
	}

	other := issue("a2", "another")
	first := issue("a1", "one")
	require.Equal(t, first, issue("a1", "one"))
	require.True(t, valid(first), "a restart revokes nothing")

	second := issue("a1", "two")
	require.False(t, valid(first))
	require.True(t, valid(second))
	require.True(t, valid(other), "another node keeps its key")
	_, err := users.Authenticate(t.Context(), "first")
	require.NoError(t, err)

	require.NoError(t, users.RemoveKey(t.Context(), second.Key))
	require.True(t, valid(issue("a1", "two")))
	require.False(t, valid(second), "a new key does not bring back older certificates")
}
