package host

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// TestMetrics wants the metrics of docs/reference/metrics.md, of volumes that this process serves
// and of no others.
func TestMetrics(t *testing.T) {
	w := newWorld(t, 1)
	registry := prometheus.NewRegistry()
	w.registerer = registry
	a := w.start("a")
	w.registerer = nil
	b := w.start("b")
	mine, other := w.create(machine.Spec{Size: 1}), w.create(machine.Spec{Size: 1})
	defer func() { require.NoError(t, a.Close()); require.NoError(t, b.Close()) }()
	d, e := open(t, a, mine), open(t, b, other)
	defer d.Close()
	defer e.Close()
	fill(t, d, 0, 8192, 1)
	fill(t, e, 0, 4096, 1)
	e = open(t, a, other)
	defer e.Close()
	fill(t, e, 0, 4096, 1)

	doc, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "metrics.md"))
	require.NoError(t, err)
	want := map[string]string{}
	for _, m := range regexp.MustCompile("(?m)^\\| `(cairn_volumes?_\\w+)` \\| (\\w+) ").FindAllStringSubmatch(string(doc), -1) {
		want[m[1]] = m[2]
	}
	families, err := registry.Gather()
	require.NoError(t, err)
	got := map[string]string{}
	for _, f := range families {
		got[f.GetName()] = strings.ToLower(f.GetType().String())
		require.Len(t, f.GetMetric(), 1, f.GetName())
		for _, l := range f.GetMetric()[0].GetLabel() {
			require.Equal(t, mine.String(), l.GetValue())
		}
		if f.GetName() == "cairn_volume_write_bytes_total" {
			require.Equal(t, 8192.0, f.GetMetric()[0].GetCounter().GetValue())
		}
	}
	require.Equal(t, want, got)
}
