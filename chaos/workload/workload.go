// Package workload has the clients of a chaos run: the AWS SDK on a bucket, NBD
// connections to a volume, NFS sessions, and system calls on FUSE mounts. A [Workload] judges nothing:
// each operation goes into a [history.Log], with the value that its bytes stand for.
// [SmallFiles] has one writer per directory, and compares directories with its own record
// of them. A [Probe] makes single requests for the checks of a nemesis. A [Reshaper] changes the ranges
// of the metadata under them all. [Canaries] are the data on which the cluster's promises are checked.
// [Contention] mounts a filesystem for package contention. Tests bring their own protocol with [Custom].
package workload

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/chaos/history"
)

const (
	clients = 3
	// pace is a client's mean rest between operations: an hour of them fits the disks.
	pace = 80 * time.Millisecond
	// A contended key is left after opsPerKey operations, of which a failed one counts as
	// failureWeight: each doubles the work of the checker.
	opsPerKey, failureWeight = 48, 8
	// readBackTime is how long a key may be unreadable in a cluster that is clean.
	readBackTime = 30 * time.Second
)

// driver speaks one protocol. Calls for one client come one at a time.
type driver interface {
	// adapt changes an operation into one that the protocol has.
	adapt(op *history.Op, rng *rand.Rand)
	// do carries it out and fills in the answer. A change is durable on return.
	do(ctx context.Context, op *history.Op) error
	sizer
}

// Workload is some clients of one protocol.
type Workload struct {
	Name     string
	Throttle *Throttle
	driver   driver
	log      *history.Log

	clients  int           // the default if zero
	interval time.Duration // see [Custom]

	values, turns, acknowledged atomic.Int64
}

// Acknowledged counts the writes that have taken effect.
func (w *Workload) Acknowledged() int64 { return w.acknowledged.Load() }

// Run works until ctx ends.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	var wg sync.WaitGroup
	for client := range cmp.Or(w.clients, clients) {
		wg.Go(func() { w.work(ctx, client, rand.New(rand.NewPCG(seed, uint64(client)))) })
	}
	wg.Wait()
}

func (w *Workload) work(ctx context.Context, client int, rng *rand.Rand) {
	for seen := history.Absent; ctx.Err() == nil; {
		op := w.record(ctx, w.next(client, seen, rng))
		if op.Acknowledged() {
			w.acknowledged.Add(1)
		}
		if op.Error != "" {
			w.turns.Add(failureWeight)
		} else if op.Key >= 0 && !op.Refused {
			seen = max(op.Value, history.Absent)
		}
		w.Throttle.rest(ctx, w.pause(rng))
	}
}

func (w *Workload) pause(rng *rand.Rand) time.Duration {
	if w.interval > 0 {
		return w.interval - w.log.Now()%w.interval
	}
	return time.Duration(rng.Int64N(int64(2 * pace)))
}

// next chooses an operation. Most meet on one key; keys below 0 are written once, so
// that no later write hides their loss.
func (w *Workload) next(client int, seen history.Value, rng *rand.Rand) history.Op {
	op := history.Op{
		Client: client, Key: int(w.turns.Add(1) / opsPerKey), Kind: history.Write, Value: history.Value(w.values.Add(1)),
	}
	switch p := rng.IntN(100); {
	case p < 40:
		op.Kind, op.Value = history.Read, history.Absent
	case p < 50:
		op.Value = history.Absent
	case p < 70:
		op.Kind, op.Expect = history.Swap, seen
	case p < 85:
		op.Key = -int(op.Value)
	}
	if ops := w.log.Ops(); op.Kind == history.Read && len(ops) > 0 && op.Key%2 == client%2 {
		if old := ops[rand.N(len(ops))]; old.Workload == w.Name {
			op.Key = old.Key // old data is read during faults, too
		}
	}
	w.driver.adapt(&op, rng)
	return op
}

func (w *Workload) record(ctx context.Context, op history.Op) history.Op {
	op.Workload = w.Name
	return w.log.Record(op, func(op *history.Op) error { return w.driver.do(ctx, op) })
}

// ReadBack reads every key that was ever used into the history, after Run has returned,
// and returns how many bytes of acknowledged writes it has found intact.
func (w *Workload) ReadBack(ctx context.Context) (int64, error) {
	keys, acknowledged := map[int]int{}, map[history.Value]bool{}
	for _, op := range w.log.Ops() {
		if op.Workload == w.Name && op.Kind != history.Read {
			keys[op.Key] = (op.Client + 1) % clients // not who may remember it
			acknowledged[op.Value] = op.Acknowledged()
		}
	}
	var total atomic.Int64
	g, ctx := errgroup.WithContext(ctx)
	for client := range clients {
		g.Go(func() error {
			for key, reader := range keys {
				if reader != client {
					continue
				}
				v, err := w.insist(ctx, client, key)
				if err != nil {
					return err
				}
				if acknowledged[v] {
					total.Add(int64(w.driver.size(v)))
				}
			}
			return nil
		})
	}
	err := g.Wait()
	return total.Load(), err
}

// insist reads a key until it gets an answer.
func (w *Workload) insist(ctx context.Context, client, key int) (history.Value, error) {
	for began := time.Now(); ctx.Err() == nil; time.Sleep(pace) {
		op := w.record(ctx, history.Op{Client: client, Key: key, Kind: history.Read})
		if op.Error == "" {
			return op.Value, nil
		}
		if time.Since(began) > readBackTime {
			return 0, fmt.Errorf("%s key %d cannot be read back: %s", w.Name, key, op.Error)
		}
	}
	return 0, ctx.Err()
}
