package fsm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const mib = 1 << 20

func (e *env) spend(x machine.Spend) *machine.Allowance {
	a, err := e.c.Spend(ctx, &x)
	require.NoError(e.t, err)
	return a
}

// drain spends credits until about so many are left, as slowly as it must.
func (e *env) drain(left int64) {
	for e.load().Credits > left+machine.LeastBase {
		a := e.spend(machine.Spend{Large: min(uint64(e.load().Credits-left), machine.MaxThroughput)})
		e.now = e.now.Add(time.Duration(a.Large) * time.Millisecond)
	}
}

func (e *env) load() *machine.Load {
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
			x := machine.Spend{Large: n, Provisioned: provisioned}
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
	require.EqualValues(t, machine.LeastCredits, e.load().Credits, "a new filesystem has them all")
	require.InEpsilon(t, 60*machine.LeastBurst, e.saturate(time.Minute, 0, &mover{}), 0.02)
	require.InDelta(t, machine.LeastCredits-60*(machine.LeastBurst-machine.LeastBase), e.load().Credits, 2*machine.LeastBurst)

	e.drain(0)
	e.saturate(time.Minute, 0, &mover{})
	require.InEpsilon(t, 600*machine.LeastBase, e.saturate(10*time.Minute, 0, &mover{}, &mover{}), 0.02, "without them there is the base rate")

	e.now = e.now.Add(time.Hour)
	l, r := e.load(), machine.RatesOf(0, 0)
	saved := l.Saved(&r, store.TimeOf(e.now))
	require.InEpsilon(t, 3600*machine.LeastBase, saved, 0.01)
	require.EqualValues(t, machine.LeastBurst, r.Now(saved))
	require.Greater(t, e.saturate(time.Minute, 0, &mover{}), uint64(50*60*machine.LeastBase), "which are spent again")
	require.EqualValues(t, machine.LeastCredits, l.Saved(&r, store.TimeOf(e.now.Add(1000*24*time.Hour))), "there are never more")
}

// What is provisioned costs no credits, and earns them as before.
func TestProvisionedThroughputSavesCredits(t *testing.T) {
	e := newEnv(t)
	e.drain(0)
	before, r := e.load(), machine.RatesOf(0, 0)
	e.saturate(time.Minute, 500*mib, &mover{})
	after := e.load()
	require.InDelta(t, before.Saved(&r, after.At), after.Credits, 10_000)
	require.Greater(t, after.Spent, before.Spent+50*500*mib)
}

func TestRates(t *testing.T) {
	const tib = 1 << 40
	for _, x := range []struct{ data, provisioned, sure, burst, saves uint64 }{
		{0, 0, mib, 100 * mib, machine.LeastCredits},
		{tib / 10, 0, 5 * mib, 100 * mib, machine.LeastCredits},
		{tib, 0, 50 * mib, 100 * mib, machine.LeastCredits},
		{10 * tib, 0, 500 * mib, 1000 * mib, 10 * machine.LeastCredits},
		{tib, 70 * mib, 70 * mib, 70 * mib, machine.LeastCredits},
		{tib, 7 * mib, 50 * mib, 50 * mib, machine.LeastCredits},
		{1 << 63, 0, machine.MaxThroughput * 4 / 5, machine.MaxThroughput * 8 / 5, 1 << 14 * machine.LeastCredits},
	} {
		r := machine.RatesOf(x.data, x.provisioned)
		require.InEpsilon(t, x.sure, r.Sure, 0.03, "%+v", x)
		require.InEpsilon(t, x.burst, r.Burst, 0.03, "%+v", x)
		require.InEpsilon(t, x.saves, r.Saves, 0.001, "%+v", x)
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
			most += float64(max(provisioned, machine.LeastBase)) * e.now.Sub(before).Seconds()
		}
		credits := float64(spent.Credits) + e.now.Sub(began).Seconds()*machine.LeastBase
		once := float64(2*machine.LeastBurst/machine.Slack) * float64(len(movers)+1)
		require.LessOrEqual(t, float64(e.load().Spent-spent.Spent), most+credits+once)
		e.audit()
	})
}

func TestOnlyFilesystemsThatAreThereSpend(t *testing.T) {
	e := newEnv(t)
	_, err := machine.NewClient(e.s, e.ns+1).Spend(ctx, &machine.Spend{})
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
	require.NoError(t, e.c.End(ctx, &machine.End{Force: true}))
	_, err = e.c.Spend(ctx, &machine.Spend{})
	requireFails(t, err, store.KindNotFound, machine.ReasonDeleted)
}

func TestWhatMovesData(t *testing.T) {
	moves := map[machine.Opcode]bool{machine.OpWrite: true, machine.OpWriteAttr: true, machine.OpCompact: true, machine.OpMoveChunk: true}
	for op := range machine.Commands.Kinds {
		require.Equal(t, moves[op], machine.MovesData(machine.Message(op, samples[op])[:machine.Prefix]), machine.Commands.Kinds[op].Name)
	}
}
