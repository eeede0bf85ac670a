package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestNodeRemoveAsksOnATerminal(t *testing.T) {
	var removed atomic.Bool
	disks := []client.Disk{{State: "in"}}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var reply any = client.PlanProgress{Drains: []client.Drain{{Name: "node drained", Safe: true}, {Name: "node draining"}}}
		switch {
		case r.Method != http.MethodGet:
			removed.Store(true)
			reply = client.NodeAction{Action: "remove"}
		case r.URL.Path == "/v1/nodes":
			reply = []client.Zone{{Nodes: []client.Node{{Name: "lost", Disks: disks}, {Name: "drained", Disks: disks}, {Name: "draining", Disks: disks}}}}
		}
		_ = json.NewEncoder(w).Encode(reply)
	}))
	defer api.Close()

	for _, c := range []struct {
		args, typed   string // nothing typed: no terminal
		asks, removes bool
	}{
		{"lost", "\n", true, false},
		{"lost", "yesterday\n", true, false},
		{"lost", "y\n", true, true},
		{"draining", "n\n", true, false},
		{"drained", "n\n", false, true},
		{"lost --yes", "n\n", false, true},
		{"lost", "", false, true},
	} {
		removed.Store(false)
		code, shown := runAtTerminal(t, c.typed, strings.Fields("--admin "+api.URL+" node remove "+c.args)...)
		require.Equal(t, c.asks, strings.Contains(shown, "[y/N]"), "%+v: %s", c, shown)
		require.Equal(t, c.removes, removed.Load(), "%+v: %s", c, shown)
		require.Equal(t, c.removes, code == 0, "%+v: %s", c, shown)
	}
}
