package jobs

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// lease is how long a turn lasts; it is renewed after a third of that.
	lease = 30 * time.Second
	// watchEvery is how often a running job's bucket is looked at.
	watchEvery = time.Second
	// longestPause bounds how long a turn is not looked at, and the pause after errors.
	longestPause = time.Minute
	// releaseTime is what giving up a turn may take; else it runs out.
	releaseTime = 2 * time.Second
	// farOff is later than a job is usually due. Such a date may be from before a rewind of
	// group time, so a task runs its job once to have it chosen anew.
	farOff = store.Time(25 * time.Hour / time.Millisecond)
)

// task is a job of one bucket at one runner.
type task struct {
	r *Runner
	*kind
	key             taskKey
	name            string // of the bucket
	changed, nudged chan struct{}
	gen             uint64 // the bucket's newest that was noticed; r.mu guards it

	backoff retry.Backoff // after failures in a row; tend owns it
	ran     bool          // the job has had a turn here; tend owns it
}

// tend runs the job whenever it is due and nobody else does, until the bucket is gone or does
// not want it any more.
func (t *task) tend() {
	for ctx, force := t.r.life, false; ctx.Err() == nil; {
		var pause time.Duration
		var elsewhere bool
		b, err := t.r.Buckets.Lookup(ctx, t.name)
		switch {
		case store.Is(err, store.KindNotFound), err == nil && b.ID != t.key.bucket:
			t.r.retire(t, math.MaxUint64)
			return
		case err == nil && t.Wants(b):
			pause, elsewhere, err = t.attempt(ctx, b, force)
		case err == nil && t.r.retire(t, b.Gen):
			return
		case err == nil:
			pause = watchEvery
		}
		if err != nil {
			pause = t.failed(err)
		}
		// Who has the turn may give it up without having seen what a nudge was for.
		owed := force && elsewhere
		if owed {
			pause = min(pause, watchEvery)
		}
		force = t.wait(ctx, min(pause, longestPause), err == nil && !owed) || owed
	}
}

func (t *task) failed(err error) (pause time.Duration) {
	if t.r.life.Err() == nil && store.ReasonOf(err) != machine.ReasonBucket {
		t.r.Logger.Warn("a bucket's background job failed and will be retried", "job", t.Name, "bucket", t.name, "cause", err)
	}
	return t.backoff.Next()
}

// wait reports whether it was ended by a nudge. Those are not heard while one waits for the turn,
// or after an error: every write may bring one.
func (t *task) wait(ctx context.Context, d time.Duration, hear bool) (nudged bool) {
	nudges := t.nudged
	if !hear {
		nudges = nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-t.changed:
	case <-nudges:
		return true
	}
	return false
}

// attempt runs the job if it is due or forced, and returns when to look again. elsewhere tells
// that another has the turn.
func (t *task) attempt(ctx context.Context, b *bucket.Bucket, force bool) (pause time.Duration, elsewhere bool, err error) {
	row, err := t.r.Rows.Turn(ctx, b.NS(), t.Name)
	if err != nil {
		return 0, false, err
	}
	now := store.TimeOf(t.r.Now())
	force = force || !t.ran && row.Holder == 0 && row.Due-now > farOff
	switch {
	case row.Holder != 0 && row.Holder != t.r.id && row.HeldAt(now):
		return row.Until.Std().Sub(now.Std()), true, nil
	case row.Holder == 0 && row.Due > now && row.Gen >= b.Gen && !force:
		return row.Due.Std().Sub(now.Std()), false, nil
	}
	if t.places != nil {
		select {
		case t.places <- struct{}{}:
			defer func() { <-t.places }()
		case <-ctx.Done():
			return 0, false, ctx.Err()
		}
	}
	turn := &Turn{t: t, ns: b.NS()}
	step := machine.Take
	if force {
		step = machine.TakeEarly
	}
	if err := turn.move(ctx, &machine.Move{Step: step, Gen: b.Gen, For: lease}); err != nil {
		if store.Is(err, store.KindConflict) { // another was faster, or the clocks differ
			return watchEvery, true, nil
		}
		return 0, false, err
	}
	t.ran = true
	return 0, false, t.run(ctx, b, turn)
}

// run runs the job in its turn, and releases that.
func (t *task) run(life context.Context, b *bucket.Bucket, turn *Turn) error {
	ctx, cancel := context.WithCancel(life)
	var watching sync.WaitGroup
	watching.Go(func() {
		defer cancel()
		t.watch(ctx, b, turn)
	})
	again, err := t.Run(ctx, b, turn)
	if ctx.Err() != nil {
		again, err = 0, nil
	}
	cancel()
	watching.Wait()
	if err != nil {
		again = t.failed(err)
	} else {
		t.backoff.Reset()
	}
	last, done := context.WithTimeout(context.WithoutCancel(life), releaseTime)
	defer done()
	if rerr := turn.move(last, &machine.Move{Step: machine.Release, For: again}); rerr != nil || err == nil {
		return rerr
	}
	retry.SleepOrWake(life, again, t.changed)
	return nil
}

// watch renews the turn, and returns when it is lost or the bucket has changed.
func (t *task) watch(ctx context.Context, b *bucket.Bucket, turn *Turn) {
	for renewed := time.Now(); retry.SleepOrWake(ctx, watchEvery, t.changed) == nil; {
		now, err := t.r.Buckets.Lookup(ctx, t.name)
		if store.Is(err, store.KindNotFound) || err == nil && (now.ID != b.ID || now.Gen > b.Gen) {
			return
		}
		began := time.Now()
		if began.Sub(renewed) < lease/3 {
			continue
		}
		bounded, cancel := context.WithDeadline(ctx, renewed.Add(lease))
		err = turn.Save(bounded, nil)
		cancel()
		if err == nil {
			renewed = began
		} else if store.Is(err, store.KindConflict) || time.Since(renewed) >= lease {
			return
		}
	}
}
