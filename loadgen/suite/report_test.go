package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/loadgen"
)

// TestBenchBeside: each figure has the median of its rounds, and the medians of
// those beside us that have it.
func TestBenchBeside(t *testing.T) {
	rounds := func(cpu ...float64) *bench {
		b := &bench{name: "loopback", samples: map[string][]sample{}}
		for _, c := range cpu {
			b.samples["create-empty"] = append(b.samples["create-empty"], sample{Sample: loadgen.Sample{Ops: 1000, Wall: time.Second, Cluster: loadgen.Usage{CPU: time.Duration(c * 1e9)}, Fsyncs: uint64(c)}})
		}
		return b
	}
	b := rounds(9, 1, 2)
	disk := rounds(0, 0, 0)
	disk.name = "disk"
	b.beside = []*bench{rounds(0.3, 0.1, 0.2), disk}
	var got []Result
	for _, r := range b.results().Results {
		if r.Unit != "fsyncs" {
			got = append(got, r)
		}
	}
	require.Equal(t, []Result{
		{Name: "create empty file", Unit: "µs CPU", Measured: 2000, Least: 1000, Most: 9000, Within: true, Beside: map[string]float64{"loopback": 200}},
		{Name: "create empty file", Unit: "files/s", Measured: 1000, Least: 1000, Most: 1000, Within: true, Beside: map[string]float64{"loopback": 1000, "disk": 1000}},
	}, got)
}
