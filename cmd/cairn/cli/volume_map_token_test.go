package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/mapd"
	"github.com/cairn-storage/cairn/client"
)

// issuers is a node whose admin API issues the certificate "token", and whose S3 issues "key".
type issuers struct {
	dir, url               string
	rejectToken, rejectKey atomic.Bool
}

func newIssuers(t *testing.T) *issuers {
	n := &issuers{dir: t.TempDir()}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") == "Bearer secret" && !n.rejectToken.Load():
			fmt.Fprint(w, `{"certificate": "token"}`)
		case r.URL.Path == "/" && !n.rejectKey.Load():
			fmt.Fprint(w, "<r><certificate>key</certificate></r>")
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	t.Cleanup(api.Close)
	n.url = api.URL
	info, err := json.Marshal(client.ServerInfo{URL: api.URL, Token: "secret"})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(n.dir, client.ServerInfoFile), info, 0o600))
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ENDPOINT_URL"} {
		t.Setenv(name, "")
	}
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(n.dir, "profiles"))
	return n
}

func (n *issuers) writeKey(t *testing.T, file string) {
	text := "[default]\naws_access_key_id = id\naws_secret_access_key = secret\n"
	require.NoError(t, os.WriteFile(filepath.Join(n.dir, file), []byte(text), 0o600))
}

// mapping returns a function that renews one mapping's certificate, and returns it or the exit code.
func (n *issuers) mapping(t *testing.T) func() string {
	c := &mapd.Certificate{Cluster: selectedCluster{&global{admin: n.dir}}, UseLogin: true, Endpoints: []string{n.url}}
	c.AllowToken(t.Context())
	return func() string {
		cert, _, _, err := c.Issue(t.Context())
		if err != nil {
			return fmt.Sprint("exit ", exitCode(err))
		}
		return string(cert)
	}
}

func TestMappingOnANodeChoosesItsCredentials(t *testing.T) {
	t.Run("no key", func(t *testing.T) {
		n := newIssuers(t)
		renew := n.mapping(t)
		require.Equal(t, "token", renew())
		require.NoError(t, os.Remove(filepath.Join(n.dir, client.ServerInfoFile)))
		require.Equal(t, "exit 3", renew(), "the unit must wait for a node that is down")
	})
	t.Run("a node that rejects the token", func(t *testing.T) {
		n := newIssuers(t)
		n.writeKey(t, "credentials")
		require.Equal(t, "token", n.mapping(t)())
		n.rejectToken.Store(true)
		require.Equal(t, "key", n.mapping(t)())
	})
	t.Run("a key in the environment", func(t *testing.T) {
		n := newIssuers(t)
		t.Setenv("AWS_ACCESS_KEY_ID", "id")
		t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
		require.Equal(t, "key", n.mapping(t)())
		n.rejectKey.Store(true)
		require.Equal(t, "exit 6", n.mapping(t)())
	})
	t.Run("a default profile", func(t *testing.T) {
		n := newIssuers(t)
		n.writeKey(t, "profiles")
		renew := n.mapping(t)
		require.Equal(t, "key", renew())
		n.rejectKey.Store(true)
		require.Equal(t, "exit 6", renew(), "a revoked key ends its mapping")
		require.Equal(t, "token", n.mapping(t)(), "the profile may be for another cloud")
	})
}
