package notify

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

const (
	// linger is how long a run and its connections stay after the last event.
	linger = 10 * time.Second
	// idlePoll is how often it updates the metrics of its feeds meanwhile, and while a target is behind.
	idlePoll = time.Second
)

// run is one run of the job. The goroutine of [Notifier.run] owns it; couriers only read the
// fields above the blank line.
type run struct {
	*Notifier
	bucket  *bucket.Bucket
	config  *Config // empty if it was removed
	turn    *jobs.Turn
	rules   machine.Rules
	running sync.WaitGroup

	after    *machine.Change // where the pass over the outbox goes on; nil: at its start
	couriers map[string]*courier
}

func (n *Notifier) run(ctx context.Context, b *bucket.Bucket, turn *jobs.Turn) (time.Duration, error) {
	c, err := Setting.Of(b)
	if err != nil {
		return 0, err
	}
	r := &run{Notifier: n, bucket: b, config: cmp.Or(c, &Config{}), turn: turn, couriers: map[string]*courier{}}
	if r.rules, err = b.Rules(); err != nil {
		return 0, err
	}
	if c == nil {
		err = r.clear(ctx)
	} else {
		err = r.deliver(ctx)
	}
	if errors.Is(err, bucket.ErrChanged) {
		return 0, nil
	}
	return jobs.Idle, err
}

// deliver works until nothing is owed and nothing new has come for a while.
func (r *run) deliver(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer r.Metrics.forget(r.bucket.Name)
	defer r.running.Wait()
	defer cancel()
	var last time.Time // of an event
	for {
		sorted, err := r.sortPage(ctx)
		if err != nil {
			return err
		}
		owed, err := r.tendFeeds(ctx)
		if err != nil {
			return err
		}
		if sorted {
			last = time.Now()
			continue
		}
		if !owed && time.Since(last) >= linger {
			return nil
		}
		if retry.SleepOrWake(ctx, idlePoll, r.turn.Nudged()) != nil {
			return ctx.Err()
		}
	}
}

// clear removes the rows of a bucket whose configuration is gone, and then its mark.
func (r *run) clear(ctx context.Context) (err error) {
	if err := r.Rows.SetRules(ctx, r.bucket.NS(), r.rules); err != nil { // from here on no row is added
		return err
	}
	for more := true; more; {
		if more, err = r.sortPage(ctx); err != nil {
			return err
		}
	}
	if _, err := r.tendFeeds(ctx); err != nil {
		return err
	}
	_, err = r.Buckets.Update(ctx, r.bucket, func(now *bucket.Bucket, docs *bucket.Docs) error {
		if now.Gen != r.bucket.Gen {
			return bucket.ErrChanged
		}
		docs[bucket.FieldNotified] = nil
		return nil
	})
	return err
}

// sortPage moves a page of the outbox into the feeds, and reports whether there was one.
func (r *run) sortPage(ctx context.Context) (sorted bool, err error) {
	ns, resumed := r.bucket.NS(), r.after != nil
	page, more, err := r.Rows.Outbox(ctx, ns, machine.Events, r.after, machine.MaxPage)
	if r.after = nil; err != nil || len(page) == 0 {
		return resumed, err
	}
	if err := r.Buckets.CheckCurrent(ctx, r.bucket); err != nil {
		return false, err
	}
	rows, feeds := r.Rows.Under(r.rules, machine.Cause{}), r.config.sort(page)
	for _, name := range slices.Sorted(maps.Keys(feeds)) {
		for some := range slices.Chunk(feeds[name], machine.MaxNotices) {
			dropped, err := rows.Enqueue(ctx, ns, name, some, r.MaxOwed/len(r.config.targets))
			if err != nil {
				return false, err
			}
			r.dropped(r.bucket, name, "full", dropped)
		}
	}
	if more { // so that the first keys cannot starve the last
		r.after = &page[len(page)-1]
	}
	return true, r.Rows.Done(ctx, ns, machine.Events, page)
}

// sort returns the notices of changes by their targets, the oldest first.
func (c *Config) sort(changes []machine.Change) map[string][]machine.Notice {
	feeds := map[string][]machine.Notice{}
	bySeq := func(a, b machine.Change) int { return cmp.Compare(a.Seq, b.Seq) }
	for _, change := range slices.SortedFunc(slices.Values(changes), bySeq) {
		name := nameOf(&change)
		if r := c.match(name, change.Key); r != nil {
			feeds[r.to.Target] = append(feeds[r.to.Target], machine.Notice{Change: change, Rule: r.ID})
		}
		if c.EventBridge != nil && kinds[name].detailType != "" {
			feeds[Bridge] = append(feeds[Bridge], machine.Notice{Change: change})
		}
	}
	return feeds
}

// tendFeeds gives every feed a courier, drops those that the configuration has no target for,
// and reports whether anything is owed.
func (r *run) tendFeeds(ctx context.Context) (owed bool, err error) {
	feeds, err := r.Rows.Feeds(ctx, r.bucket.NS())
	if err != nil {
		return false, err
	}
	idle := maps.Clone(r.couriers)
	for _, f := range feeds {
		if !r.config.targets[f.Name] {
			if err := r.dropFeed(ctx, f); err != nil {
				return false, err
			}
			continue
		}
		owed = true
		delete(idle, f.Name)
		r.Metrics.waiting(r.bucket.Name, f.Name, f.Len(), r.turn.Now().Sub(f.Oldest.Std()))
		r.courier(ctx, f.Name).wake()
	}
	for name := range idle {
		r.Metrics.waiting(r.bucket.Name, name, 0, 0)
	}
	return owed, nil
}

func (r *run) dropFeed(ctx context.Context, f *machine.Feed) error {
	if err := r.Buckets.CheckCurrent(ctx, r.bucket); err != nil {
		return err
	}
	n, err := r.Rows.Dequeue(ctx, r.bucket.NS(), f.Name, f.Next)
	r.dropped(r.bucket, f.Name, "unconfigured", n)
	return err
}

// courier returns that of a feed, which it starts if need be.
func (r *run) courier(ctx context.Context, name string) *courier {
	c := r.couriers[name]
	if c == nil {
		c = &courier{run: r, name: name, woken: make(chan struct{}, 1), size: firstBatch, backoff: newBackoff()}
		r.couriers[name] = c
		r.running.Go(func() { c.work(ctx) })
	}
	return c
}
