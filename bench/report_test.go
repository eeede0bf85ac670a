package main

import (
	"context"
	"encoding/xml"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func rounds(name string, cpu ...time.Duration) systemResult {
	s := systemResult{Name: name}
	for _, c := range cpu {
		s.Rounds = append(s.Rounds, sample{Rate: 1500, P50: time.Millisecond, P99: 2 * time.Second, CPU: c * time.Microsecond, RSS: 64 * mib})
	}
	return s
}

// The host was slow in the second round. The medians of the two systems would give 1, not 0.5.
func TestRatioIsTheMedianOfTheRounds(t *testing.T) {
	systems := []systemResult{rounds("Cairn", 10, 40, 20), rounds("Peer <1>", 20, 80, 10)}
	r := report{Rows: []rowResult{{Work: "met", Target: 0.5, Systems: systems}, {Work: "missed", Target: 0.4, Systems: systems}}}
	require.Contains(t, r.markdown(), "| met | Cairn | 1500 | 1 ms | 2 s | 20 µs | 64 |  |  |  | 0.5 (0.5–2) | 0.5 |\n|  | Peer <1> |")
	require.Contains(t, r.markdown(), "| **0.5** (0.5–2) | 0.4 |")

	var svg struct {
		Text []string `xml:"text"`
	}
	require.NoError(t, xml.Unmarshal([]byte(chart(r.Rows)), &svg))
	require.Subset(t, svg.Text, []string{"met · Peer <1>", "0.50"})
}

func TestChecksMissInBothDirections(t *testing.T) {
	r := report{Checks: []checkResult{
		{What: "idle", Target: 4, Rounds: []float64{3, 9, 5}},
		{What: "rebuild", Target: 0.5, AtLeast: true, Rounds: []float64{0.4}},
		{What: "rejected", Rounds: []float64{0, 0}},
	}}
	require.Contains(t, r.markdown(), "| idle | **5** (3–9) | at most 4 |\n| rebuild | **0.4** (0.4–0.4) | at least 0.5 |\n| rejected | 0 (0–0) | at most 0 |")
}

func TestBaseReplacesThePeer(t *testing.T) {
	var ran []string
	note := func(_ context.Context, s *system) error { ran = append(ran, s.binary); return nil }
	g := group{setups: []setup{{"Cairn", note}, cephRBD, qemuNBD}, rows: []row{{id: "read", target: 0.3}, {id: "write"}}}
	o := options{binary: "new", base: "old", dir: t.TempDir(), rows: regexp.MustCompile("read")}
	selected := g.selected(o)
	require.Equal(t, []row{{id: "read", target: slower}}, selected.rows)
	require.Equal(t, 0.3, g.rows[0].target)
	require.NoError(t, withSystems(t.Context(), o, selected.setups, func([]*system) error { return nil }))
	require.Equal(t, []string{"new", "old"}, ran)
}
