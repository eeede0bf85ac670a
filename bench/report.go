package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// report is the content of results.json.
type report struct {
	CPUs   int           `json:"cpus"`
	Rounds int           `json:"rounds"`
	Rows   []rowResult   `json:"rows"`
	Checks []checkResult `json:"checks"`
}

// rowResult has Cairn as its first system, and the peer as its second.
type rowResult struct {
	ID      string         `json:"id"`
	Work    string         `json:"work"`
	Target  float64        `json:"target,omitempty"`
	Systems []systemResult `json:"systems"`
}

type systemResult struct {
	Name   string   `json:"name"`
	Rounds []sample `json:"rounds"`
}

type checkResult struct {
	ID      string    `json:"id"`
	What    string    `json:"what"`
	Target  float64   `json:"target"`
	AtLeast bool      `json:"at_least"` // otherwise the target is the most
	Rounds  []float64 `json:"rounds"`
}

func newReport(o options) *report { return &report{CPUs: runtime.NumCPU(), Rounds: o.rounds} }

// ratios returns Cairn's CPU time divided by the peer's, for each round.
func (r rowResult) ratios() (all []float64) {
	for i, s := range r.Systems[0].Rounds {
		all = append(all, float64(s.CPU)/float64(r.Systems[1].Rounds[i].CPU))
	}
	return all
}

func median(all []float64) float64 {
	sorted := slices.Sorted(slices.Values(all))
	return (sorted[(len(all)-1)/2] + sorted[len(all)/2]) / 2
}

func (s systemResult) median(of func(sample) float64) float64 {
	var all []float64
	for _, round := range s.Rounds {
		all = append(all, of(round))
	}
	return median(all)
}

// number formats three significant digits, or all digits of a large number.
func number(f float64) string {
	if f >= 100 {
		return strconv.FormatFloat(f, 'f', 0, 64)
	}
	return strconv.FormatFloat(f, 'g', 3, 64)
}

func duration[T time.Duration | float64](ns T) string {
	switch f := float64(ns); {
	case f >= 1e9:
		return number(f/1e9) + " s"
	case f >= 1e6:
		return number(f/1e6) + " ms"
	default:
		return number(f/1e3) + " µs"
	}
}

// verdict formats the median of the rounds and their range. A median that misses its target is bold.
func verdict(rounds []float64, missed bool) string {
	text := number(median(rounds))
	if missed {
		text = "**" + text + "**"
	}
	return fmt.Sprintf("%s (%s–%s)", text, number(slices.Min(rounds)), number(slices.Max(rounds)))
}

func (r *report) markdown() string {
	var b strings.Builder
	line := func(cells ...string) { b.WriteString("| " + strings.Join(cells, " | ") + " |\n") }
	header := func(cells ...string) {
		line(cells...)
		b.WriteString(strings.Repeat("|---", len(cells)) + "|\n")
	}
	fmt.Fprintf(&b, "Medians of %d rounds on %d CPUs. Bold misses its target.\n\n", r.Rounds, r.CPUs)
	if len(r.Rows) > 0 {
		header("Work", "System", "Ops/s", "p50", "p99", "CPU per op", "MiB resident", "KiB written per op", "fsyncs per op", "RPCs per op", "CPU ratio", "Target")
	}
	for _, row := range r.Rows {
		for i, s := range row.Systems {
			line(slices.Concat([]string{row.Work, s.Name}, s.cells(), row.judgement(i))...)
			row.Work = ""
		}
	}
	if len(r.Checks) > 0 {
		b.WriteString("\n")
		header("Measurement", "Result", "Target")
	}
	for _, c := range r.Checks {
		bound, missed := "at most ", median(c.Rounds) > c.Target
		if c.AtLeast {
			bound, missed = "at least ", median(c.Rounds) < c.Target
		}
		line(c.What, verdict(c.Rounds, missed), bound+number(c.Target))
	}
	return b.String()
}

func (s systemResult) cells() []string {
	count := func(of func(sample) float64) string {
		if m := s.median(of); m > 0 {
			return number(m)
		}
		return ""
	}
	return []string{
		count(func(s sample) float64 { return s.Rate }),
		duration(s.median(func(s sample) float64 { return float64(s.P50) })),
		duration(s.median(func(s sample) float64 { return float64(s.P99) })),
		duration(s.median(func(s sample) float64 { return float64(s.CPU) })),
		count(func(s sample) float64 { return float64(s.RSS) / mib }),
		count(func(s sample) float64 { return s.Written / kib }),
		count(func(s sample) float64 { return s.Fsyncs }),
		count(func(s sample) float64 { return s.Calls }),
	}
}

// judgement returns the ratio and the target, which stand in the first system's line.
func (r rowResult) judgement(system int) []string {
	switch {
	case system > 0 || len(r.Systems) < 2:
		return []string{"", ""}
	case r.Target == 0:
		return []string{verdict(r.ratios(), false), ""}
	}
	return []string{verdict(r.ratios(), median(r.ratios()) > r.Target), number(r.Target)}
}

// save writes the tables, the raw rounds and the chart to dir. It follows each measurement, so
// that a run that is killed keeps its results.
func (r *report) save(dir string) error {
	tables := r.markdown()
	raw, err := json.MarshalIndent(r, "", "  ")
	for name, content := range map[string]string{"results.md": tables, "results.json": string(raw) + "\n", "ratios.svg": chart(r.Rows)} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
	}
	return err
}
