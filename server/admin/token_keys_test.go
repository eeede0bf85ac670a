package admin

import (
	"log/slog"
	"path/filepath"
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
	path := filepath.Join(t.TempDir(), "keys.json")
	// issue starts a node with a token, and returns what a certificate has.
	issue := func(token string) iam.Reference {
		k := startTokenKeys(path, token, users, slog.New(slog.DiscardHandler))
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

	first := issue("one")
	require.Equal(t, first, issue("one"))
	require.True(t, valid(first), "a restart revokes nothing")

	second := issue("two")
	require.False(t, valid(first))
	require.True(t, valid(second))

	require.NoError(t, users.RemoveKey(t.Context(), second.Key))
	require.True(t, valid(issue("two")))
	require.False(t, valid(second), "a new key does not bring back older certificates")
}
