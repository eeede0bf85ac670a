package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/loadgen"
	"github.com/cairn-storage/cairn/loadgen/suite"
)

func newBenchObjectsCommand(g *global) *cobra.Command {
	var o suite.Objects
	var endpoint string
	c := &cobra.Command{
		Use:   "objects",
		Short: "Benchmark Cairn or any other S3 store",
		Long: `Write, read and list objects in a temporary bucket, and print the rate, the latency
and the servers' CPU time as medians of several rounds. The CPU time of this client
is not included.

To compare another store with Cairn, run the command again with its --endpoint.
Cairn reports its CPU time, fsyncs and RPCs through the admin API. For another store
on this host, name its processes with --pid; without that, CPU time is left out.

The access key comes from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from the
credentials file in the cluster's directory.`,
		Example: "  cairn bench objects\n  cairn dev --dir /tmp/b -- cairn bench objects --json\n  cairn bench objects --endpoint http://127.0.0.1:9100 --pid 4321",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if o.Rounds < 1 || o.Large < 0 || o.Small < 0 || o.Keys < 1000 || o.Clients < 1 || o.Idle < 0 {
				return usagef("--rounds and --clients must be at least 1, --keys at least 1000, and no value may be negative")
			}
			api, err := g.client()
			if err != nil && (endpoint == "" && os.Getenv("AWS_ENDPOINT_URL") == "" || g.admin != "" || g.wantsID()) {
				return err
			} else if err != nil {
				api = &cluster{} // another store needs no cluster
			}
			s3, err := g.benchClient(api, endpoint)
			if err != nil {
				return err
			}
			return g.runBench(c.Context(), o.Run, suite.Env{Admin: api.Client, S3: s3, Progress: g.err})
		},
	}
	f := c.Flags()
	f.StringVar(&endpoint, "endpoint", "", "S3 endpoint (default $AWS_ENDPOINT_URL, then the cluster's)")
	f.IntSliceVar(&o.PIDs, "pid", nil, "process IDs of the servers on this host, to measure their CPU time (default the cluster's own figures)")
	f.IntVar(&o.Rounds, "rounds", 5, "number of rounds")
	f.IntVar(&o.Large, "large", 24, "8 MiB objects per round; 0 skips them")
	f.IntVar(&o.Small, "small", 4000, "4 KiB objects per round; 0 skips them")
	f.IntVar(&o.Keys, "keys", 10_000, "minimum number of keys in the listed bucket")
	f.IntVar(&o.Clients, "clients", 64, "concurrent clients for 4 KiB objects")
	f.DurationVar(&o.Idle, "idle", 5*time.Second, "time to measure the idle cluster first; 0 skips it")
	return c
}

func newBenchEncryptionCommand(g *global) *cobra.Command {
	var endpoint string
	var rounds int
	c := &cobra.Command{
		Use:   "encryption",
		Short: "Measure the CPU cost of SSE-S3 for PUT and GET",
		Long: `Write and read the same objects in a temporary bucket, alternately with and without
SSE-S3, and print the servers' CPU time for both. The cluster must run with
--encryption-default none.`,
		Example: "  cairn dev --dir /tmp/b --encryption-default none -- cairn bench encryption",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if rounds < 1 {
				return usagef("rounds must be at least 1")
			}
			env, err := g.benchEnv(endpoint)
			if err != nil {
				return err
			}
			costs, err := suite.Encryption(c.Context(), env, rounds)
			if costs == nil {
				return err
			}
			return errors.Join(g.showEncryptionCosts(costs), err) // err is of the cleanup
		},
	}
	c.Flags().StringVar(&endpoint, "endpoint", "", "S3 endpoint (default $AWS_ENDPOINT_URL, then the cluster's)")
	c.Flags().IntVar(&rounds, "rounds", 41, "number of rounds")
	return c
}

