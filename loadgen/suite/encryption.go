package suite

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/loadgen"
)

// EncryptionBudget is how much more CPU SSE-S3 may take than no encryption, in percent.
const EncryptionBudget = 15

// EncryptionCost is one row of `cairn bench encryption`.
type EncryptionCost struct {
	Name   string  `json:"name"`
	Unit   string  `json:"unit"`
	Plain  float64 `json:"plain"`        // median of the rounds
	Sealed float64 `json:"sse_s3"`       // likewise
	Cost   float64 `json:"cost_percent"` // median of the rounds' own ratios
	Within bool    `json:"within"`
}

// Encryption compares the CPU time of objects with and without SSE-S3.
func Encryption(ctx context.Context, env Env, rounds int) (_ []EncryptionCost, err error) {
	// Many short rounds: a shared machine changes its speed within seconds, by more than is sought.
	o := Objects{Rounds: rounds, Large: 8, Small: 800, Clients: 64}
	// One bucket for both: another might be led by another node, which counts for more than SSE-S3.
	bucket, remove, err := env.makeBucket(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, remove()) }()
	if _, err := env.S3.API.GetBucketEncryption(ctx, &s3.GetBucketEncryptionInput{Bucket: &bucket}); err == nil {
		return nil, cmderr.Usagef("this cluster encrypts every object; start one with --encryption-default none")
	}
	var pair [2]*objectBench // plain, sealed
	for i := range pair {
		pair[i] = &objectBench{bench: newBench(env, rounds), o: o, bucket: bucket, made: i * o.Rounds * o.Small}
	}
	for round := range o.Rounds {
		for i := range pair { // neither is always the first
			which := (i + round) % 2
			if err := setEncryption(ctx, env.S3, bucket, which == 1); err != nil {
				return nil, err
			}
			if err := pair[which].round(ctx, round); err != nil {
				return nil, err
			}
		}
	}
	return encryptionCosts(pair[0], pair[1]), nil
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
func encryptionCosts(plain, sealed *objectBench) (costs []EncryptionCost) {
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
		costs = append(costs, EncryptionCost{f.name, f.unit, middle(without), middle(with), middle(more), middle(more) <= EncryptionBudget})
	}
	return costs
}
