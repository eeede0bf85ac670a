package workload

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/chaos/history"
)

// Sizes gives the length of the bytes that each value stands for. It must be at least 8.
type Sizes func(history.Value) int

func (s Sizes) size(v history.Value) int { return s(v) }

// Content returns the bytes of a value.
func (s Sizes) Content(v history.Value) []byte { return content(s, v) }

// Identify returns the value that has exactly these bytes, or [history.Garbled].
func (s Sizes) Identify(b []byte) history.Value { return identify(s, b) }

// Custom describes clients for which a test supplies the protocol.
// Calls for one client come one at a time.
type Custom struct {
	Sizes
	Clients int
	// Interval makes all clients start their operations at its multiples, so that they race.
	// If it is zero, each client pauses for a random time.
	Interval time.Duration
	// Adapt may change an operation before it is recorded.
	Adapt func(*history.Op, *rand.Rand)
	// Do performs an operation and fills in the response.
	Do func(context.Context, *history.Op) error
}

// Workload returns the clients. They record their operations in log.
func (c Custom) Workload(log *history.Log) *Workload {
	return &Workload{Name: "custom", driver: c, log: log, clients: c.Clients, interval: c.Interval}
}

func (c Custom) adapt(op *history.Op, rng *rand.Rand) { c.Adapt(op, rng) }

func (c Custom) do(ctx context.Context, op *history.Op) error { return c.Do(ctx, op) }
