package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/loadgen/suite"
)

func newBenchCommand(g *global) *cobra.Command {
	c := group("bench", "Benchmark a running cluster")
	c.Example = "  cairn bench objects\n  cairn bench block\n  cairn bench files\n  cairn bench tree"
	c.AddCommand(newBenchObjectsCommand(g), newBenchSlowCommand(g), newBenchEncryptionCommand(g), newBenchBlockCommand(g), newBenchFilesCommand(g), newBenchTreeCommand(g), newBenchLoopbackCommand(g), newBenchLimitsCommand(g))
	return c
}

func newBenchBlockCommand(g *global) *cobra.Command {
	o := suite.Block{Cluster: selectedCluster{g}}
	c := &cobra.Command{
		Use:   "block",
		Short: "Benchmark reads and writes of a volume over NBD",
		Long: `Create a temporary volume, read and write it over one NBD connection, and print the
median of several rounds. As in "cairn bench objects", the main
measure is the servers' CPU time.

With --uri and --pid, the command benchmarks another NBD server for comparison, and
overwrites the data in that export.`,
		Example: "  cairn bench block\n  cairn bench block --uri nbd://127.0.0.1:10810/ --pid 4711",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if o.Rounds < 1 || o.Small < 1 || o.Large < 1 || o.Depth < 1 || (o.URI == "") != (o.PID == 0) {
				return usagef("all counts must be at least 1, and --uri and --pid must be used together")
			}
			env := suite.Env{Progress: g.err}
			if o.URI == "" {
				api, err := g.client()
				if err != nil {
					return err
				}
				env.Admin = api.Client
			}
			return g.runBench(c.Context(), o.Run, env)
		},
	}
	f := c.Flags()
	f.StringVar(&o.URI, "uri", "", "export of another NBD server, which is overwritten (default a temporary volume)")
	f.IntVar(&o.PID, "pid", 0, "process ID of the server at --uri, to measure its CPU time (required with --uri)")
	f.IntVar(&o.Rounds, "rounds", 5, "number of rounds")
	f.IntVar(&o.Small, "small", 20_000, "4 KiB requests per round and workload")
	f.IntVar(&o.Large, "large", 200, "1 MiB requests per round and workload")
	f.IntVar(&o.Depth, "depth", 32, "4 KiB requests in flight")
	return c
}

func newBenchLimitsCommand(g *global) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use:   "limits",
		Short: "Measure this host's hash speed and fsync latency",
		Long: `Measure the speed of MD5 and SHA-256 on one core, and the median time to append 4
KiB to a file and sync it. These are upper bounds for the other benchmarks, and
depend on the host's current load. No cluster is needed.`,
		Example: "  cairn bench limits --dir /var/lib/cairn",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			l, err := suite.MeasureLimits(dir)
			if err != nil {
				return err
			}
			return g.table(l, func(w *tabwriter.Writer) {
				fmt.Fprintf(w, "MD5\t%s GB/s\t\n", short(l.MD5))
				fmt.Fprintf(w, "SHA-256\t%s GB/s\t\n", short(l.SHA256))
				fmt.Fprintf(w, "write of 4 KiB and fsync\t%s ms\t\n", short(l.Fsync))
			})
		},
	}
	c.Flags().StringVar(&dir, "dir", ".", "directory on the disk to measure")
	return c
}

// runBench runs a benchmark, and prints its report even if the cleanup fails.
func (g *global) runBench(ctx context.Context, run func(context.Context, suite.Env) (*suite.Report, error), env suite.Env) error {
	r, err := run(ctx, env)
	if r == nil {
		return err
	}
	return errors.Join(g.printBench(r), err)
}

func (g *global) printBench(r *suite.Report) error {
	if g.json {
		return writeJSON(g.out, r)
	}
	fmt.Fprintf(g.out, "cairn %s, %d server processes, %d CPUs, medians of %d rounds", r.Version, r.Processes, r.CPUs, r.Rounds)
	if r.Keys > 0 {
		fmt.Fprintf(g.out, ", %d keys listed", r.Keys)
	}
	fmt.Fprint(g.out, "\n\n")
	printTable(g.out, func(w *tabwriter.Writer) {
		fmt.Fprint(w, "WORKLOAD\tMEASURED\tRANGE\t")
		for _, name := range r.Beside {
			fmt.Fprintf(w, "%s\t", strings.ToUpper(name))
		}
		fmt.Fprintln(w, "UNIT")
		for _, x := range r.Results {
			fmt.Fprintf(w, "%s\t%s\t%s - %s\t", x.Name, short(x.Measured), short(x.Least), short(x.Most))
			for _, name := range r.Beside {
				beside := ""
				if m, ok := x.Beside[name]; ok {
					beside = short(m)
				}
				fmt.Fprintf(w, "%s\t", beside)
			}
			fmt.Fprintln(w, x.Unit)
		}
	})
	return nil
}

// short writes three digits, or all of a large number.
func short(f float64) string {
	if f >= 1000 {
		return fmt.Sprintf("%.0f", f)
	}
	return fmt.Sprintf("%.3g", f)
}
