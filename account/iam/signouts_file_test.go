package iam_test

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// failingNames is a registry that creates no entry while it is down.
type failingNames struct {
	store.Names
	down bool
}

func (f *failingNames) CreateName(ctx context.Context, n store.Name) (store.Name, error) {
	if f.down {
		return store.Name{}, store.Errorf(store.KindUnavailable, "create name", "no leader")
	}
	return f.Names.CreateName(ctx, n)
}

func TestASignOutWithoutAQuorumSurvivesARestart(t *testing.T) {
	ctx := t.Context()
	names := &failingNames{Names: memstore.New()}
	path := filepath.Join(t.TempDir(), "sign-outs.json")
	start := func() *iam.Service {
		s := iam.New(names, [32]byte{1})
		require.NoError(t, s.KeepSignOutsIn(path))
		return s
	}
	cutOff := start()
	account, err := cutOff.CreateAccount(ctx, "acme")
	require.NoError(t, err)
	who := &iam.Identity{CanonicalID: account.CanonicalID, DisplayName: account.Name}
	login := iam.Login{ID: "one", Expires: time.Now().Add(time.Hour)}
	ended := func(s *iam.Service) bool {
		out, err := s.SignedOut(ctx, who, login)
		require.NoError(t, err)
		return out
	}
	names.down = true
	require.Error(t, cutOff.SignOut(ctx, who, login, time.Now()))
	names.down = false

	other := iam.New(names, [32]byte{1})
	restarted := start()
	require.True(t, ended(restarted))
	require.False(t, ended(other))
	require.NoError(t, restarted.SaveSignOuts(ctx, time.Now()))
	require.True(t, ended(other))
	require.NoFileExists(t, path)
}
