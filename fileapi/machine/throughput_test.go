package machine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

const mib = 1 << 20

func (e *env) spend(x Spend) *Allowance {
	a, err := e.c.Spend(ctx, &x)
	require.NoError(e.t, err)
	return a
}

// drain spends credits until about so many are left, as slowly as it must.
func (e *env) drain(left int64) {
	for e.load().Credits > left+leastBase {
		a := e.spend(Spend{Large: min(uint64(e.load().Credits-left), MaxThroughput)})
		e.now = e.now.Add(time.Duration(a.Large) * time.Millisecond)
	}
}

func (e *env) load() *Load {
	l, err := e.c.Load(ctx)
	require.NoError(e.t, err)
	return l
}

// mover is a node whose mounts always want more. It waits for as long as it is told.
type mover struct {
	small bool
	until time.Time
	ahead uint64
	moved uint64
}

const oneCall = 64 << 10

// saturate has movers move what they may for a while, and returns how much that was.
func (e *env) saturate(d time.Duration, provisioned uint64, movers ...*mover) (moved uint64) {
	for end := e.now.Add(d); e.now.Before(end); e.now = e.now.Add(10 * time.Millisecond) {
		for _, m := range movers {
			if e.now.Before(m.until) {
				continue
			}
			n := max(m.ahead, oneCall)
			x := Spend{Large: n, Provisioned: provisioned}
			if m.small {
				n = oneCall
				x.Large, x.Small = 0, n
			}
			a := e.spend(x)
			wait := a.Large
			if m.small {
				wait = a.Small
			}
			m.until, m.ahead = e.now.Add(time.Duration(wait)*time.Millisecond), a.Ahead
			m.moved += n
			moved += n
		}
	}
	return moved
}

func TestNodesHaveOneRate(t *testing.T) {
	e := newEnv(t)
	nodes := []*mover{{}, {}, {}}
	require.InEpsilon(t, 60*8*mib, e.saturate(time.Minute, 8*mib, nodes...), 0.04)
	for _, m := range nodes {
		require.InEpsilon(t, 20*8*mib, m.moved, 0.1, "and none has more than its share")
	}
	e.now = e.now.Add(time.Hour)
	require.InEpsilon(t, 60*8*mib, e.saturate(time.Minute, 8*mib, nodes...), 0.04, "a rest is not made up for")
	e.audit()
}

// Small calls have half of the rate for themselves, and no more.
func TestSmallCallsHaveTheirShare(t *testing.T) {
	e := newEnv(t)
	small := []*mover{{small: true}, {small: true}}
	large := []*mover{{}, {}, {}}
	require.InEpsilon(t, 60*8*mib, e.saturate(time.Minute, 8*mib, append(small, large...)...), 0.06)
	require.InEpsilon(t, 30*8*mib, small[0].moved+small[1].moved, 0.06)
	require.InEpsilon(t, 60*8*mib, e.saturate(time.Minute, 8*mib, small...), 0.06, "all, if nobody else wants it")
}

func TestCreditsAreSpentAndEarned(t *testing.T) {
	e := newEnv(t)
	require.EqualValues(t, leastCredits, e.load().Credits, "a new filesystem has them all")
	require.InEpsilon(t, 60*leastBurst, e.saturate(time.Minute, 0, &mover{}), 0.02)
	require.InDelta(t, leastCredits-60*(leastBurst-leastBase), e.load().Credits, 2*leastBurst)

	e.drain(0)
	e.saturate(time.Minute, 0, &mover{})
	require.InEpsilon(t, 600*leastBase, e.saturate(10*time.Minute, 0, &mover{}, &mover{}), 0.02, "without them there is the base rate")

	e.now = e.now.Add(time.Hour)
	l, r := e.load(), RatesOf(0, 0)
	saved := l.Saved(&r, store.TimeOf(e.now))
	require.InEpsilon(t, 3600*leastBase, saved, 0.01)
	require.EqualValues(t, leastBurst, r.Now(saved))
	require.Greater(t, e.saturate(time.Minute, 0, &mover{}), uint64(50*60*leastBase), "which are spent again")
	require.EqualValues(t, leastCredits, l.Saved(&r, store.TimeOf(e.now.Add(1000*24*time.Hour))), "there are never more")
}

