package main

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/cairn-storage/cairn/internal/loadgen"
)

// newObjects writes n objects under new keys, and returns the function that names them.
func newObjects(s *system, size, clients, n int) (w work, key func(i int) string) {
	prefix := rand.Text()[:8]
	key = func(i int) string { return fmt.Sprintf("%s/%07d", prefix, i) }
	return work{clients: clients, ops: n, do: func(ctx context.Context, i int) error { return s.s3.Put(ctx, bucket, key(i), size) }}, key
}

// run does the work without measuring it.
func (w work) run(ctx context.Context) error {
	_, err := loadgen.Run(ctx, w.clients, w.ops, w.do)
	if w.finish != nil && err == nil {
		return w.finish()
	}
	return err
}

func putObjects(size, clients, n int) workload {
	return func(_ context.Context, s *system) (work, error) {
		w, _ := newObjects(s, size, clients, n)
		return w, nil
	}
}

// getObjects reads the same objects in each round.
func getObjects(size, clients, objects, reads int) workload {
	return func(ctx context.Context, s *system) (work, error) {
		key, err := prepare(s, fmt.Sprint("objects ", size), func() (func(int) string, error) {
			w, key := newObjects(s, size, clients, objects)
			return key, w.run(ctx)
		})
		return work{clients: clients, ops: reads, do: func(ctx context.Context, i int) error {
			return s.s3.Get(ctx, bucket, key(i%objects), int64(size))
		}}, err
	}
}
