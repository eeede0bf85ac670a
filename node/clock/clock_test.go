package clock

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const twoDays = 48 * time.Hour

// world is a set of nodes in simulated time, of which the first are the root's voters.
type world struct {
	t           *testing.T
	net         *fabric.Network
	voters, all []placement.NodeID
	floor       time.Time
	offsets     [8]atomic.Int64
	clocks      [8]*Clock
	stops       [8]func()
}

func simulate(t *testing.T, name string, voters, nodes int, f func(*testing.T, *world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := &world{t: t, net: fabric.NewNetwork(), floor: store.Time(0).Std()}
			for id := range nodes {
				w.all = append(w.all, placement.NodeID(id+1))
			}
			w.voters = w.all[:voters]
			f(t, w)
		})
	})
}

func (w *world) start(ids ...placement.NodeID) {
	for _, id := range ids {
		f := w.net.Join(id)
		w.clocks[id] = New(Config{
			Fabric: f, Logger: slog.New(slog.DiscardHandler),
			System: func() time.Time { return time.Now().Add(time.Duration(w.offsets[id].Load())) },
			Nodes:  func() (_, _ []placement.NodeID) { return w.voters, w.all },
			Floor:  func() time.Time { return w.floor },
		})
		ctx, cancel := context.WithCancel(context.Background())
		var running sync.WaitGroup
		running.Go(func() { w.clocks[id].Run(ctx) })
		w.stops[id] = sync.OnceFunc(func() { cancel(); running.Wait(); f.Close() })
		w.t.Cleanup(w.stops[id])
	}
	time.Sleep(3 * pollTimeout)
}

func (w *world) set(offset time.Duration, ids ...placement.NodeID) {
	for _, id := range ids {
		w.offsets[id].Store(int64(offset))
	}
}

// requireStamps wants the nodes to stamp entries with the true time plus offset.
func (w *world) requireStamps(offset time.Duration, ids ...placement.NodeID) {
	w.t.Helper()
	for _, id := range ids {
		at, err := w.clocks[id].Stamp(w.t.Context())
		require.NoError(w.t, err)
		require.WithinDuration(w.t, time.Now().Add(offset), at, 5*time.Millisecond, "node %d", id)
	}
}

func TestOneWrongClockIsIgnored(t *testing.T) {
	for _, step := range []time.Duration{twoDays, -twoDays, 2 * time.Second, 100 * 365 * 24 * time.Hour} {
		for name, voters := range map[string]int{"three voters ": 3, "one voter ": 1} {
			simulate(t, name+step.String(), voters, 4, func(t *testing.T, w *world) {
				w.start(w.all...)
				for _, wrong := range w.all {
					w.set(step, wrong)
					require.WithinDuration(t, time.Now(), w.clocks[wrong].Now(), 5*time.Millisecond, "at the instant of the step")
					w.requireStamps(0, w.all...)
					time.Sleep(time.Minute)
					w.requireStamps(0, w.all...)
					w.set(0, wrong)
					synctest.Wait() // a round in flight must not read this clock wrong, and then the next one too
				}
			})
		}
		simulate(t, "with a voter down "+step.String(), 3, 3, func(t *testing.T, w *world) {
			w.start(w.all...)
			w.stops[3]()
			w.set(step, 1)
			time.Sleep(time.Minute)
			w.requireStamps(0, 1, 2)
			w.stops[1]()
			w.start(1)
			w.requireStamps(0, 1, 2)
		})
		simulate(t, "from the start "+step.String(), 3, 3, func(t *testing.T, w *world) {
			w.set(step, 1)
			w.start(1)
			_, err := w.clocks[1].Stamp(t.Context())
			require.True(t, store.Is(err, store.KindUnavailable), "alone it knows nothing: %v", err)
			w.start(2, 3)
			w.requireStamps(0, w.all...)
		})
	}
}

func TestTimeFollowsTheMajority(t *testing.T) {
	for name, nodes := range map[string]int{"one node": 1, "five nodes": 5} {
		simulate(t, name, min(nodes, 3), nodes, func(t *testing.T, w *world) {
			w.start(w.all...)
			for _, step := range []time.Duration{twoDays, -twoDays, 0} {
				w.set(step, w.all...)
				w.requireStamps(step, w.all...)
			}
		})
	}
	simulate(t, "one clock stays behind", 3, 3, func(t *testing.T, w *world) {
		w.start(w.all...)
		w.set(twoDays, 1, 2)
		time.Sleep(2 * pollInterval)
		w.requireStamps(twoDays, w.all...)
	})
	simulate(t, "no two agree", 3, 3, func(t *testing.T, w *world) {
		w.set(-time.Hour, 1)
		w.set(time.Hour, 3)
		w.start(w.all...)
		w.requireStamps(0, w.all...)
	})
}

// Two of three voters start, and disagree.
func TestStartWithoutAgreement(t *testing.T) {
	for _, step := range []time.Duration{twoDays, -twoDays} {
		simulate(t, step.String(), 3, 3, func(t *testing.T, w *world) {
			w.floor = time.Now().Add(-time.Hour)
			w.set(step, 1)
			w.start(1, 2)
			w.requireStamps(0, 1, 2)
			_, ok := w.clocks[2].Confirm(t.Context())
			require.False(t, ok, "a guess must not rewind a group")
			w.start(3)
			_, ok = w.clocks[2].Confirm(t.Context())
			require.True(t, ok)
		})
	}
}

// Metadata groups go on without the root, so a node that starts then needs a time too.
func TestStartWhileTheRootIsDown(t *testing.T) {
	simulate(t, "from a peer", 3, 5, func(t *testing.T, w *world) {
		w.start(1, 2, 3, 4)
		for _, id := range w.voters {
			w.stops[id]()
		}
		w.set(twoDays, 5)
		w.start(5)
		w.requireStamps(0, 4, 5)
	})
}
