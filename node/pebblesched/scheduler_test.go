package pebblesched

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fakeDB accepts a grant for each waiting compaction.
type fakeDB struct {
	pebble.DBForCompaction
	allowed, waiting int
	stall            chan struct{} // if not nil, Schedule waits for it
}

func (d *fakeDB) GetAllowedWithoutPermission() int { return d.allowed }

func (d *fakeDB) Schedule(pebble.CompactionGrantHandle) bool {
	if d.stall != nil {
		<-d.stall
	}
	if d.waiting == 0 {
		return false
	}
	d.waiting--
	return true
}

// startOne returns a scheduler of db with one running compaction.
func startOne(t *testing.T, db *fakeDB) (pebble.CompactionScheduler, pebble.CompactionGrantHandle) {
	s := New()
	s.Register(2, db)
	granted, handle := s.TrySchedule()
	require.True(t, granted)
	return s, handle
}

func TestWaitingCompactionsStartUpToTheLimit(t *testing.T) {
	db := &fakeDB{allowed: 1, waiting: 3}
	s, handle := startOne(t, db)
	granted, _ := s.TrySchedule()
	require.False(t, granted)

	db.allowed = 2
	handle.Done()
	require.Equal(t, 1, db.waiting)
	handle.Done()
	require.Zero(t, db.waiting)

	handle.Done()
	granted, _ = s.TrySchedule()
	require.True(t, granted, "a declined grant takes no room")
}

func TestUnregisterWaitsForAGrantAndStopsTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := &fakeDB{allowed: 2, waiting: 2, stall: make(chan struct{})}
		s, handle := startOne(t, db)
		go handle.Done()
		synctest.Wait()
		returned := make(chan struct{}, 1)
		go func() {
			s.Unregister()
			returned <- struct{}{}
		}()
		synctest.Wait()
		require.Empty(t, returned)

		close(db.stall)
		<-returned
		handle.Done()
		require.Equal(t, 1, db.waiting)
	})
}

// A compaction that is never started would stop the writes, and synctest would report a deadlock.
func TestPebbleKeepsCompacting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := &pebble.Options{
			FS:                         vfs.NewMem(),
			L0CompactionThreshold:      1,
			L0StopWritesThreshold:      2,
			CompactionConcurrencyRange: func() (int, int) { return 1, 2 },
		}
		o.Experimental.CompactionScheduler = New()
		db, err := pebble.Open("", o)
		require.NoError(t, err)
		var writers sync.WaitGroup
		for w := range 4 {
			writers.Go(func() {
				for i := range 50 {
					key := fmt.Appendf(nil, "%d/%d", w, i%5)
					assert.NoError(t, db.Set(key, key, pebble.NoSync))
					assert.NoError(t, db.Flush())
					if i%10 == 0 {
						assert.NoError(t, db.Compact(t.Context(), key, append(key, 0), true))
					}
				}
			})
		}
		writers.Wait()
		synctest.Wait()
		require.Zero(t, db.Metrics().Levels[0].TablesCount)
		require.NoError(t, db.Close())
	})
}
