package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/loadgen"
)

const (
	// roundTrip between zones is so long that the speed of the host hardly counts.
	roundTrip = 50 * time.Millisecond
	// tripResources is the number of buckets and of filesystems. Some have their leader in another zone.
	tripResources = 4
)

var cairnFarApart = setup{"Cairn, six processes, 25 ms between zones", func(ctx context.Context, s *system) error {
	if err := startSix(ctx, s, testproc.Options{Network: true, TunedTCP: true}); err != nil {
		return err
	}
	return delayZones(ctx, s, roundTrip/2)
}}

var roundTripCheck = check{"round-trips", cairnFarApart, roundTrips, []checkResult{
	{What: "Round trips: volume write with FUA", Target: 1.3},
	{What: "Round trips: volume write, then flush, repeatedly", Target: 1.5},
	{What: "Round trips: GET 4 KiB", Target: 1.3},
	{What: "Round trips: PUT 4 KiB", Target: 2.3},
	{What: "Round trips: PUT 64 KiB", Target: 3.3},
	{What: "Round trips: create and close a file of 1 KiB", Target: 2.4},
	{What: "Round trips: create and close a file of 20 KiB", Target: 3.4},
}}

var loadedTripCheck = check{"round-trips-load", cairnFarApart, roundTripsAfterLoad, []checkResult{
	{What: "Round trips after a minute of load: GET 4 KiB", Target: 1.3},
	{What: "Round trips after a minute of load: PUT 4 KiB", Target: 1.3},
	{What: "Round trips after a minute of load: PUT 64 KiB", Target: 2.4},
	{What: "Round trips after a minute of load: create and close a file of 1 KiB", Target: 1.4},
	{What: "Round trips after a minute of load: create and close a file of 20 KiB", Target: 2.4},
}}

// tripOp is a small operation on one of the resources, by a client in the first node's zone.
type tripOp func(resource int) error

// roundTrips measures only in the first round, because further ones would move the leaders.
func roundTrips(ctx context.Context, s *system) ([]float64, error) {
	return prepare(s, "round-trips", func() ([]float64, error) {
		onVolume, errVolume := volumeTrips(ctx, s)
		ops, err := metadataTrips(ctx, s)
		if err := errors.Join(errVolume, err); err != nil {
			return nil, err
		}
		return countTrips(slices.Concat(onVolume, ops))
	})
}

func roundTripsAfterLoad(ctx context.Context, s *system) ([]float64, error) {
	ops, err := prepare(s, "load", func() ([]tripOp, error) {
		ops, err := metadataTrips(ctx, s)
		if err != nil {
			return nil, err
		}
		return ops, loadForAMinute(ops)
	})
	if err != nil {
		return nil, err
	}
	return countTrips(ops)
}

func metadataTrips(ctx context.Context, s *system) ([]tripOp, error) {
	onBuckets, errBuckets := objectTrips(ctx, s)
	onMounts, errMounts := fileTrips(ctx, s)
	return slices.Concat(onBuckets, onMounts), errors.Join(errBuckets, errMounts)
}

// countTrips returns for each operation the least of a dozen tries, on the resource where that is most.
func countTrips(ops []tripOp) ([]float64, error) {
	worst := make([]float64, len(ops))
	for i, op := range ops {
		for resource := range tripResources {
			least := time.Hour
			for range 12 {
				began := time.Now()
				if err := op(resource); err != nil {
					return nil, err
				}
				least = min(least, time.Since(began))
			}
			worst[i] = max(worst[i], float64(least)/float64(roundTrip))
		}
	}
	return worst, nil
}

func loadForAMinute(ops []tripOp) error {
	var clients errgroup.Group
	end := time.Now().Add(time.Minute)
	for _, op := range ops {
		for resource := range tripResources {
			clients.Go(func() (err error) {
				for err == nil && time.Now().Before(end) {
					err = op(resource)
					time.Sleep(8 * roundTrip)
				}
				return err
			})
		}
	}
	return clients.Wait()
}

// volumeTrips uses one volume, because its writes need no leader.
func volumeTrips(ctx context.Context, s *system) ([]tripOp, error) {
	address, name, err := s.export(ctx)
	if err != nil {
		return nil, err
	}
	conn, err := nbd.Connect(ctx, "tcp", address, name)
	if err != nil {
		return nil, err
	}
	s.onStop(conn.Abort)
	block := loadgen.Random(4 * kib)
	return []tripOp{
		func(int) error { return conn.Write(block, 0, true) },
		func(int) error { return errors.Join(conn.Write(block, 0, false), conn.Flush()) },
	}, nil
}

func tripName(resource int) string { return fmt.Sprint("trips-", resource) }

func objectTrips(ctx context.Context, s *system) ([]tripOp, error) {
	for i := range tripResources {
		if err := errors.Join(s.s3.CreateBucket(ctx, tripName(i)), s.s3.Put(ctx, tripName(i), "read", 4*kib)); err != nil {
			return nil, err
		}
	}
	put := func(size int) tripOp {
		return func(i int) error { return s.s3.Put(ctx, tripName(i), fmt.Sprint(rand.Uint64()), size) }
	}
	get := func(i int) error { return s.s3.Get(ctx, tripName(i), "read", 4*kib) }
	return []tripOp{get, put(4 * kib), put(64 * kib)}, nil
}

// fileTrips mounts from the network of the first node. Each mount chooses among all nodes.
func fileTrips(ctx context.Context, s *system) ([]tripOp, error) {
	first := s.cluster.Nodes()[0]
	s.mount = func(ctx context.Context, dir string) error {
		name := filepath.Base(dir)
		if _, err := s.admin.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: name}); err != nil {
			return err
		}
		return s.serve(nil, "nsenter", "--net", "--target", fmt.Sprint(first.PID()), s.binary, "mount", "--foreground", "--admin", first.Dir, name, dir)
	}
	for i := range tripResources {
		if err := mount(ctx, s, s.path(tripName(i))); err != nil {
			return nil, err
		}
	}
	create := func(size int) tripOp {
		data := loadgen.Random(size)
		return func(i int) error {
			return os.WriteFile(filepath.Join(s.path(tripName(i)), fmt.Sprint(rand.Uint64())), data, 0o644)
		}
	}
	return []tripOp{create(kib), create(20 * kib)}, nil
}
