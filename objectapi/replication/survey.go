package replication

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// threshold is that of Replication Time Control.
	threshold = thresholdMinutes * time.Minute
	// A survey reads every shipment, so the pause before the next grows with their number: a
	// destination that is down for long costs a fixed share of the time.
	surveyPause = 100 * time.Millisecond
	rowPause    = 20 * time.Microsecond
	// troubleLasts is after how long without another failure a lane is well again.
	troubleLasts = 4 * time.Minute
)

// survey counts what waits, if that is due; tells of what is late; and begins the sweeps that
// are called for.
func (r *run) survey(ctx context.Context) (worked bool, err error) {
	if r.drained = false; time.Now().Before(r.nextSurvey) {
		return false, nil
	}
	var sum machine.Backlog
	var pause time.Duration
	due := store.TimeOf(r.Now().Add(-threshold))
	for from := (&machine.Position{}); from != nil; {
		b, err := r.Objects.Backlog(ctx, r.bucket.NS(), machine.BacklogQuery{From: *from, Due: due})
		if err != nil {
			return false, err
		}
		for _, l := range b.Lags {
			sum.Add(l)
			pause += time.Duration(l.Operations) * rowPause
		}
		if err := r.markOverdue(ctx, b.Shipments); err != nil {
			return false, err
		}
		from = b.Next
	}
	lags := map[machine.Destination]machine.Lag{}
	for _, l := range sum.Lags {
		lags[r.lane(l.To).id] = l
	}
	for id, l := range r.lanes {
		l.surveyed(lags[id])
	}
	r.drained, r.nextSurvey = len(lags) == 0, time.Now().Add(surveyPause+pause)
	return false, nil
}

func (r *run) markOverdue(ctx context.Context, late []machine.Shipment) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(dispatching)
	for _, s := range late {
		g.Go(func() error { return r.overdue(ctx, s) })
	}
	return g.Wait()
}

func (r *run) overdue(ctx context.Context, s machine.Shipment) error {
	v, err := r.version(ctx, s.Key, s.Version)
	if err != nil {
		return err
	}
	var rule *Rule
	if v != nil {
		rule = r.ruleFor(&s, v)
	}
	return r.commands.Settle(ctx, r.bucket.NS(), &machine.Settlement{Shipment: s, Outcome: machine.Overdue, Details: details(rule, &s, v, nil)})
}

// surveyed notes what waits, and begins a sweep if the lane has not all of it in hand.
func (l *lane) surveyed(lag machine.Lag) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.Now()
	if l.Lag = lag; lag.Operations == 0 || now.Sub(l.retry) > troubleLasts {
		l.Trouble, l.down, l.retry = "", false, time.Time{}
		l.backoff.Reset()
		l.task.Done()
	}
	if lag.Operations > 0 && l.sweep == nil && !now.Before(l.retry) && (l.workers == 0 || now.Sub(l.swept) >= time.Second) {
		l.sweep, l.swept, l.Resume, l.failures = &machine.Position{Key: l.Resume}, now, nil, 0
	}
}

// feed goes on with the sweeps, and reports whether any did.
func (r *run) feed(ctx context.Context) (worked bool, err error) {
	for _, l := range r.lanes {
		fed, err := l.feed(ctx)
		if err != nil {
			return false, err
		}
		worked = worked || fed
	}
	return worked, nil
}

// feed takes one step of the sweep if the lane is running out of keys.
func (l *lane) feed(ctx context.Context) (worked bool, err error) {
	l.mu.Lock()
	down, hungry := l.down && l.Now().Before(l.retry), len(l.queue) < machine.MaxShipments
	l.mu.Unlock()
	if down {
		l.sweep = nil
	}
	if l.sweep == nil || !hungry {
		return false, nil
	}
	b, err := l.Objects.Backlog(ctx, l.bucket.NS(), machine.BacklogQuery{From: *l.sweep, To: l.id})
	if err != nil {
		return false, err
	}
	for _, s := range b.Shipments {
		l.addFound(s.Key)
	}
	l.sweep = b.Next
	return true, nil
}

func (l *lane) snapshot() laneState {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.laneState
}
