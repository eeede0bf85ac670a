package gateway_test

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestRestoredDirectoryAddsNoRootKey(t *testing.T) {
	ctx := t.Context()
	path := filepath.Join(t.TempDir(), "credentials")
	users := iam.New(memstore.New(), [32]byte{1})
	var warnings bytes.Buffer
	log := slog.New(slog.NewTextHandler(&warnings, nil))
	// startWithoutFile returns the key in the new file, and the number of the root account's keys.
	startWithoutFile := func(restores uint64, configured gateway.Credentials) (gateway.Credentials, int) {
		require.NoError(t, os.RemoveAll(path))
		require.NoError(t, gateway.RestoreCredentials(ctx, users, path, restores, configured, log))
		if configured.Secret != "" {
			_, err := configured.Install(ctx, users, path)
			require.NoError(t, err)
		}
		c, _, err := gateway.RootKeys(ctx, users, path)
		require.NoError(t, err)
		keys, err := users.Keys(ctx, iam.RootAccount)
		require.NoError(t, err)
		return c, len(keys)
	}
	var none gateway.Credentials
	first, _ := startWithoutFile(0, none)
	restored, count := startWithoutFile(1, none)
	require.Equal(t, first, restored)
	require.Equal(t, 1, count)

	require.NoError(t, users.RemoveKey(ctx, first.AccessKey))
	_, count = startWithoutFile(2, none)
	require.Zero(t, count, "the root user had no key")
	require.True(t, gateway.Revoked(ctx, users, path))

	replaced, count := startWithoutFile(2, none)
	require.NotEqual(t, first, replaced)
	require.Equal(t, 1, count, "deleting the file still asks for a new key")
	require.False(t, gateway.Revoked(ctx, users, path))

	configured := gateway.Credentials{AccessKey: "configured", Secret: "a new secret"}
	require.Empty(t, warnings.String())
	restored, count = startWithoutFile(3, configured)
	require.Contains(t, warnings.String(), "cairn iam key remove configured")
	require.NotContains(t, warnings.String(), configured.Secret)
	warnings.Reset()
	require.Equal(t, configured, restored)
	require.Equal(t, 2, count, "a key that is first configured for the restore is installed")
	require.False(t, gateway.Revoked(ctx, users, path))

	configured.Secret = "another secret"
	_, count = startWithoutFile(4, configured)
	require.Empty(t, warnings.String(), "the cluster has the key")
	require.Equal(t, 2, count)
	who, err := users.Authenticate(ctx, configured.AccessKey)
	require.NoError(t, err)
	require.Equal(t, configured.Secret, who.Secret)
}
