package bells

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// TestEnds has a query wait, and looks what ends that, and when.
func TestEnds(t *testing.T) {
	at, other := Bell{NS: 1, Number: 2}, Bell{NS: 2, Number: 2}
	gone := errors.New("it does not lead any more")
	for name, c := range map[string]struct {
		first string         // what there is to tell at once
		do    func(b *Bells) // after a moment
		then  string         // what there is to tell from then on
		fails error          // of the second read
		took  time.Duration  // until the answer
		reads int
	}{
		"something is there":   {first: "a", reads: 1},
		"the bell rings":       {do: func(b *Bells) { b.Ring([]Bell{other, at}) }, then: "b", took: time.Millisecond, reads: 2},
		"it rings for nothing": {do: func(b *Bells) { b.Ring([]Bell{at}) }, took: time.Millisecond, reads: 2},
		"another one rings":    {do: func(b *Bells) { b.Ring([]Bell{other}) }, then: "b", took: store.Patience, reads: 1},
		"nothing happens":      {do: func(*Bells) {}, took: store.Patience, reads: 1},
		"the leader is gone":   {do: (*Bells).RingAll, fails: gone, took: time.Millisecond, reads: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var b Bells
				var now atomic.Value
				now.Store(c.first)
				began, reads := time.Now(), 0
				if c.do != nil {
					time.AfterFunc(time.Millisecond, func() { now.Store(c.then); c.do(&b) })
				}
				reply, err := b.Answer(t.Context(), at, store.Patience, func() ([]byte, error) {
					if reads++; reads == 2 && c.fails != nil {
						return nil, c.fails
					}
					return []byte(now.Load().(string)), nil
				})
				require.ErrorIs(t, err, c.fails)
				if c.reads == 2 || c.first != "" {
					require.Equal(t, c.first+c.then, string(reply))
				} else {
					require.Empty(t, reply, "it was read before")
				}
				require.Equal(t, c.reads, reads)
				require.Equal(t, c.took, time.Since(began))
				require.Empty(t, b.heard)
			})
		})
	}
}

func TestWhoAsksGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Bells
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		_, err := b.Answer(ctx, Bell{}, store.Patience, func() ([]byte, error) { return nil, nil })
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Empty(t, b.heard)
	})
}

// A command that is applied while a query reads is not in what it has read.
func TestRungWhileReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Bells
		began, reads := time.Now(), 0
		reply, err := b.Answer(t.Context(), Bell{}, store.Patience, func() ([]byte, error) {
			if reads++; reads == 1 {
				b.Ring([]Bell{{}})
				return nil, nil
			}
			return []byte("news"), nil
		})
		require.NoError(t, err)
		require.Equal(t, "news", string(reply))
		require.Zero(t, time.Since(began))
	})
}
