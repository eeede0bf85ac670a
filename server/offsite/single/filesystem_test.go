package single

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestCopyOfAPointWithALegacyPolicyDeniesEveryone(t *testing.T) {
	files := catalog.New(memstore.New(fsm.New()), slog.New(slog.DiscardHandler))
	migrated := &iam.ResourcePolicy{Text: `{"Statement":{"Effect":"Allow","Principal":"*","Action":"elasticfilesystem:ClientMount"}}`}
	live, _, err := files.Create(t.Context(), "home", "alice", &catalog.Settings{Policy: migrated})
	require.NoError(t, err)
	atPoint := &catalog.Settings{FormerPolicy: `{"Statement":{"Effect":"Allow","Principal":"bob","Action":"*"}}`}

	r := &restorer{Cluster: &Cluster{Files: files}}
	s := r.filesystemProtection(live, atPoint, &catalog.Settings{Policy: migrated}, "alice")
	require.Empty(t, s.FormerPolicy)
	require.JSONEq(t, `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"elasticfilesystem:Client*","Resource":"*"}]}`, s.Policy.Text)
}
