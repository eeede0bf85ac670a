package retry

import (
	"cmp"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// StuckAfter is how long work may go without progress before it is reported.
const StuckAfter = time.Minute

// Tracker is the [store.Retries] of a node. It holds only work whose last attempt failed.
type Tracker struct {
	log *slog.Logger

	mu      sync.Mutex
	failing map[store.Work]*failure
}

type failure struct {
	since    time.Time
	err      error
	repeated bool // one failure of a loop that runs hourly says nothing about the present
	logged   bool
}

func (f *failure) stuck() bool { return f.repeated && time.Since(f.since) >= StuckAfter }

// Stuck is work that has failed repeatedly, and has made no progress for [StuckAfter].
type Stuck struct {
	store.Work
	Since time.Time
	Err   error // of the last attempt
}

// NewTracker returns a tracker that logs when work gets stuck, and when that ends.
func NewTracker(log *slog.Logger) *Tracker {
	return &Tracker{log: log, failing: map[store.Work]*failure{}}
}

// Failed implements [store.Retries].
func (t *Tracker) Failed(w store.Work, since time.Time, err error) {
	if t.record(w, since, err) {
		t.log.Warn("work makes no progress, and is retried; see `cairn status`", "work", w.Kind, "resource", w.Resource, "err", err)
	}
}

// record reports whether the work has just become stuck.
func (t *Tracker) record(w store.Work, since time.Time, err error) (news bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f, known := t.failing[w]
	if !known {
		f = &failure{since: cmp.Or(since, time.Now())}
		t.failing[w] = f
	}
	f.err = err
	f.repeated = known || !since.IsZero()
	news = f.stuck() && !f.logged
	f.logged = f.logged || news
	return news
}

// Clear implements [store.Retries].
func (t *Tracker) Clear(w store.Work) {
	t.mu.Lock()
	f := t.failing[w]
	delete(t.failing, w)
	t.mu.Unlock()
	if f != nil && f.logged {
		t.log.Info("work is no longer stuck", "work", w.Kind, "resource", w.Resource)
	}
}

// Stuck returns the stuck work, the oldest first.
func (t *Tracker) Stuck() (all []Stuck) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for w, f := range t.failing {
		if f.stuck() {
			all = append(all, Stuck{Work: w, Since: f.since, Err: f.err})
		}
	}
	slices.SortFunc(all, func(a, b Stuck) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Resource, b.Resource))
	})
	return all
}
