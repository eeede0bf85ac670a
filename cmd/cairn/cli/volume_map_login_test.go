package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMappingUsesTheLoginOfItsAddress(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("AWS_ACCESS_KEY_ID", "ENVIRONMENT")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	saved := contexts{Current: "prod", All: []savedContext{{Name: "prod", URL: "https://127.0.0.1:1", AccessKey: "LOGIN", Secret: "secret"}}}
	require.NoError(t, saved.save())
	for admin, want := range map[string]string{"prod": "LOGIN", "https://127.0.0.1:1": "LOGIN", "https://127.0.0.1:2": "ENVIRONMENT"} {
		source, err := selectedCluster{&global{admin: admin}}.Key(t.Context())
		require.NoError(t, err)
		key, err := source.Retrieve(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, key.ID, admin)
	}
}