// What is provisioned costs no credits, and earns them as before.
func TestProvisionedThroughputSavesCredits(t *testing.T) {
	e := newEnv(t)
	e.drain(0)
	before, r := e.load(), RatesOf(0, 0)
	e.saturate(time.Minute, 500*mib, &mover{})
	after := e.load()
	require.InDelta(t, before.Saved(&r, after.At), after.Credits, 10_000)
	require.Greater(t, after.Spent, before.Spent+50*500*mib)
}

func TestRates(t *testing.T) {
	const tib = 1 << 40
	for _, x := range []struct{ data, provisioned, sure, burst, saves uint64 }{
		{0, 0, mib, 100 * mib, leastCredits},
		{tib / 10, 0, 5 * mib, 100 * mib, leastCredits},
		{tib, 0, 50 * mib, 100 * mib, leastCredits},
		{10 * tib, 0, 500 * mib, 1000 * mib, 10 * leastCredits},
		{tib, 70 * mib, 70 * mib, 70 * mib, leastCredits},
		{tib, 7 * mib, 50 * mib, 50 * mib, leastCredits},
		{1 << 63, 0, MaxThroughput * 4 / 5, MaxThroughput * 8 / 5, 1 << 14 * leastCredits},
	} {
		r := RatesOf(x.data, x.provisioned)
		require.InEpsilon(t, x.sure, r.Sure, 0.03, "%+v", x)
		require.InEpsilon(t, x.burst, r.Burst, 0.03, "%+v", x)
		require.InEpsilon(t, x.saves, r.saves, 0.001, "%+v", x)
	}
}

// TestThroughputModel has any number of nodes come and go, rest, and change between modes. What
// they move is never more than the rates of that time, and once a little for each.
func TestThroughputModel(t *testing.T) {
	setRapid(t, "100", "40")
	rapid.Check(t, func(t *rapid.T) {
		e := newEnv(t)
		e.drain(rapid.Int64Range(0, 1<<33).Draw(t, "credits"))
		movers := make([]*mover, rapid.IntRange(1, 5).Draw(t, "nodes"))
		for i := range movers {
			movers[i] = &mover{small: rapid.Bool().Draw(t, "small")}
		}
		began, spent, most := e.now, e.load(), float64(0)
		for range rapid.IntRange(1, 8).Draw(t, "times") {
			provisioned := rapid.SampledFrom([]uint64{0, mib, 30 * mib}).Draw(t, "provisioned")
			lasts := time.Duration(rapid.IntRange(1, 20).Draw(t, "seconds")) * time.Second
			before := e.now
			e.saturate(lasts, provisioned, movers[:rapid.IntRange(0, len(movers)).Draw(t, "move")]...)
			most += float64(max(provisioned, leastBase)) * e.now.Sub(before).Seconds()
		}
		credits := float64(spent.Credits) + e.now.Sub(began).Seconds()*leastBase
		once := float64(2*leastBurst/slack) * float64(len(movers)+1)
		require.LessOrEqual(t, float64(e.load().Spent-spent.Spent), most+credits+once)
		e.audit()
	})
}

func TestOnlyFilesystemsThatAreThereSpend(t *testing.T) {
	e := newEnv(t)
	_, err := NewClient(e.s, e.ns+1).Spend(ctx, &Spend{})
	requireFails(t, err, store.KindNotFound, ReasonStale)
	require.NoError(t, e.c.End(ctx, &End{Force: true}))
	_, err = e.c.Spend(ctx, &Spend{})
	requireFails(t, err, store.KindNotFound, ReasonDeleted)
}

func TestWhatMovesData(t *testing.T) {
	moves := map[opcode]bool{opWrite: true, opWriteAttr: true, opCompact: true, opMoveChunk: true}
	for op := range commands.Kinds {
		require.Equal(t, moves[op], MovesData(message(op, samples[op])[:Prefix]), commands.Kinds[op].Name)
	}
}
