package remote

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// stepwise is a store whose commands take steps of these lengths.
type stepwise struct {
	store.Relay
	steps []time.Duration
}

func (s *stepwise) DoNamed(ctx context.Context, name store.CommandName, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	for _, step := range s.steps {
		if err := retry.Sleep(ctx, step); err != nil {
			return nil, err
		}
		store.ReportProgress(ctx)
	}
	return s.Relay.DoNamed(ctx, name, ns, key, cmd, placed...)
}

func TestClientStaysWhileItsCommandProgresses(t *testing.T) {
	const step = 6 * time.Second
	slow := []time.Duration{step, step, step, step}
	for name, x := range map[string]struct {
		first, second []time.Duration
		seconds       float64
	}{
		"all nodes are slow":   {slow, slow, 24},
		"the first gets stuck": {[]time.Duration{step, time.Hour}, nil, 16},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, st := inMemory(t)
				c.filesystem("fs", "somebody")
				cl := c.openPipes(map[string]*pipes{
					"first:1":  servePipes(t, c.config(&stepwise{st, x.first}), func() {}),
					"second:1": servePipes(t, c.config(&stepwise{st, x.second}), func() {}),
				}, "first:1", "second:1")
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				began := time.Now()
				_, err := cl.Do(ctx, cl.NS(), []byte("k"), add("k"))
				require.NoError(t, err)
				require.InDelta(t, x.seconds, time.Since(began).Seconds(), 1)
			})
		})
	}
}
