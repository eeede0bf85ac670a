package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

// cairnNine has a limit for ranges that a small host exceeds, and a short window.
var cairnNine = setup{"Cairn, nine processes", func(ctx context.Context, s *system) error {
	return startSix(ctx, s, testproc.Options{Zones: 3, Nodes: 3, Settings: []string{"ranges: {writes: 200, window: 3s}"}})
}}

func spread(ctx context.Context, s *system) ([]float64, error) {
	key := func() string { return fmt.Sprintf("%016x", rand.Uint64()) }
	load := work{Clients: 32, Ops: 40_000, Do: func(ctx context.Context, _ int) error { return s.s3.Put(ctx, bucket, key(), 100) }}
	if err := load.Run(ctx); err != nil {
		return nil, err
	}
	list, errRanges := s.admin.Ranges(ctx, bucket)
	status, err := s.admin.Status(ctx)
	if err := errors.Join(err, errRanges); err != nil {
		return nil, err
	}
	const draws = 10_000
	writes := map[uint32]float64{}
	groups := len(status.Metadata.Groups) - 1
	for range draws {
		k := key()
		writes[list.Ranges[slices.IndexFunc(list.Ranges, func(r client.Range) bool { return r.End == "" || k < r.End })].Group]++
	}
	slowest, err := slowestWhileMoving(ctx, s, uint32(groups))
	return []float64{slices.Max(slices.Collect(maps.Values(writes))) / draws * float64(groups), float64(slowest.Milliseconds())}, err
}

// slowestWhileMoving writes to one range while it moves through all groups.
func slowestWhileMoving(ctx context.Context, s *system, groups uint32) (slowest time.Duration, err error) {
	const name = "moving"
	if _, err := prepare(s, name, func() (bool, error) { return true, s.s3.CreateBucket(ctx, name) }); err != nil {
		return 0, err
	}
	moving, stop := context.WithCancel(ctx)
	var writer sync.WaitGroup
	var failed error
	writer.Go(func() {
		for failed == nil && retry.Sleep(moving, 5*time.Millisecond) == nil {
			began := time.Now()
			failed = s.s3.Put(ctx, name, "key", 100)
			slowest = max(slowest, time.Since(began))
		}
	})
	for to := uint32(1); to <= groups && err == nil; to++ {
		err = await(ctx, func() error {
			list, err := s.admin.MoveRange(ctx, client.RangeRequest{Name: name, Group: to})
			if err == nil && list.Ranges[0].Group != to {
				return errors.New("the range has not arrived")
			}
			return err
		})
	}
	stop()
	writer.Wait()
	return slowest, errors.Join(err, failed)
}

// manyBuckets puts an object into each, and only in the first round: the peak covers the life of the process.
func manyBuckets(ctx context.Context, s *system) ([]float64, error) {
	_, err := prepare(s, "buckets", func() (bool, error) {
		return true, work{Clients: 64, Ops: 100_000, Do: func(ctx context.Context, i int) error {
			name := fmt.Sprint("bucket-", i)
			return errors.Join(s.s3.CreateBucket(ctx, name), s.s3.Put(ctx, name, "key", 100))
		}}.Run(ctx)
	})
	peak, failure := highestPeak(ctx, s)
	return peak, errors.Join(err, failure)
}

// highestPeak returns the most MiB that any node has had resident.
func highestPeak(_ context.Context, s *system) (_ []float64, err error) {
	var most uint64
	for _, n := range s.cluster.Nodes() {
		peak, failure := n.PeakRSS()
		most, err = max(most, peak), errors.Join(err, failure)
	}
	return []float64{float64(most) / mib}, err
}
