// Package quota holds accounts to the bytes and objects that their buckets may have.
//
// Nothing is counted in the rows, which would cost every write of every account. For an account
// that has a quota and is written to, each gateway measures its buckets from time to time, and
// adds what it has itself let in since. A measurement takes at most a tenth of the time, and is
// repeated every second if that allows.
//
// So the writes of one gateway never pass the quota, and those of several do by what the others
// have let in since the last measurement, or are still receiving. A write is refused only
// by a measurement that began after it arrived, unless measuring takes over a tenth of a second:
// then what was deleted counts for up to ten times as long as it takes. A write counts as a new
// object even if it replaces one.
//
// # Goroutines
//
// One for each measurement that runs. [Keeper.Close] ends them.
package quota

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/store"
)

const (
	period     = time.Second     // of measurements, at least
	restFactor = 10              // of the time that the last one took
	patience   = 5 * time.Second // of a write with a measurement
)

// Reason marks the refusal of a write.
const Reason = "quota"

// Measure returns what the buckets of an account hold.
type Measure func(ctx context.Context, owner string) (usage.Count, error)

// Keeper has the ledgers of one gateway. Its methods may be called concurrently.
type Keeper struct {
	measure Measure
	life    context.Context
	end     context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex // guards the ledgers too
	ledgers map[string]*ledger
}

// ledger is what an account holds, at most: the sum of its counts.
type ledger struct {
	measured usage.Count
	before   usage.Count // written before the measurement that runs began
	since    usage.Count // written since the last one began
	pending  usage.Count // being written

	began time.Time // of the last good measurement; zero: there was none
	ended time.Time // of the last
	took  time.Duration
	err   error
	done  chan struct{} // closed when the one that runs ends; nil: none runs
}

// New returns a keeper. Close it.
func New(measure Measure) *Keeper {
	k := &Keeper{measure: measure, ledgers: map[string]*ledger{}}
	k.life, k.end = context.WithCancel(context.Background())
	return k
}

// Close returns when no measurement runs. No write may come any more.
func (k *Keeper) Close() {
	k.end()
	k.running.Wait()
}

// Reserve lets a write in if it stays within limit, of which a zero is none. Call release when
// it has ended, however. Errors: [store.KindNoSpace] with [Reason]; [store.KindUnavailable] while
// it is not known what the account holds.
func (k *Keeper) Reserve(ctx context.Context, owner string, limit, write usage.Count) (release func(), err error) {
	arrived := time.Now()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		l, wait, err := k.try(owner, limit, write, arrived)
		if err != nil {
			return nil, err
		}
		if wait == nil {
			return func() { k.settle(l, write) }, nil
		}
		select {
		case <-wait:
		case <-ctx.Done():
			return nil, &store.Error{Op: "check quota", Kind: store.KindUnavailable, Hint: "the account's buckets are being measured; try again"}
		}
	}
}

// try reserves, refuses, or tells of a measurement to wait for.
func (k *Keeper) try(owner string, limit, write usage.Count, arrived time.Time) (l *ledger, wait <-chan struct{}, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if l = k.ledgers[owner]; l == nil {
		l = &ledger{}
		k.ledgers[owner] = l
	}
	rest := restFactor * l.took
	if l.err != nil && l.ended.After(arrived) {
		return nil, nil, l.err
	}
	// What is long past says nothing: other gateways may have let in any amount since.
	if l.began.IsZero() || time.Since(l.began) > 2*max(period, rest) {
		return nil, k.startLocked(owner, l, 0), nil
	}
	if err := refusal(limit, sum(l.measured, l.before, l.since, l.pending), write); err != nil {
		if l.began.Before(arrived) && rest <= period {
			return nil, k.startLocked(owner, l, rest-time.Since(l.ended)), nil
		}
		k.refreshLocked(owner, l)
		return nil, nil, err
	}
	k.refreshLocked(owner, l)
	l.pending = sum(l.pending, write)
	return l, nil, nil
}

func (k *Keeper) refreshLocked(owner string, l *ledger) {
	if time.Since(l.ended) > max(period, restFactor*l.took) {
		k.startLocked(owner, l, 0)
	}
}

// startLocked has the account measured after a pause, unless that is under way.
func (k *Keeper) startLocked(owner string, l *ledger, pause time.Duration) <-chan struct{} {
	if l.done == nil {
		l.done = make(chan struct{})
		k.running.Go(func() {
			time.Sleep(pause) // at most a period
			k.run(owner, l)
		})
	}
	return l.done
}

func (k *Keeper) run(owner string, l *ledger) {
	k.mu.Lock()
	began := time.Now()
	l.before, l.since = sum(l.before, l.since), usage.Count{}
	k.mu.Unlock()

	found, err := k.measure(k.life, owner)

	k.mu.Lock()
	defer k.mu.Unlock()
	if l.ended, l.err = time.Now(), err; err == nil {
		l.measured, l.before, l.began, l.took = found, usage.Count{}, began, l.ended.Sub(began)
	}
	close(l.done)
	l.done = nil
}

// settle takes a write for done even if it failed: that may not be known.
func (k *Keeper) settle(l *ledger, write usage.Count) {
	k.mu.Lock()
	defer k.mu.Unlock()
	l.pending = sum(l.pending, usage.Count{Objects: -write.Objects, Bytes: -write.Bytes})
	l.since = sum(l.since, write)
}

func sum(counts ...usage.Count) (all usage.Count) {
	for _, c := range counts {
		all.Objects, all.Bytes = all.Objects+c.Objects, all.Bytes+c.Bytes
	}
	return all
}

func refusal(limit, held, write usage.Count) error {
	var what string
	switch {
	case limit.Bytes > 0 && write.Bytes > max(limit.Bytes-held.Bytes, 0):
		what = fmt.Sprint(limit.Bytes, " bytes")
	case limit.Objects > 0 && write.Objects > max(limit.Objects-held.Objects, 0):
		what = fmt.Sprint(limit.Objects, " objects")
	default:
		return nil
	}
	return &store.Error{
		Op: "check quota", Kind: store.KindNoSpace, Reason: Reason,
		Hint: "The bucket's account would exceed its quota of " + what + ". Delete objects, old versions or unfinished uploads, or have the quota raised.",
	}
}
