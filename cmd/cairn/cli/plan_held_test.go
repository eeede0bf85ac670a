package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
)

func TestApplyDoesNotWaitForRestoreAccept(t *testing.T) {
	held := &client.Reencoding{Total: 72, Blockers: []string{health.AwaitsAccept}}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			_ = json.NewEncoder(w).Encode(client.PlanProgress{Plan: 1, Reencoding: held})
			return
		}
		_, _ = w.Write([]byte(`{"losses": [{"before": "the loss of 2 zones"}]}`))
	}))
	defer api.Close()
	code, shown := runAtTerminal(t, "", "--admin", api.URL, "apply", "--yes")
	require.Zero(t, code, shown)
	require.Contains(t, shown, "as designed: survives the loss of 2 zones")

	require.False(t, awaitsOnlyAccept(&client.PlanProgress{Reencoding: held, Drains: []client.Drain{{Name: "disk 1"}}}))
	require.False(t, awaitsOnlyAccept(&client.PlanProgress{Reencoding: &client.Reencoding{}}))
}
