package suite

import (
	"cmp"
	"runtime"
	"slices"

	"github.com/cairn-storage/cairn/internal/version"
)

// Report is the JSON of `cairn bench objects`.
type Report struct {
	Version   string   `json:"version"`
	CPUs      int      `json:"cpus"`
	Processes int      `json:"server_processes"`
	Rounds    int      `json:"rounds"`
	Keys      int      `json:"keys_listed,omitempty"`
	Results   []Result `json:"results"`
	Beside    []string `json:"-"` // the names of the others, in order
}

// Result is one figure. No figure has a budget, so Budget is 0 and Within is true.
type Result struct {
	Name     string  `json:"name"`
	Unit     string  `json:"unit"`
	Budget   float64 `json:"budget,omitempty"` // 0: none, for information
	Measured float64 `json:"measured"`         // median of the rounds
	Least    float64 `json:"least"`
	Most     float64 `json:"most"`
	Within   bool    `json:"within"`
	// Beside has the medians of others that did the same in the same rounds.
	Beside map[string]float64 `json:"beside,omitempty"`
}

// figure says how a sample becomes a number.
type figure struct {
	phase, name, unit string
	of                func(sample) float64
}

func (s sample) cpu() float64       { return (s.Host.CPU + s.Cluster.CPU).Seconds() }
func (s sample) per() float64       { return float64(max(s.Ops, 1)) }
func cpuPerGB(s sample) float64     { return s.cpu() / (float64(s.bytes) / 1e9) }
func cpuMicros(s sample) float64    { return s.cpu() * 1e6 / s.per() }
func cpuMillis(s sample) float64    { return s.cpu() * 1e3 / s.per() }
func wallMillis(s sample) float64   { return float64(s.Wall.Microseconds()) / 1e3 / s.per() }
func perSecond(s sample) float64    { return s.per() / s.Wall.Seconds() }
func seconds(s sample) float64      { return s.Wall.Seconds() }
func megabytes(s sample) float64    { return float64(s.bytes) / 1e6 / s.Wall.Seconds() }
func callsPerOp(s sample) float64   { return float64(s.Calls) / s.per() }
func p50(s sample) float64          { return s.Took.Quantile(0.5).Seconds() * 1e3 }
func p99(s sample) float64          { return s.Took.Quantile(0.99).Seconds() * 1e3 }
func rssAfter(s sample) float64     { return float64(s.Host.RSS+s.Cluster.RSS) / (1 << 20) }
func cpuShare(s sample) float64     { return 100 * s.cpu() / s.Wall.Seconds() }
func fsyncsPerOp(s sample) float64  { return float64(s.Fsyncs) / s.per() }
func writtenShare(s sample) float64 { return float64(s.Cluster.Written) / float64(s.bytes) }

