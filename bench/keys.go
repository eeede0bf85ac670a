package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// memoryBudget is the setting `memory` of the nodes that hold many keys, in MiB.
const memoryBudget = 1024

// manyKeys compares a bucket of that many keys with one of a tenth of them, each in its own cluster.
func manyKeys(keys int) group {
	return group{
		setups: []setup{cairnWithKeys(keys), cairnWithKeys(keys / 10)},
		alone:  true,
		rows: []row{
			{"keys-put", "PUT 100 bytes, 32 clients", 1.2, amongKeys(32, 6000, func(ctx context.Context, s *system, key string) error {
				return s.s3.Put(ctx, bucket, fmt.Sprintf("%s-%x", key, rand.Uint64()), 100)
			})},
			{"keys-get", "GET 100 bytes, 32 clients", 1.2, amongKeys(32, 12_000, func(ctx context.Context, s *system, key string) error {
				return s.s3.Get(ctx, bucket, key, 100)
			})},
			{"keys-list", "List a page of 1,000 keys", 1.2, amongKeys(1, 200, func(ctx context.Context, s *system, _ string) error {
				return s.s3.List(ctx, bucket, fmt.Sprintf("%016x", rand.Uint64()/2)) // in the first half, where pages are full
			})},
		},
		after: &check{id: "keys", round: highestPeak, figures: []checkResult{
			{What: fmt.Sprintf("Peak MiB of a node with %d keys", keys), Target: memoryBudget},
		}},
	}
}

// nthKey spaces n keys evenly over the hexadecimal numbers of 16 digits.
func nthKey(i, n int) string { return fmt.Sprintf("%016x", uint64(i)*(math.MaxUint64/uint64(n))) }

func cairnWithKeys(keys int) setup {
	return setup{fmt.Sprintf("Cairn, nine processes, %d keys", keys), func(ctx context.Context, s *system) error {
		settings := []string{fmt.Sprintf("memory: %dMiB", memoryBudget), "encryption: {default: none}"}
		if err := startSix(ctx, s, testproc.Options{Zones: 3, Nodes: 3, Settings: settings}); err != nil {
			return err
		}
		return fill(ctx, s, keys)
	}}
}

// amongKeys does each operation at a random one of the stored keys.
func amongKeys(clients, ops int, do func(ctx context.Context, s *system, key string) error) workload {
	return func(_ context.Context, s *system) (work, error) {
		return work{Clients: clients, Ops: ops, Do: func(ctx context.Context, _ int) error {
			return do(ctx, s, nthKey(rand.IntN(s.keys), s.keys))
		}}, nil
	}
}
