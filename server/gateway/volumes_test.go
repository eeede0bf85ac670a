package gateway_test

import (
	"log/slog"
	"net"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store/memstore"
)

// TestVolumesStartAndStop starts volumes twice on one registry of metrics, and finds
// them where it is told.
func TestVolumesStartAndStop(t *testing.T) {
	st := memstore.New(machine.New())
	log := slog.New(slog.DiscardHandler)
	cfg := gateway.VolumesConfig{
		Addr: ":0", Host: "store.test", Store: st, Journals: memstore.NewJournals(1, 1, 1), Peers: memstore.NewPeers().Start("a1"),
		IAM: iam.New(st, [32]byte{1}), Region: "us-east-1", Zones: func() []string { return nil },
		Logger: log, Requests: log, Registerer: prometheus.NewRegistry(),
	}
	for range 2 {
		v, err := gateway.StartVolumes(cfg)
		require.NoError(t, err)
		host, port, err := net.SplitHostPort(v.Addr())
		require.NoError(t, err)
		require.Equal(t, "store.test", host)
		x := &control.CreateVolume{}
		x.Size = 1
		_, err = v.Create(t.Context(), "alice", x)
		require.NoError(t, err)

		taken := cfg
		taken.Addr = ":" + port
		_, err = gateway.StartVolumes(taken)
		require.ErrorContains(t, err, "--nbd")
		require.ErrorContains(t, err, "stop the process that uses the address")
		require.NoError(t, v.Close())
	}
}
