package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/transfer"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// failingAPI starts an admin API that fails every call with the given kind.
func failingAPI(t *testing.T, kind client.Kind) *httptest.Server {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		_ = json.NewEncoder(w).Encode(client.Error{Message: "it failed", Kind: kind})
	}))
	t.Cleanup(api.Close)
	return api
}

func TestExitCodesOfAPIErrors(t *testing.T) {
	for kind, code := range map[client.Kind]int{
		client.KindInternal: 1, client.KindNoSpace: 1,
		client.KindInvalid: 2, client.KindTooLarge: 2,
		client.KindUnavailable: 3, client.KindTimeout: 3,
		client.KindNotFound: 4,
		client.KindExists:   5, client.KindConflict: 5, client.KindNotEmpty: 5,
		client.KindDenied: 6,
	} {
		var out, errw strings.Builder
		require.Equal(t, code, Main([]string{"--admin", failingAPI(t, kind).URL, "status"}, nil, &out, &errw), kind.String())
		require.Equal(t, "cairn: it failed\n", errw.String())
		require.Empty(t, out.String())
	}
}

func TestUnreachableAPINamesItsSource(t *testing.T) {
	api := failingAPI(t, client.KindInternal)
	api.Close()
	t.Setenv("CAIRN_ADMIN", api.URL)
	var out strings.Builder
	require.Equal(t, exitUnavailable, Main([]string{"status"}, nil, &out, &out))
	require.Contains(t, out.String(), "the address came from CAIRN_ADMIN")
}

// An export falls back to a full copy if its base snapshot has been deleted,
// which package transfer detects with store.Is.
func TestExportSeesTheKindOfAPIErrors(t *testing.T) {
	api, err := (&global{admin: failingAPI(t, client.KindNotFound).URL}).client()
	require.NoError(t, err)
	src := &source{chunks: chunks{api, "snap-2"}}
	for _, err = range src.Chunks(t.Context(), &transfer.Snapshot{ID: "snap-1"}) {
	}
	require.True(t, store.Is(err, store.KindNotFound), "%v", err)
}
