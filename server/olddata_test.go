package server_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/server"
	"github.com/cairn-storage/cairn/store"
)

func TestStartMigratesLegacyPolicies(t *testing.T) {
	cfg := newConfig(t)
	cfg.Founder = true
	run := func() {
		s, err := server.Start(t.Context(), cfg)
		require.NoError(t, err)
		require.NoError(t, s.Close())
	}
	run()
	root, err := cfg.Names.ReadName(t.Context(), store.NameAccount, iam.RootAccount)
	require.NoError(t, err)
	files := catalog.New(cfg.Engine.Store(), cfg.Logger)
	legacy := map[string]string{"good": `{"Statement":{"Effect":"Allow","Principal":"root","Action":"*"}}`, "damaged": "{"}
	for name, text := range legacy {
		_, _, err := files.Create(t.Context(), name, root.Owner, &catalog.Settings{FormerPolicy: text})
		require.NoError(t, err)
	}

	run()
	for name := range legacy {
		f, err := files.Find(t.Context(), name)
		require.NoError(t, err)
		s, err := f.Settings()
		require.NoError(t, err)
		require.Equal(t, name == "good", s.FormerPolicy == "" && s.Policy != nil, name)
	}
}
