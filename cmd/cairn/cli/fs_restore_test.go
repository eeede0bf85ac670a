package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestRestoreOfUncertainNamesFails(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(client.RestoredFiles{Inodes: 2, Uncertain: []client.RestoredName{{Path: "/d/old", Type: "file"}}})
	}))
	defer api.Close()
	for _, format := range []string{"--json=false", "--json"} {
		var out strings.Builder
		code := Main([]string{"fs", "restore", "home", "/d", format, "--admin", api.URL}, strings.NewReader(""), &out, io.Discard)
		require.Equal(t, exitFailed, code)
		require.Regexp(t, `(?s)uncertain.*/d/old`, out.String())
	}
}

func TestRestoreAfterAnUnknownProcessOnlyWarns(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(client.RestoredFiles{Inodes: 2, Guessed: true})
	}))
	defer api.Close()
	var stderr strings.Builder
	require.Zero(t, Main([]string{"fs", "restore", "home", "/d", "--admin", api.URL}, strings.NewReader(""), io.Discard, &stderr))
	require.Contains(t, stderr.String(), "warning: the deleting process is unknown")
}
