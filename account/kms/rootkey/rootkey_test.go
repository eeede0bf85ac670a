package rootkey

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

var (
	one    = strings.Repeat("1a", 32)
	two    = strings.Repeat("2b", 32)
	secret = []byte("thirty-two bytes of a bucket key")
)

// conform checks what every Key promises.
func conform(t *testing.T, k Key) {
	wrapped, err := k.Wrap(t.Context(), secret, []byte("here"))
	require.NoError(t, err)
	require.NotContains(t, string(wrapped), string(secret))
	got, err := k.Unwrap(t.Context(), wrapped, []byte("here"))
	require.NoError(t, err)
	require.Equal(t, secret, got)
	_, err = k.Unwrap(t.Context(), wrapped, []byte("there"))
	require.Error(t, err)
	wrapped[len(wrapped)/2] ^= 1
	_, err = k.Unwrap(t.Context(), wrapped, []byte("here"))
	require.Error(t, err)
}

func TestLocalKeys(t *testing.T) {
	conform(t, OfCluster([32]byte{1}))
	ring, err := Parse(one + "\n")
	require.NoError(t, err)
	conform(t, ring[0])
	for _, bad := range []string{"", one[2:], one + "," + two + "zz"} {
		_, err := Parse(bad)
		require.ErrorContains(t, err, "openssl rand")
		require.NotContains(t, err.Error(), "1a1a")
	}
}

func TestARingUnwrapsWithEveryKeyAndWrapsWithTheFirst(t *testing.T) {
	old, _ := Parse(one)
	both, _ := Parse(two + "," + one)
	w, err := old.Wrap(t.Context(), secret, nil)
	require.NoError(t, err)
	got, err := both.Unwrap(t.Context(), w, nil)
	require.NoError(t, err)
	require.Equal(t, secret, got)

	w, err = both.Wrap(t.Context(), secret, nil)
	require.NoError(t, err)
	_, err = old.Unwrap(t.Context(), w, nil)
	require.True(t, store.Is(err, store.KindUnavailable))
	require.ErrorContains(t, err, both[0].Name())
}

// fakeTransit answers as a transit engine at "a/b" with the key "k" does.
func fakeTransit(w http.ResponseWriter, r *http.Request) {
	key := OfCluster([32]byte{2})
	var in map[string]string
	_ = json.NewDecoder(r.Body).Decode(&in)
	field := func(name string) []byte {
		b, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(in[name], "vault:v1:"))
		return b
	}
	answer := func(name, prefix string, b []byte, err error) {
		if err != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"data": map[string]string{name: prefix + base64.StdEncoding.EncodeToString(b)}})
	}
	switch {
	case r.Header.Get("X-Vault-Token") != "s.right":
		http.Error(w, "refused "+r.Header.Get("X-Vault-Token"), http.StatusForbidden)
	case r.URL.Path == "/v1/a/b/encrypt/k":
		b, err := key.Wrap(r.Context(), field("plaintext"), field("associated_data"))
		answer("ciphertext", "vault:v1:", b, err)
	case r.URL.Path == "/v1/a/b/decrypt/k":
		b, err := key.Unwrap(r.Context(), field("ciphertext"), field("associated_data"))
		answer("plaintext", "", b, err)
	}
}

func TestVault(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(fakeTransit))
	defer server.Close()
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte("s.wrong\n"), 0o600))
	k, err := Vault(server.URL+"/v1/a/b/keys/k", token)
	require.NoError(t, err)
	_, err = k.Wrap(t.Context(), secret, nil)
	require.True(t, store.Is(err, store.KindUnavailable))
	require.NotContains(t, err.Error(), "s.wrong")

	require.NoError(t, os.WriteFile(token, []byte("s.right\n"), 0o600))
	conform(t, k)

	for _, bad := range []string{"http://vault:8200/v1/transit/keys/k", "https://vault/transit/k", "https://u:hush@vault/v1/t/keys/k"} {
		_, err := Vault(bad, token)
		require.Error(t, err, bad)
		require.NotContains(t, err.Error(), "hush")
	}
}

// TestARealVault runs against the key at $TEST_VAULT_KEY, with the token in the file $TEST_VAULT_TOKEN.
func TestARealVault(t *testing.T) {
	if os.Getenv("TEST_VAULT_KEY") == "" {
		t.Skip("TEST_VAULT_KEY is not set")
	}
	k, err := Vault(os.Getenv("TEST_VAULT_KEY"), os.Getenv("TEST_VAULT_TOKEN"))
	require.NoError(t, err)
	conform(t, k)
}
