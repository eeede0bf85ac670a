package server_test

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/server"
)

func TestNodeThatIsCutOffSendsItsClientsAway(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: server.StateMachines})
	n, log := c.Node("b1"), slog.New(slog.DiscardHandler)
	s, err := server.Start(t.Context(), server.Config{
		Settings: config.Config{Dir: t.TempDir(), Region: "us-east-1", S3: anyPort, NBD: anyPort, NFS: anyPort},
		Engine:   n, Names: n.Store(), Nodes: func() []*node.Node { return []*node.Node{n} }, Logger: log, RequestLogger: log,
	})
	require.NoError(t, err)
	defer s.Close()
	at := s.Addresses()
	ready := func(want int) func() bool {
		return func() bool { return statusOf(t, at.S3+"/_cairn/health/ready?drained=ok") == want }
	}
	require.True(t, ready(http.StatusOK)())
	var connections []net.Conn
	for _, addr := range []string{at.NBD, at.NFS} {
		conn, err := net.Dial("tcp", addr)
		require.NoError(t, err)
		defer conn.Close()
		connections = append(connections, conn)
	}

	c.Net.SetFaults(func(from, to placement.NodeID, _ fabric.Method) fabric.Fault {
		return fabric.Fault{DropRequest: (from == n.ID()) != (to == n.ID())}
	})
	require.GreaterOrEqual(t, statusOf(t, at.S3+"/some-bucket/key"), http.StatusInternalServerError)
	status := health.Compute(health.Collect(t.Context(), n.Fabric(), n.Root()))
	var names []string
	for _, condition := range status.Conditions {
		names = append(names, condition.Name)
	}
	require.Contains(t, names, "reads-failing")
	require.Eventually(t, ready(http.StatusServiceUnavailable), time.Minute, 100*time.Millisecond)
	for _, conn := range connections {
		require.NoError(t, conn.SetReadDeadline(time.Now().Add(2*time.Second)))
		_, err := io.ReadAll(conn)
		require.NoError(t, err, "the node closes the connection")
	}

	c.Net.SetFaults(nil)
	require.Eventually(t, ready(http.StatusOK), time.Minute, 100*time.Millisecond)
}
