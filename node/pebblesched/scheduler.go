// Package pebblesched schedules the compactions of a Pebble database without a timer.
//
// Pebble's default scheduler wakes ten times a second to see whether the limit on concurrent
// compactions has grown. In an idle node with many databases, that is most of the work. This one
// starts a compaction only when Pebble asks for one or when one ends, so a higher limit takes effect
// when the running compaction ends.
package pebblesched

import (
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// New returns a scheduler for one call of [pebble.Open].
func New() pebble.CompactionScheduler {
	return &scheduler{granting: make(chan struct{}, 1)}
}

// scheduler is also the [pebble.CompactionGrantHandle] of all its compactions.
type scheduler struct {
	db      pebble.DBForCompaction
	running atomic.Int64
	closed  atomic.Bool

	// granting is a lock that is held around calls of db.Schedule, and so comes before the database's
	// mutex. It is a channel because time in a synctest bubble stands still during a wait for a mutex.
	granting chan struct{}
}

func (s *scheduler) Register(_ int, db pebble.DBForCompaction) { s.db = db }

// Unregister returns when the scheduler has made its last call to the database.
func (s *scheduler) Unregister() {
	s.closed.Store(true)
	s.granting <- struct{}{}
	<-s.granting
}

func (s *scheduler) hasRoom() bool {
	return !s.closed.Load() && s.running.Load() < int64(s.db.GetAllowedWithoutPermission())
}

// TrySchedule is called with the database's mutex held. After a rejection Pebble does not ask
// again: it waits for [scheduler.Done].
func (s *scheduler) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	if !s.hasRoom() {
		return false, nil
	}
	s.running.Add(1)
	return true, s
}

// Done ends a compaction, and starts those that were waiting for it.
func (s *scheduler) Done() {
	s.granting <- struct{}{}
	defer func() { <-s.granting }()
	s.running.Add(-1)

	// A grant counts only once it is accepted. If one that Pebble declines made TrySchedule reject a
	// compaction, no Done would follow to start it.
	for s.hasRoom() && s.db.Schedule(s) {
		s.running.Add(1)
	}
}

func (*scheduler) UpdateGetAllowedWithoutPermission()                {}
func (*scheduler) Started()                                          {}
func (*scheduler) MeasureCPU(pebble.CompactionGoroutineKind)         {}
func (*scheduler) CumulativeStats(pebble.CompactionGrantHandleStats) {}
