package machine

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func (e *env) enqueue(feed string, from, to, limit int) (dropped int) {
	var notices []Notice
	for i := from; i < to; i++ {
		notices = append(notices, Notice{Change{Key: "k", Seq: uint64(i), At: store.Time(i)}, "rule"})
	}
	dropped, err := e.c.Under(Rules{Gen: 1, Events: true}, Cause{}).Enqueue(ctx, e.ns, feed, notices, limit)
	require.NoError(e.t, err)
	return dropped
}

func (e *env) dequeue(feed string, before uint64) int {
	n, err := e.c.Dequeue(ctx, e.ns, feed, before)
	require.NoError(e.t, err)
	return n
}

func (e *env) feeds() []*Feed {
	feeds, err := e.c.Feeds(ctx, e.ns)
	require.NoError(e.t, err)
	return feeds
}

func TestAFeedIsABoundedQueue(t *testing.T) {
	e := newEnv(t, MinPart)
	e.enqueue("other", 0, 1, 1)
	rows, dropped := e.s.Stats().Rows, 0
	for i := 0; i < 1500; i += MaxNotices {
		dropped += e.enqueue("a", i, i+MaxNotices, 1450)
	}
	require.Equal(t, 50, dropped)
	f := e.feeds()[0]
	require.Equal(t, []any{"a", 1450, store.Time(50)}, []any{f.Name, f.Len(), f.Oldest})

	require.Equal(t, 7, e.dequeue("a", f.First+7))
	require.Zero(t, e.dequeue("a", f.First+7), "it may be repeated")
	page, first, err := e.c.Notices(ctx, e.ns, "a")
	require.NoError(t, err)
	require.Equal(t, f.First+7, first)
	require.Len(t, page, MaxNotices)
	for i, n := range page {
		require.EqualValues(t, 57+i, n.Seq)
	}
	require.Equal(t, 1443, e.dequeue("a", f.Next+5))
	require.Equal(t, rows, e.s.Stats().Rows)
}

// The clock stands still, and still a late Dequeue finds nothing of the feed's next life.
func TestPositionsOfAFeedAreNotUsedAgain(t *testing.T) {
	e := newEnv(t, MinPart)
	e.enqueue("a", 0, 10, 100)
	end := e.feeds()[0].Next
	require.Equal(t, 10, e.dequeue("a", end))
	e.enqueue("a", 10, 20, 100)
	require.Zero(t, e.dequeue("a", end))
}

func TestNothingIsEnqueuedUnderOldRules(t *testing.T) {
	e := newEnv(t, MinPart)
	require.NoError(t, e.c.SetRules(ctx, e.ns, Rules{Gen: 2}))
	e.enqueue("a", 0, 10, 100)
	require.Empty(t, e.feeds())
}

func TestNoWorkOutlivesItsBucket(t *testing.T) {
	e := newEnv(t, MinPart)
	e.s.Split(e.ns, []byte("m"))
	watched := e.c.Under(Rules{Gen: 1, Events: true, Replicates: true}, Cause{})
	for i := range MaxPage {
		key := fmt.Sprint("az"[i%2:], i)
		_, err := watched.Put(ctx, e.ns, key, e.object(key, ""))
		require.NoError(t, err)
		_, err = watched.Delete(ctx, e.ns, key, Removal{})
		require.NoError(t, err)
	}
	for range 12 {
		e.enqueue("a", 0, MaxNotices, 5000)
	}
	_, err := e.c.Move(ctx, e.ns, &Move{Job: "job", Step: Wake})
	require.NoError(t, err)
	rows := e.s.Stats().Rows
	require.NoError(t, e.c.clear(ctx, e.ns))
	require.Equal(t, rows, e.s.Stats().Rows, "an open bucket keeps all")
	require.NoError(t, e.c.Seal(ctx, e.ns))
	require.Equal(t, 4, e.s.Stats().Rows, "only the seal and the rules of each range are left")
}
