// Package quota holds accounts to the bytes and objects that their buckets may have.
//
// For an account that has a quota and is written to, each gateway measures its buckets from time to
// time, and adds what it has itself let in since. A measurement takes at most a tenth of the time, and is
// repeated every second if that allows. It reads the tally that each bucket keeps, not the objects.
//
// A gateway lets in at most a sixteenth of the free quota by one measurement. Beyond that, and before
// it rejects a write, it waits for a measurement that began after the write arrived. So one gateway
// never passes the quota, and up to sixteen do only by the writes that they receive at the same time.
//
// That does not hold while measuring takes over a tenth of a second: then what others have let in or
// deleted is seen up to ten times as long afterwards. While a bucket's objects are first being counted,
// only those counted so far hold writes back. A write counts as a new object even if it replaces one.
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

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/store"
)

const (
	period     = time.Second     // of measurements, at least
	restFactor = 10              // of the time that the last one took
	patience   = 5 * time.Second // of a write with a measurement
	gateways   = 16              // that share the free quota without measuring
)

// Reason marks the refusal of a write.
const Reason = "quota"

// Measure returns what the buckets of an account hold. If that is partial, the next call has more.
type Measure func(ctx context.Context, owner string) (held usage.Count, partial bool, err error)

// Keeper has the ledgers of one gateway. Its methods may be called concurrently.
type Keeper struct {
	measure Measure
	life    context.Context
	end     context.CancelFunc
	running parallel.Group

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
	held := usage.Sum(l.measured, l.before, l.since, l.pending)
	if refusal(l.share(limit), held, write) != nil && l.began.Before(arrived) && rest <= period {
		return nil, k.startLocked(owner, l, rest-time.Since(l.ended)), nil
	}
	k.refreshLocked(owner, l)
	if err := refusal(limit, held, write); err != nil {
		return nil, nil, err
	}
	l.pending = usage.Sum(l.pending, write)
	return l, nil, nil
}

// share returns the limit up to which this gateway may go by its last measurement.
func (l *ledger) share(limit usage.Count) usage.Count {
	part := func(limit, measured int64) int64 { return min(limit, max(measured+(limit-measured)/gateways, 1)) }
	return usage.Count{Objects: part(limit.Objects, l.measured.Objects), Bytes: part(limit.Bytes, l.measured.Bytes)}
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
	l.before, l.since = usage.Sum(l.before, l.since), usage.Count{}
	k.mu.Unlock()

	found, partial, err := k.measure(k.life, owner)

	k.mu.Lock()
	defer k.mu.Unlock()
	if l.ended, l.err = time.Now(), err; err == nil {
		l.measured, l.before, l.began, l.took = found, usage.Count{}, began, l.ended.Sub(began)
	}
	close(l.done)
	if l.done = nil; err == nil && partial && k.life.Err() == nil {
		k.startLocked(owner, l, min(l.took, period)) // counting takes half of the time
	}
}

// settle takes a write for done even if it failed: that may not be known.
func (k *Keeper) settle(l *ledger, write usage.Count) {
	k.mu.Lock()
	defer k.mu.Unlock()
	l.pending = usage.Sum(l.pending, usage.Count{Objects: -write.Objects, Bytes: -write.Bytes})
	l.since = usage.Sum(l.since, write)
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
