package main

import (
	"context"
	"crypto/rand"
	"fmt"
)

// newObjects writes n objects under new keys, and returns the function that names them.
func newObjects(s *system, size, clients, n int) (w work, key func(i int) string) {
	prefix := rand.Text()[:8]
	key = func(i int) string { return fmt.Sprintf("%s/%07d", prefix, i) }
	return s.s3.Puts(bucket, key, size, clients, n), key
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
			return key, w.Run(ctx)
		})
		return s.s3.Gets(bucket, func(i int) string { return key(i % objects) }, size, clients, reads), err
	}
}
