package inspect

import (
	"context"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/store"
)

func TestDiagnosticsHaveEverySetting(t *testing.T) {
	settings := config.Default()
	settings.Backup.Endpoint = "https://ann:password@backup.example"
	in := New(Config{Settings: settings, Gatherer: prometheus.NewRegistry()})
	d, err := in.Diagnostics(t.Context(), devName)
	require.NoError(t, err)
	for _, k := range config.Keys() {
		assert.Contains(t, d.Settings, k.Path)
	}
	assert.Len(t, d.Settings, len(config.Keys()))
	assert.Equal(t, "https://[redacted]@backup.example", d.Settings["backup.endpoint"])
	assert.Equal(t, "10m", d.Settings["down_out"])

	_, err = in.Diagnostics(t.Context(), "nobody")
	assert.True(t, store.Is(err, store.KindNotFound), "%v", err)
}

// stuck is a collector that waits for its channel to close.
type stuck chan struct{}

func (stuck) Describe(chan<- *prometheus.Desc) {}

func (s stuck) Collect(chan<- prometheus.Metric) { <-s }

//go:noinline
func holdKey(key [4]byte, until stuck) byte {
	<-until
	return key[0]
}

// A deadlock is when stacks are needed most.
func TestStacksOfAStuckProcess(t *testing.T) {
	collector, registry := make(stuck), prometheus.NewRegistry()
	defer close(collector)
	registry.MustRegister(collector)
	go holdKey([4]byte{0xa1, 0xb2, 0xc3, 0xd4}, collector)
	in := New(Config{Gatherer: registry})

	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	require.Contains(t, in.Load(ctx).Nodes[0].Error, "does not respond")
	d, err := in.Diagnostics(ctx, devName)
	require.NoError(t, err)
	require.Len(t, d.Problems, 1)
	require.Contains(t, d.Goroutines, "inspect.holdKey(...)")
	require.NotContains(t, d.Goroutines, "0xa1, 0xb2")
}

func TestNodeWithoutTheMethod(t *testing.T) {
	network := fabric.NewNetwork()
	asking, earlier := network.Join(1), network.Join(2)
	defer asking.Close()
	_, err := asking.Call(t.Context(), 2, rpc.InspectLoad.Number, &fabric.Message{})
	assert.True(t, fabric.NotServed(err), "%v", err)
	earlier.Close()
	_, err = asking.Call(t.Context(), 2, rpc.InspectLoad.Number, &fabric.Message{})
	require.Error(t, err)
	assert.False(t, fabric.NotServed(err), "a node that is down: %v", err)
}
