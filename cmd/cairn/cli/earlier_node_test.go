package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// During a rolling upgrade, the node that is asked may have a status but no load or diagnostics.
func TestTopAndBundleAskAnEarlierRelease(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var reply any = client.Status{Verdict: client.VerdictHealthy}
		if r.URL.Path != "/v1/status" {
			w.WriteHeader(http.StatusNotFound)
			reply = client.Error{Message: "admin call: not found", Kind: client.KindNotFound}
		}
		assert.NoError(t, json.NewEncoder(w).Encode(reply))
	}))
	defer server.Close()
	var out bytes.Buffer
	g := &global{admin: server.URL}
	g.out = &out
	require.NoError(t, runTop(t.Context(), g, topOptions{interval: minTopInterval, count: 1}))
	assert.Contains(t, out.String(), "healthy")
	assert.Contains(t, out.String(), "runs an earlier release")

	api, err := g.client()
	require.NoError(t, err)
	m, err := writeBundle(t.Context(), api, io.Discard)
	require.NoError(t, err)
	assert.Equal(t, []string{"manifest.json", "status.json"}, m.Files)
	assert.Contains(t, m.Missing, bundleMissing{"nodes", earlierRelease})
}

func TestTopTellsAnEarlierReleaseFromSilence(t *testing.T) {
	f := topMeter{}.frame(&client.Load{Nodes: []client.NodeLoad{{Name: "a1", Error: "too old", Unsupported: true}}})
	assert.Equal(t, "unsupported", f.Nodes[0].State)
	assert.NotContains(t, renderTop(f, false), "does not respond")
}
