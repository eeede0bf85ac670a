package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// keys returns n of them, which begin with the prefixes in turn and repeat after period.
func keys(n, period int, prefixes ...string) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprint(prefixes[i%len(prefixes)], i%period))
	}
	return all
}

// requireInOrder checks that a receiver got the events of all keys with its prefix, and first got
// those of each key in their order. It returns the number of duplicates.
func requireInOrder(t *testing.T, r *receiver, prefix string, put []string) int {
	t.Helper()
	want, got, n := map[string][]string{}, map[string][]string{}, 0
	for size, key := range put {
		if strings.HasPrefix(key, prefix) {
			want[key] = append(want[key], fmt.Sprint(size))
			n++
		}
	}
	for _, e := range r.events() {
		if key, size, _ := strings.Cut(e, ":"); !slices.Contains(got[key], size) {
			got[key] = append(got[key], size)
		}
	}
	require.Equal(t, want, got)
	return len(r.events()) - n
}

func TestEventsGoAtOnceInBatchesAndInOrder(t *testing.T) {
	inCell(t, func(c *cell) {
		put := keys(2500, 300, "a", "z", "other")
		c.gateway().put(put...)
		require.Zero(c.t, requireInOrder(c.t, c.a, "a", put))
		require.Zero(c.t, requireInOrder(c.t, c.z, "z", put))
		require.Less(c.t, c.a.attempts, len(c.a.got)/2)
		require.Zero(c.t, c.owed())
		require.EqualValues(c.t, len(c.a.got)+len(c.z.got), c.metric("delivered_total"))
	})
}

// Whichever gateway writes, and whether another is delivering, has just stopped, or none does.
func TestEventsOfAnyGatewayGoPromptly(t *testing.T) {
	for gap := time.Second; gap < 2*linger; gap += 950 * time.Millisecond {
		inCell(t, func(c *cell) {
			first, second := c.gateway(), c.gateway()
			first.put("a1")
			for n := 2; n < 5; n++ {
				pass(gap)
				second.put("a2")
				pass(time.Second)
				require.Len(c.t, c.a.events(), n, "after %v", gap)
				first, second = second, first
			}
		})
	}
}

// A gateway dies before each of its steps in turn, from the first after the change on.
func TestAGatewayThatDiesLosesNothing(t *testing.T) {
	put := keys(40, 14, "a", "z")
	for steps, died := int64(0), true; died; steps++ {
		inCell(t, func(c *cell) {
			doomed := c.gateway()
			pass(2 * time.Second) // it has found nothing to do
			doomed.steps.Store(steps)
			doomed.put(put...)
			died = doomed.steps.Swap(-1) < 0
			c.gateway()
			pass(2 * time.Minute)
			requireInOrder(c.t, c.a, "a", put)
			requireInOrder(c.t, c.z, "z", put)
			require.Zero(c.t, c.owed())
			require.True(c.t, died || steps > 8)
		})
	}
}

func TestADeadTargetHoldsUpNobodyAndIsOwedAcrossRestarts(t *testing.T) {
	for _, dead := range []func(context.Context, string) error{down, hung} {
		inCell(t, func(c *cell) {
			c.a.set(dead)
			g, put := c.gateway(), keys(300, 300, "a", "z")
			g.put(put...)
			require.Len(c.t, c.z.events(), 150)
			pass(10 * time.Minute)
			require.Less(c.t, c.a.attempts, 30, "it backs off")
			require.EqualValues(c.t, 150, c.metric("pending", "b", "a"))
			require.EqualValues(c.t, 0, c.metric("pending", "b", "z"))
			require.InDelta(c.t, 600, c.metric("oldest_seconds", "b", "a"), 2)
			require.InDelta(c.t, c.a.attempts, c.metric("failures_total"), 1)

			g.Close()
			c.a.set(nil)
			c.gateway()
			pass(time.Minute)
			require.Zero(c.t, requireInOrder(c.t, c.a, "a", put))
			require.Zero(c.t, requireInOrder(c.t, c.z, "z", put))
			require.EqualValues(c.t, -1, c.metric("pending", "b", "a"))
			require.Contains(c.t, fmt.Sprint(c.log.events()), "cannot deliver events")
			require.NotContains(c.t, fmt.Sprint(c.log.events()), "planted")
		})
	}
}

