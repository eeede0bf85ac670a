package gateway_test

import (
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
	// startWithoutFile returns the key in the new file, and the number of the root account's keys.
	startWithoutFile := func(restores uint64, configured gateway.Credentials) (gateway.Credentials, int) {
		require.NoError(t, os.RemoveAll(path))
		require.NoError(t, gateway.RestoreCredentials(ctx, users, path, restores, configured))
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
	_, count = startWithoutFile(3, first)
	require.Zero(t, count, "a configured key stays revoked")

	replaced, count := startWithoutFile(3, none)
	require.NotEqual(t, first, replaced)
	require.Equal(t, 1, count, "deleting the file still asks for a new key")
}
