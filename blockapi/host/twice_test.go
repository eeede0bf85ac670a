package host

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// TestNoReadIsOfThePast cuts an owner off from the other processes and the rows, but not
// from the journals and the blobs. Another one takes the volume over and writes; the old
// owner reads all the while, and nobody tells it. How much of its last proof is left then
// is chance, so it happens several times.
func TestNoReadIsOfThePast(t *testing.T) {
	for range 5 {
		testNoReadIsOfThePast(t)
	}
}

func testNoReadIsOfThePast(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		var alone atomic.Bool
		alone.Store(true)
		w.net.BeforeCall = func(_ context.Context, from, to string) error {
			if alone.Load() && from != to && (from == p[0].Self() || to == p[0].Self()) {
				return store.Errorf(store.KindUnavailable, "call", "cut off")
			}
			return nil
		}
		p[0].rowless.Store(true)
		var written atomic.Uint64
		written.Store(1)
		d := open(t, p[0], id)
		done := make(chan struct{})
		go func() {
			defer close(done)
			defer d.Close()
			for range 1000 {
				least := written.Load()
				n, err := number(context.Background(), d, 0)
				if err != nil || n < least {
					t.Errorf("%d was written, and then %d is read (%v)", least, n, err)
					return
				}
				time.Sleep(10 * time.Millisecond)
			}
		}()
		other := open(t, p[1], id)
		defer other.Close()
		for n := uint64(2); n < 20; n++ {
			require.NoError(t, stamp(t.Context(), other, 0, n))
			written.Store(n)
			time.Sleep(5 * time.Millisecond)
		}
		p[0].rowless.Store(false)
		alone.Store(false)
		<-done
	})
}

// TestLateRequestsAreRefused sends requests as they would arrive late: of an epoch that
// is over, and of a session that was replaced.
func TestLateRequestsAreRefused(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		d := open(t, p[1], id)
		defer d.Close()
		requireNumber(t, d, 0, 1)
		now := p[1].known(id).site.Load().remote.address
		late := func(epoch, session uint64) error {
			q := request{op: opZero, n: block}
			_, err := p[1].Process.Call(t.Context(), p[0].Self(), store.KindBlock, q.head(&address{id: id, epoch: epoch, session: session}))
			return err
		}
		require.Equal(t, reasonElsewhere, store.ReasonOf(late(now.epoch-1, now.session)))
		require.Equal(t, reasonSession, store.ReasonOf(late(now.epoch, now.session-1)))
		requireNumber(t, d, 0, 1)
		require.NoError(t, late(now.epoch, now.session))
		requireNumber(t, d, 0, 0)
	})
}

// TestSessionsDoNotOverlap has a request of a new session wait for those of older ones,
// though they begin to wait themselves.
func TestSessionsDoNotOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := callers{last: map[string]*caller{}}
		ctx := t.Context()
		require.NoError(t, c.enter(ctx, "a", 1))
		require.NoError(t, c.enter(ctx, "a", 1))
		second, third := make(chan error, 1), make(chan error, 1)
		go func() { second <- c.enter(ctx, "a", 2) }()
		synctest.Wait()
		go func() { third <- c.enter(ctx, "a", 3) }()
		synctest.Wait()
		require.NoError(t, c.enter(ctx, "b", 1), "another process has sessions of its own")
		require.Equal(t, reasonSession, store.ReasonOf(c.enter(ctx, "a", 1)))
		c.leave("a", 1)
		synctest.Wait()
		require.Empty(t, second)
		require.Empty(t, third)
		c.leave("a", 1)
		synctest.Wait()
		require.Equal(t, reasonSession, store.ReasonOf(<-second))
		require.NoError(t, <-third)
	})
}