func (g *global) showEncryptionCosts(costs []suite.EncryptionCost) error {
	return g.table(costs, func(w *tabwriter.Writer) {
		fmt.Fprintf(w, "\tPLAIN\tSSE-S3\tUNIT\tCOST\tTARGET %d %%\n", suite.EncryptionBudget)
		for _, c := range costs {
			verdict := "OVER"
			if c.Within {
				verdict = "within"
			}
			fmt.Fprintf(w, "%s\t%.3g\t%.3g\t%s\t%+.0f %%\t%s\n", c.Name, c.Plain, c.Sealed, c.Unit, c.Cost, verdict)
		}
	})
}

func newBenchSlowCommand(g *global) *cobra.Command {
	var endpoint string
	var transfers int
	var duration time.Duration
	c := &cobra.Command{
		Use: "slow", Short: "Benchmark a fast S3 client beside many slow ones",
		Long: `Measure a client that writes and reads objects of 200 KiB, first alone and then beside
many uploads and downloads of 64 KiB/s each. Print its p99 latency, the number of
rejected transfers and the servers' peak memory.`,
		Example: "  cairn bench slow\n  cairn bench slow --transfers 100 --duration 10s", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if transfers < 1 || duration < time.Second {
				return usagef("--transfers must be at least 1, and --duration at least 1s")
			}
			env, err := g.benchEnv(endpoint)
			if err != nil {
				return err
			}
			r, err := suite.Slow(c.Context(), env, transfers, duration)
			if r == nil {
				return err
			}
			return errors.Join(writeEither(g, r, renderSlow(r)), err) // err is of the cleanup
		},
	}
	c.Flags().StringVar(&endpoint, "endpoint", "", "S3 endpoint (default $AWS_ENDPOINT_URL, then the cluster's)")
	c.Flags().IntVar(&transfers, "transfers", 1000, "slow transfers in each direction")
	c.Flags().DurationVar(&duration, "duration", 30*time.Second, "time for each of the two measurements")
	return c
}

func renderSlow(r *suite.SlowReport) string {
	var b textBuffer
	printTable(&b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "FIGURE\tMEASURED\tTARGET")
		fmt.Fprintf(w, "rejected transfers\t%d of %d\t0\n", r.Rejected, 2*r.Transfers)
		fmt.Fprintf(w, "fast client's p99, alone\t%.1f ms\t\n", r.AloneMs)
		fmt.Fprintf(w, "fast client's p99, beside them\t%.1f ms\t%.1f ms\n", r.BesideMs, 2*r.AloneMs)
		fmt.Fprintf(w, "servers' peak memory\t%s\t1 GiB\n", size(r.MaxRSS))
	})
	if r.FirstError != "" {
		fmt.Fprintf(&b, "\nThe first transfer that failed: %s\n", r.FirstError)
	}
	return b.String()
}

func (g *global) benchEnv(endpoint string) (suite.Env, error) {
	api, err := g.client()
	if err != nil {
		return suite.Env{}, err
	}
	s3, err := g.benchClient(api, endpoint)
	return suite.Env{Admin: api.Client, S3: s3, Progress: g.err}, err
}

// benchClient finds S3 and keys: the environment first, as any S3 client does,
// then what the cluster's directory says.
func (g *global) benchClient(api *cluster, endpoint string) (*loadgen.S3, error) {
	endpoint = cmp.Or(endpoint, os.Getenv("AWS_ENDPOINT_URL"), api.s3)
	if endpoint != api.s3 && g.wantsID() {
		return nil, g.rejectID("--endpoint or AWS_ENDPOINT_URL")
	}
	if endpoint == "" {
		return nil, usagef("the S3 endpoint is unknown: use --endpoint or set AWS_ENDPOINT_URL")
	}
	key, secret, token := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SESSION_TOKEN")
	if key == "" && api.dir != "" {
		c, err := keysource.ReadFile(filepath.Join(api.dir, keysource.FileName))
		if err != nil {
			return nil, err
		}
		key, secret, token = c.ID, c.Secret, ""
	}
	if key == "" {
		return nil, usagef("no access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or pass the cluster's directory to --admin")
	}
	region := cmp.Or(os.Getenv("AWS_REGION"), devRegion)
	return loadgen.NewS3(endpoint, region, aws.Credentials{AccessKeyID: key, SecretAccessKey: secret, SessionToken: token}), nil
}