// figures are what the commands report.
var figures = []figure{
	{"idle", "idle", "% of a core", cpuShare},
	{"idle", "idle", "MiB resident", rssAfter},
	{"put-8mib", "PUT 8 MiB", "cpu-s/GB", cpuPerGB},
	{"put-8mib", "PUT 8 MiB", "MB/s", megabytes},
	{"put-8mib", "PUT 8 MiB", "ms p50", p50},
	{"put-8mib", "PUT 8 MiB", "ms p99", p99},
	{"put-8mib", "PUT 8 MiB", "bytes written a byte", writtenShare},
	{"put-8mib", "PUT 8 MiB", "fsyncs", fsyncsPerOp},
	{"put-8mib", "PUT 8 MiB", "calls", callsPerOp},
	{"get-8mib", "GET 8 MiB", "cpu-s/GB", cpuPerGB},
	{"get-8mib", "GET 8 MiB", "MB/s", megabytes},
	{"get-8mib", "GET 8 MiB", "ms p50", p50},
	{"get-8mib", "GET 8 MiB", "ms p99", p99},
	{"put-4kib", "PUT 4 KiB", "µs CPU", cpuMicros},
	{"put-4kib", "PUT 4 KiB", "fsyncs", fsyncsPerOp},
	{"put-4kib", "PUT 4 KiB", "objects/s", perSecond},
	{"put-4kib", "PUT 4 KiB", "ms p50", p50},
	{"put-4kib", "PUT 4 KiB", "ms p99", p99},
	{"put-4kib", "PUT 4 KiB", "calls", callsPerOp},
	{"get-4kib", "GET 4 KiB", "µs CPU", cpuMicros},
	{"get-4kib", "GET 4 KiB", "objects/s", perSecond},
	{"get-4kib", "GET 4 KiB", "ms p50", p50},
	{"get-4kib", "GET 4 KiB", "ms p99", p99},
	{"list-1000", "LIST 1,000", "ms", wallMillis},
	{"list-1000", "LIST 1,000", "ms CPU", cpuMillis},
	{"read-4kib", "read 4 KiB", "µs CPU", cpuMicros},
	{"read-4kib", "read 4 KiB", "reads/s", perSecond},
	{"write-4kib", "write 4 KiB", "µs CPU", cpuMicros},
	{"write-4kib", "write 4 KiB", "writes/s", perSecond},
	{"flush-4kib", "write 4 KiB, flushed", "µs CPU", cpuMicros},
	{"flush-4kib", "write 4 KiB, flushed", "writes/s", perSecond},
	{"read-1mib", "read 1 MiB", "ms CPU", cpuMillis},
	{"read-1mib", "read 1 MiB", "MB/s", megabytes},
	{"write-1mib", "write 1 MiB", "ms CPU", cpuMillis},
	{"write-1mib", "write 1 MiB", "MB/s", megabytes},
	{"create-empty", "create empty file", "µs CPU", cpuMicros},
	{"create-empty", "create empty file", "fsyncs", fsyncsPerOp},
	{"create-empty", "create empty file", "files/s", perSecond},
	{"create-1kib", "create 1 KiB file", "µs CPU", cpuMicros},
	{"create-1kib", "create 1 KiB file", "files/s", perSecond},
	{"stat-1kib", "stat", "µs CPU", cpuMicros},
	{"stat-1kib", "stat", "files/s", perSecond},
	{"rename-1kib", "rename", "µs CPU", cpuMicros},
	{"rename-1kib", "rename", "files/s", perSecond},
	{"write-file", "write file", "cpu-s/GB", cpuPerGB},
	{"write-file", "write file", "MB/s", megabytes},
	{"read-file", "read file", "cpu-s/GB", cpuPerGB},
	{"read-file", "read file", "MB/s", megabytes},
	{"tree-make", "make the tree", "s", seconds},
	{"tree-make", "make the tree", "s CPU", sample.cpu},
	{"tree-find", "find", "s", seconds},
	{"tree-find", "find", "s CPU", sample.cpu},
	{"tree-list", "ls -l of a tenth", "s", seconds},
	{"tree-list", "ls -l of a tenth", "s CPU", sample.cpu},
	{"tree-usage", "du", "s", seconds},
	{"tree-usage", "du", "s CPU", sample.cpu},
	{"tree-remove", "rm -r", "s", seconds},
	{"tree-remove", "rm -r", "s CPU", sample.cpu},
}

// results takes the medians.
func (b *bench) results() *Report {
	r := &Report{Version: version.Build, CPUs: runtime.NumCPU(), Rounds: b.rounds, Results: []Result{}}
	for _, all := range b.samples {
		r.Processes = cmp.Or(all[0].Processes, len(b.meter.PIDs))
	}
	for _, o := range b.beside {
		r.Beside = append(r.Beside, o.name)
	}
	for _, f := range figures {
		all := b.sorted(&f)
		if len(all) == 0 || b.foreign && all[len(all)-1] == 0 {
			continue // left out
		}
		r.Results = append(r.Results, Result{
			Name: f.name, Unit: f.unit, Measured: all[len(all)/2], Least: all[0], Most: all[len(all)-1],
			Within: true, Beside: b.others(&f),
		})
	}
	return r
}

// sorted returns a figure of all rounds, the least first.
func (b *bench) sorted(f *figure) (all []float64) {
	for _, s := range b.samples[f.phase] {
		all = append(all, f.of(s))
	}
	slices.Sort(all)
	return all
}

// others returns the medians of those beside us that have this figure: no process
// answers for a disk, and only Cairn counts its fsyncs.
func (b *bench) others(f *figure) map[string]float64 {
	m := map[string]float64{}
	for _, o := range b.beside {
		if all := o.sorted(f); all[len(all)/2] > 0 {
			m[o.name] = all[len(all)/2]
		}
	}
	return m
}
