package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os/exec"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// check is a measurement of Cairn alone. It yields one value per round for each of its figures.
type check struct {
	id      string
	setup   setup
	round   func(context.Context, *system) ([]float64, error)
	figures []checkResult
}

var checks = []check{
	{"idle", cairnSix, idle, []checkResult{{What: "Six idle processes, % of a core", Target: 4}}},
	{"idle-resources", cairnSix, manyIdle, []checkResult{
		{What: "Idle CPU with 10,000 each of buckets, filesystems and volumes ÷ without", Target: 1.2},
		{What: "Idle packets with them ÷ without", Target: 1.2},
	}},
	{"list", cairnSix, listing, []checkResult{{What: "CPU for a page of 1,000 keys, among 100,000 keys ÷ among 2,000", Target: slower}}},
	{"spread", cairnNine, spread, []checkResult{
		{What: "Writes to one bucket on nine nodes: the busiest group's ÷ its share", Target: 1.5},
		{What: "Slowest PUT in ms, while its range is moved again and again", Target: 300},
	}},
	{"buckets", cairnSix, manyBuckets, []checkResult{{What: "Peak MiB of a node with 100,000 buckets", Target: 1024}}},
	{"console-objects", cairnWithKeys(1_000_000), browse, []checkResult{
		{What: "Console: ms for a page of a bucket with a million keys", Target: 200},
		{What: "Console: KB of a first visit to the overview", Target: 200},
	}},
	{"console-overview", simulatedThousand, overview, []checkResult{
		{What: "Console: ms for the overview of 1,000 simulated nodes", Target: 200},
		{What: "Console: KB of a first visit to that overview", Target: 200},
	}},
	nfsStreamCheck,
	statusCheck,
	roundTripCheck,
	loadedTripCheck,
	{"rebuild", cairnRebuilding, rebuildAlone, []checkResult{{What: "Rate of a rebuild without load ÷ rate of the disk", Target: 0.5, AtLeast: true}}},
	{"rebuild-load", cairnRebuilding, rebuildUnderLoad, []checkResult{{What: "p99 during a rebuild ÷ p99 before it", Target: 1.5}}},
	{"memory-upload", cairnSix, largeUpload, []checkResult{{What: "Peak MiB of the gateway, one upload of 5 GiB", Target: 512}}},
	{"memory-clients", cairnSix, manyClients, []checkResult{{What: "Peak MiB of the gateway, 64 clients with 8 MiB objects", Target: 512}}},
	{"slow", cairnSix, slowClients, []checkResult{
		{What: "Of 1,000 slow uploads and 1,000 slow downloads, rejected", Target: 0},
		{What: "p99 of a fast client beside them ÷ p99 alone", Target: 2},
		{What: "Peak MiB of the gateway beside them", Target: 1024},
	}},
}

// checkAll runs the selected checks, each on a new cluster. They have no peer and no base.
func checkAll(ctx context.Context, o options, r *report) (failures error) {
	for _, c := range slices.Concat(checks, offsiteChecks(o.keys)) {
		if o.base != "" || o.profile || !o.rows.MatchString(c.id) || ctx.Err() != nil {
			continue
		}
		failures = errors.Join(failures, withSystems(ctx, o, []setup{c.setup}, func(systems []*system) error {
			return c.run(ctx, o, r, systems[0])
		}))
	}
	return failures
}

func (c check) run(ctx context.Context, o options, r *report, s *system) error {
	results := slices.Clone(c.figures)
	for round := range o.rounds {
		values, err := c.round(ctx, s)
		if err != nil {
			return fmt.Errorf("%s: %w", c.id, err)
		}
		log.Printf("%s, round %d of %d: %.3g", c.id, round+1, o.rounds, values)
		for i, v := range values {
			results[i].ID, results[i].Rounds = c.id, append(results[i].Rounds, v)
		}
	}
	r.Checks = append(r.Checks, results...)
	return r.save(o.out)
}

func idle(ctx context.Context, s *system) ([]float64, error) {
	if err := s.settle(ctx); err != nil {
		return nil, err
	}
	share, err := s.coreShare(ctx, 10*time.Second)
	return []float64{100 * share}, err
}

func listing(ctx context.Context, s *system) ([]float64, error) {
	var cpu []float64
	for _, keys := range []int{100_000, 2000} {
		name := fmt.Sprint("keys-", keys)
		key := func(i int) string { return fmt.Sprintf("%07d", i) }
		got, err := measure(ctx, s, func(ctx context.Context, s *system) (work, error) {
			_, err := prepare(s, name, func() (bool, error) {
				fill := work{Clients: 64, Ops: keys, Do: func(ctx context.Context, i int) error { return s.s3.Put(ctx, name, key(i), 1) }}
				return true, errors.Join(s.s3.CreateBucket(ctx, name), fill.Run(ctx))
			})
			return work{Clients: 1, Ops: 200, Do: func(ctx context.Context, _ int) error {
				return s.s3.List(ctx, name, key(rand.IntN(keys-1000)))
			}}, err
		}, "")
		if err != nil {
			return nil, err
		}
		cpu = append(cpu, float64(got.CPU))
	}
	return []float64{cpu[0] / cpu[1]}, nil
}

// gatewayPeak returns the most MiB that the first node has had resident, unless the work failed.
func gatewayPeak(s *system, failure error) ([]float64, error) {
	peak, err := s.cluster.Nodes()[0].PeakRSS()
	return []float64{float64(peak) / mib}, errors.Join(failure, err)
}

// largeUpload sends one request, and only in the first round: the peak covers the life of the process.
func largeUpload(ctx context.Context, s *system) ([]float64, error) {
	const size = 5 << 30
	_, err := prepare(s, "upload", func() (*s3.PutObjectOutput, error) {
		return s.s3.API.PutObject(ctx, &s3.PutObjectInput{
			Bucket: aws.String(bucket), Key: aws.String("large"), ContentLength: aws.Int64(size), Body: io.LimitReader(rand.NewChaCha8([32]byte{}), size),
		}, s3.WithAPIOptions(v4.SwapComputePayloadSHA256ForUnsignedPayloadMiddleware))
	})
	return gatewayPeak(s, err)
}

func manyClients(ctx context.Context, s *system) ([]float64, error) {
	put, key := newObjects(s, 8*mib, 64, 128)
	get := work{Clients: 64, Ops: 256, Do: func(ctx context.Context, i int) error { return s.s3.Get(ctx, bucket, key(i%put.Ops), 8*mib) }}
	return gatewayPeak(s, errors.Join(put.Run(ctx), get.Run(ctx)))
}

func slowClients(ctx context.Context, s *system) ([]float64, error) {
	var r struct {
		Rejected float64 `json:"rejected"`
		Alone    float64 `json:"alone_p99_ms"`
		Beside   float64 `json:"beside_p99_ms"`
	}
	cmd := exec.CommandContext(ctx, s.binary, "bench", "slow", "--json", "--admin", s.cluster.Nodes()[0].Dir)
	cmd.Env = []string{} // no endpoint or key of the user's
	out, err := cmd.Output()
	peak, err := gatewayPeak(s, errors.Join(err, json.Unmarshal(out, &r)))
	return []float64{r.Rejected, r.Beside / r.Alone, peak[0]}, err
}
