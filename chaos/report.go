package chaos

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/nemesis"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// Report is what came of a run.
type Report struct {
	Passed    bool          `json:"passed"`
	Seed      uint64        `json:"seed"`
	Dir       string        `json:"dir"`
	Faults    []FaultRow    `json:"faults"`
	Workloads []WorkloadRow `json:"workloads"`
	LeftOut   []LeftOut     `json:"left_out,omitempty"`
	Failures  []string      `json:"failures,omitempty"`
	// Ranges counts the changes of metadata ranges, and the listings that were checked meanwhile.
	Ranges workload.RangeCounts `json:"ranges"`
	// Promises is nil if no nemesis of the run checks promises.
	Promises *nemesis.PromiseCounts `json:"promises,omitempty"`
	// Orphans is nil if the run failed before they were counted.
	Orphans *Orphans `json:"orphans"`
	// Shortest is the shortest illegal history that was found.
	Shortest []history.Op `json:"shortest_history,omitempty"`
}

// Orphans counts the blobs that nothing refers to and no delete queue has: when the faults
// were over, and when the cluster's clocks had gone on by some days.
type Orphans struct {
	Before int `json:"before"`
	After  int `json:"after"`
	Days   int `json:"days"`
}

// Counts are of operations. Those with an error or without an answer have failed.
type Counts struct {
	Operations int `json:"operations"`
	Failed     int `json:"failed"`
}

func (c *Counts) count(op history.Op) {
	c.Operations++
	if op.Error != "" {
		c.Failed++
	}
}

// FaultRow sums up the faults of a kind, each from its beginning until the cluster was clean.
type FaultRow struct {
	Kind     string `json:"kind"`
	Injected int    `json:"injected"`
	Counts
	Longest float64 `json:"longest_until_clean_s"`
	// Stalls is, by workload, the longest time without an acknowledged write.
	Stalls map[string]float64 `json:"longest_stall_s"`
}

// WorkloadRow sums up the clients of a protocol.
type WorkloadRow struct {
	Name string `json:"name"`
	Counts
	// Checked is how much of what was acknowledged was read back at the end.
	Checked int64 `json:"checked_bytes"`
}

// LeftOut is a nemesis or a workload that the host cannot do.
type LeftOut struct {
	Name string `json:"name"`
	Why  string `json:"why"`
}

func (l LeftOut) String() string { return "left out: " + l.Name + " " + l.Why }

func (r *Report) fail(err error) {
	// The final read-back repeats what a check after a fault has found.
	if err != nil && !slices.ContainsFunc(r.Failures, func(f string) bool { return strings.HasSuffix(f, err.Error()) }) {
		r.Failures = append(r.Failures, err.Error())
	}
}

// judge checks the history and gives the verdict.
func (r *Report) judge(ops []history.Op) {
	for i := range r.Workloads {
		for _, op := range ops {
			if w := &r.Workloads[i]; w.Name == op.Workload {
				w.count(op)
			}
		}
	}
	var err error
	r.Shortest, err = history.Check(ops)
	r.fail(err)
	if r.Promises != nil && r.Promises.Checked == 0 && len(r.Failures) == 0 {
		r.fail(errors.New("no promise was checked: status, plan --without and ok-to-stop promised nothing, even in a clean cluster"))
	}
	r.Passed = len(r.Failures) == 0
}

func (r *Report) save(ops []history.Op) error {
	var lines bytes.Buffer
	for _, op := range ops {
		if err := json.NewEncoder(&lines).Encode(op); err != nil {
			return err
		}
	}
	return errors.Join(
		os.WriteFile(filepath.Join(r.Dir, "history.jsonl"), lines.Bytes(), 0o600),
		os.WriteFile(filepath.Join(r.Dir, "report.txt"), []byte(r.String()), 0o600),
	)
}

// String is the report for people.
func (r *Report) String() string {
	b := &strings.Builder{}
	r.writeTables(b)
	fmt.Fprintf(b, "ranges: %d splits (%d of the filesystem), %d moves, %d merges; %d pages of listings checked\n",
		r.Ranges.Splits, r.Ranges.FileSplits, r.Ranges.Moves, r.Ranges.Merges, r.Ranges.Pages)
	if r.Promises != nil {
		fmt.Fprintf(b, "promises: %v\n", r.Promises)
	}
	if o := r.Orphans; o != nil {
		fmt.Fprintf(b, "orphans: %d (%d after the faults; counted again on day %d of the cluster's clocks)\n", o.After, o.Before, o.Days)
	}
	for _, l := range r.LeftOut {
		fmt.Fprintln(b, l)
	}
	if r.Passed {
		fmt.Fprintf(b, "Passed with seed %d: nothing is lost, all histories are linearizable, the cluster is clean.\n", r.Seed)
		return b.String()
	}
	fmt.Fprintf(b, "FAILED with seed %d:\n  %s\n", r.Seed, strings.Join(r.Failures, "\n  "))
	for i, op := range r.Shortest {
		if i == 0 {
			fmt.Fprintf(b, "The shortest non-linearizable history, of %s key %d:\n", op.Workload, op.Key)
		}
		fmt.Fprintf(b, "  %v\n", op)
	}
	fmt.Fprintf(b, "History, logs and disks are in %s. The same flags with --seed %d repeat the faults.\n", r.Dir, r.Seed)
	return b.String()
}

func (r *Report) writeTables(b *strings.Builder) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprint(t, "fault\tinjected\toperations\tfailed\tclean after")
	for _, w := range r.Workloads {
		fmt.Fprintf(t, "\tstall %s", w.Name)
	}
	for _, f := range r.Faults {
		fmt.Fprintf(t, "\n%s\t%d\t%d\t%d\t%.1fs", f.Kind, f.Injected, f.Operations, f.Failed, f.Longest)
		for _, w := range r.Workloads {
			fmt.Fprintf(t, "\t%.1fs", f.Stalls[w.Name])
		}
	}
	fmt.Fprint(t, "\n\nclients\toperations\tfailed\tacknowledged bytes checked\n")
	for _, w := range r.Workloads {
		fmt.Fprintf(t, "%s\t%d\t%d\t%d\n", w.Name, w.Operations, w.Failed, w.Checked)
	}
	fmt.Fprintln(t)
	_ = t.Flush() // a Builder never fails
}
