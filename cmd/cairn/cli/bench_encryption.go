package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/loadgen"
)

// encryptionBudget is how much more CPU SSE-S3 may take than no encryption, in percent.
const encryptionBudget = 15

// encryptionCost is one row of `cairn bench encryption`.
type encryptionCost struct {
	Name   string  `json:"name"`
	Unit   string  `json:"unit"`
	Plain  float64 `json:"plain"`        // median of the rounds
	Sealed float64 `json:"sse_s3"`       // likewise
	Cost   float64 `json:"cost_percent"` // median of the rounds' own ratios
	Within bool    `json:"within"`
}

func newBenchEncryptionCommand(g *global) *cobra.Command {
	// Many short rounds: a shared machine changes its speed within seconds, by more than is sought.
	o := benchOptions{large: 8, small: 800, clients: 64}
	c := &cobra.Command{
		Use:   "encryption",
		Short: "Measure the CPU cost of SSE-S3 for PUT and GET",
		Long: `Write and read the same objects in a temporary bucket, alternately with and without
SSE-S3, and print the servers' CPU time for both. The cluster must run with
--encryption-default none.`,
		Example: "  cairn dev --dir /tmp/b --encryption-default none -- cairn bench encryption",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runBenchEncryption(c.Context(), g, o) },
	}
	c.Flags().StringVar(&o.endpoint, "endpoint", "", "S3 endpoint (default $AWS_ENDPOINT_URL, then the cluster's)")
	c.Flags().IntVar(&o.rounds, "rounds", 41, "number of rounds")
	return c
}

func runBenchEncryption(ctx context.Context, g *global, o benchOptions) (err error) {
	if o.rounds < 1 {
		return usagef("rounds must be at least 1")
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	client, err := g.benchClient(api, o.endpoint)
	if err != nil {
		return err
	}
	// One bucket for both: another might be led by another node, which counts for more than SSE-S3.
	bucket := "bench-" + strings.ToLower(rand.Text())
	if err := client.CreateBucket(ctx, bucket); err != nil {
		return fmt.Errorf("create bucket %s: %w", bucket, err)
	}
	defer func() { err = errors.Join(err, client.RemoveBucket(context.WithoutCancel(ctx), bucket)) }()
	if _, err := client.API.GetBucketEncryption(ctx, &s3.GetBucketEncryptionInput{Bucket: &bucket}); err == nil {
		return usagef("this cluster encrypts every object; start one with --encryption-default none")
	}
	var pair [2]*bench // plain, sealed
	for i := range pair {
		pair[i] = &bench{g: g, o: o, usage: api.usage, s3: client, bucket: bucket, samples: map[string][]sample{}, made: i * o.rounds * o.small}
	}
	for round := range o.rounds {
		for i := range pair { // neither is always the first
			which := (i + round) % 2
			if err := setEncryption(ctx, client, bucket, which == 1); err != nil {
				return err
			}
			if err := pair[which].round(ctx, round); err != nil {
				return err
			}
		}
	}
	return g.showEncryptionCosts(encryptionCosts(pair[0], pair[1]))
}

// setEncryption has new objects of a bucket stored with SSE-S3, or plain.
func setEncryption(ctx context.Context, c *loadgen.S3, bucket string, sealed bool) error {
	if !sealed {
		_, err := c.API.DeleteBucketEncryption(ctx, &s3.DeleteBucketEncryptionInput{Bucket: &bucket})
		return err
	}
	rule := types.ServerSideEncryptionRule{
		ApplyServerSideEncryptionByDefault: &types.ServerSideEncryptionByDefault{SSEAlgorithm: types.ServerSideEncryptionAes256},
	}
	_, err := c.API.PutBucketEncryption(ctx, &s3.PutBucketEncryptionInput{
		Bucket: &bucket, ServerSideEncryptionConfiguration: &types.ServerSideEncryptionConfiguration{Rules: []types.ServerSideEncryptionRule{rule}},
	})
	return err
}

// encryptionCosts compares the figures of CPU round by round, so that a slow minute of the
// machine counts for neither.
func encryptionCosts(plain, sealed *bench) (costs []encryptionCost) {
	middle := func(v []float64) float64 { slices.Sort(v); return v[len(v)/2] }
	for _, f := range figures {
		if len(plain.samples[f.phase]) == 0 || !strings.Contains(strings.ToLower(f.unit), "cpu") {
			continue
		}
		var without, with, more []float64
		for i, s := range plain.samples[f.phase] {
			a, b := f.of(s), f.of(sealed.samples[f.phase][i])
			without, with, more = append(without, a), append(with, b), append(more, 100*(b-a)/a)
		}
		costs = append(costs, encryptionCost{f.name, f.unit, middle(without), middle(with), middle(more), middle(more) <= encryptionBudget})
	}
	return costs
}

func (g *global) showEncryptionCosts(costs []encryptionCost) error {
	if g.json {
		return writeJSON(g.out, costs)
	}
	printTable(g.out, func(w *tabwriter.Writer) {
		fmt.Fprintf(w, "\tPLAIN\tSSE-S3\tUNIT\tCOST\tTARGET %d %%\n", encryptionBudget)
		for _, c := range costs {
			verdict := "OVER"
			if c.Within {
				verdict = "within"
			}
			fmt.Fprintf(w, "%s\t%.3g\t%.3g\t%s\t%+.0f %%\t%s\n", c.Name, c.Plain, c.Sealed, c.Unit, c.Cost, verdict)
		}
	})
	return nil
}
