package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/loadgen"
)

var cairnRebuilding = setup{cairnSix.name, func(ctx context.Context, s *system) error {
	return startSix(ctx, s, testproc.Options{Settings: []string{"down_out: 5s", "format_empty_disks: true"}})
}}

// The cluster holds 2 GiB, so a node has a third of that in shards.
const (
	rebuildObjects = 256
	rebuildBytes   = rebuildObjects * 8 * mib / 3
)

func fillForRebuild(ctx context.Context, s *system) error {
	_, err := getObjects(8*mib, 8, rebuildObjects, 0)(ctx, s)
	return errors.Join(err, s.settle(ctx))
}

// wipe restarts a node with an empty disk, and returns when the rebuild starts.
func wipe(ctx context.Context, s *system) error {
	victim := s.cluster.Nodes()[2]
	victim.Kill()
	if err := errors.Join(os.RemoveAll(filepath.Join(victim.Dir, "disk")), victim.Start()); err != nil {
		return err
	}
	s.pids[2] = victim.PID()
	return awaitRepair(ctx, s, true)
}

// awaitRepair waits until a repair is running, or until none is.
func awaitRepair(ctx context.Context, s *system, running bool) error {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Minute)
	defer cancel()
	for {
		status, err := s.admin.Status(ctx)
		if err != nil || (status.Repairs.GroupsDone != status.Repairs.GroupsTotal) == running {
			return err
		}
		if err := retry.Sleep(ctx, 250*time.Millisecond); err != nil {
			return err
		}
	}
}

func rebuildAlone(ctx context.Context, s *system) ([]float64, error) {
	if err := fillForRebuild(ctx, s); err != nil {
		return nil, err
	}
	disk, err := diskTime(s.path("speed"))
	if err := errors.Join(err, wipe(ctx, s)); err != nil {
		return nil, err
	}
	began := time.Now()
	err = awaitRepair(ctx, s, false)
	return []float64{disk.Seconds() / time.Since(began).Seconds()}, errors.Join(err, awaitHealthy(ctx, s))
}

// diskTime returns how long the disk alone takes for the bytes of a rebuild, with a sync for each shard.
func diskTime(path string) (time.Duration, error) {
	f, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	shard := loadgen.Random(rebuildBytes / rebuildObjects)
	began := time.Now()
	for i := 0; i < rebuildObjects && err == nil; i++ {
		_, err = f.Write(shard)
		if err == nil {
			err = f.Sync()
		}
	}
	return time.Since(began), errors.Join(err, f.Close(), os.Remove(path))
}

func rebuildUnderLoad(ctx context.Context, s *system) ([]float64, error) {
	if err := fillForRebuild(ctx, s); err != nil {
		return nil, err
	}
	before, err := p99During(ctx, s, func() error { return retry.Sleep(ctx, 15*time.Second) })
	if err := errors.Join(err, wipe(ctx, s)); err != nil {
		return nil, err
	}
	during, err := p99During(ctx, s, func() error { return awaitRepair(ctx, s, false) })
	return []float64{float64(during) / float64(before)}, errors.Join(err, awaitHealthy(ctx, s))
}

// p99During sends up to 80 requests of 512 KiB a second while f runs. One in ten is a write.
func p99During(ctx context.Context, s *system, f func() error) (time.Duration, error) {
	const size, keys = 512 * kib, 64
	key, err := prepare(s, "foreground", func() (func(int) string, error) {
		w, key := newObjects(s, size, 4, keys)
		return key, w.Run(ctx)
	})
	if err != nil {
		return 0, err
	}
	done := make(chan error, 1)
	go func() { done <- f() }()
	var took loadgen.Latencies
	for tick := time.Tick(50 * time.Millisecond); len(done) == 0 && err == nil; <-tick {
		var batch loadgen.Latencies
		batch, err = loadgen.Run(ctx, 4, 4, func(ctx context.Context, _ int) error {
			if rand.IntN(10) == 0 {
				return s.s3.Put(ctx, bucket, key(rand.IntN(keys)), size)
			}
			return s.s3.Get(ctx, bucket, key(rand.IntN(keys)), size)
		})
		took = append(took, batch...)
	}
	return took.Quantile(0.99), errors.Join(err, <-done)
}
