package admin_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/local"
)

func TestRoutesThatAmountToRootNeedAQuorumOrTheToken(t *testing.T) {
	cluster, info := startCluster(t, local.Layout{Zones: 3, Nodes: 1})
	w := &world{ServerInfo: info, api: must(client.New(client.Config{Address: info.URL, Token: info.Token}))(t)}
	root := w.rootOf(t, "root")
	root.admin(t, "POST /v1/token").ok(t)
	require.NoError(t, cluster.Kill("b1"))
	require.NoError(t, cluster.Kill("c1"))

	// A leader may confirm reads until its lease ends.
	var refused reply
	require.Eventually(t, func() bool {
		refused = root.admin(t, "POST /v1/token")
		return refused.status == http.StatusServiceUnavailable
	}, time.Minute, 100*time.Millisecond)
	require.Contains(t, refused.body, "needs a quorum")
	require.NotContains(t, refused.body, "cairn-join-")

	must(w.api.CreateJoinToken(t.Context(), time.Hour))(t)
	root.admin(t, "GET /v1/status").ok(t)
	root.admin(t, "POST /v1/recover", object{"lost": []string{"b1", "c1"}, "accept_loss": true}).ok(t)
}