func TestARefusedEventDoesNotHaveOthersRepeatedForEver(t *testing.T) {
	inCell(t, func(c *cell) {
		c.a.set(func(_ context.Context, event string) error {
			if event == "a5:5" {
				return errors.New("no")
			}
			return nil
		})
		put := keys(50, 50, "a")
		c.gateway().put(put...)
		pass(time.Minute)
		n := len(c.a.events())
		pass(10 * time.Minute)
		require.Len(c.t, c.a.events(), n)
		c.a.set(nil)
		pass(time.Minute)
		requireInOrder(c.t, c.a, "a", put)
	})
}

func TestWhatPilesUpIsBounded(t *testing.T) {
	inCell(t, func(c *cell) {
		c.maxOwed = 2 * 200
		c.a.set(down)
		g := c.gateway()
		g.put(keys(250, 250, "a")...)
		require.Equal(c.t, 200, c.owed())
		require.EqualValues(c.t, 50, c.metric("dropped_total", "full"))

		g.Close()
		pass(Retention - time.Minute)
		c.gateway().put("a-young")
		require.Equal(c.t, 200, c.owed())
		pass(3 * time.Minute)
		require.EqualValues(c.t, 199, c.metric("dropped_total", "expired"))
		c.a.set(nil)
		pass(time.Minute)
		require.Equal(c.t, []string{"a-young:0"}, c.a.events())
	})
}

func TestATargetIsUsedAsItIsNow(t *testing.T) {
	inCell(t, func(c *cell) {
		g := c.gateway()
		g.put("a1")
		c.addTarget("a", "second")
		g.put("a2")
		require.Equal(c.t, "planted-second", c.a.token)

		require.NoError(c.t, c.targets.Remove(c.t.Context(), "alice", "a"))
		g.put("a3")
		c.addTarget("a", "third")
		pass(time.Second)
		require.Equal(c.t, []string{"a1:0", "a2:0", "a3:0"}, c.a.events())
	})
}

func TestAnEventIsNotJudgedByAnOlderConfiguration(t *testing.T) {
	inCell(t, func(c *cell) {
		c.configure(queue("a"))
		g := c.gateway()
		g.put("a1")
		c.configure(queue("a") + queue("z"))
		g.put("z1")
		pass(2 * time.Second)
		require.Equal(c.t, []string{"z1:0"}, c.z.events())
	})
}

func TestNoRowsOutliveTheirConfiguration(t *testing.T) {
	inCell(t, func(c *cell) {
		c.a.set(down)
		c.z.set(down)
		g := c.gateway()
		g.put("a1", "a2", "z1")
		c.configure(queue("z"))
		pass(2 * time.Second)
		require.Equal(c.t, 1, c.owed())
		require.EqualValues(c.t, 2, c.metric("dropped_total", "unconfigured"))

		g.Close()
		c.put("z2")
		behind := c.b
		c.configure("") // by a gateway that dies at once
		c.gateway()
		pass(2 * time.Second)
		c.b = behind
		c.put("z3")
		require.Zero(c.t, c.owed())
		n, err := c.mem.ReadName(c.t.Context(), store.NameBucket, "b")
		require.NoError(c.t, err)
		require.Equal(c.t, new(bucket.Docs).Encode(), n.Attrs)
	})
}

func TestSettleWaitsOnlyForWhatCanBeDelivered(t *testing.T) {
	inCell(t, func(c *cell) {
		c.a.set(func(context.Context, string) error { time.Sleep(time.Second); return nil })
		g := c.gateway()
		g.put("a1")
		g.Settle(c.t.Context(), c.b)
		require.Len(c.t, c.a.events(), 1)

		c.a.set(down)
		g.put("a2")
		for _, want := range []time.Duration{settleTime, 0} {
			began := time.Now()
			g.Settle(c.t.Context(), c.b)
			require.Equal(c.t, want, time.Since(began))
		}
	})
}
