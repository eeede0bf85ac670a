package catalog_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// actor is a process whose every call of the store waits for its turn.
type actor struct {
	store.Store
	waits chan bool // true: at a call; false: at its end
	turn  chan struct{}
}

func start(s store.Store, run func(store.Store)) *actor {
	a := &actor{s, make(chan bool), make(chan struct{})}
	go func() {
		run(a)
		a.waits <- false
	}()
	return a
}

func (a *actor) wait() {
	a.waits <- true
	<-a.turn
}

func (a *actor) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	a.wait()
	return a.Store.Do(ctx, ns, key, cmd, placed...)
}

func (a *actor) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	a.wait()
	return a.Store.Ask(ctx, ns, key, query)
}

func (a *actor) ReadName(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	a.wait()
	return a.Store.ReadName(ctx, kind, name)
}

func (a *actor) UpdateName(ctx context.Context, n store.Name) (store.Name, error) {
	a.wait()
	return a.Store.UpdateName(ctx, n)
}

func (a *actor) DeleteName(ctx context.Context, kind store.NameKind, name string, gen uint64) error {
	a.wait()
	return a.Store.DeleteName(ctx, kind, name, gen)
}

// interleave lets two actors take turns, bit by bit of the schedule, and returns
// when both are through.
func interleave(schedule int, actors ...*actor) {
	running := []bool{true, true}
	for i, a := range actors {
		running[i] = <-a.waits
	}
	for running[0] || running[1] {
		who := schedule & 1
		schedule >>= 1
		if !running[who] {
			who = 1 - who
		}
		actors[who].turn <- struct{}{}
		running[who] = <-actors[who].waits
	}
}

// TestFirstVolumeAgainstTidy tries the orders in which the making of a family's
// first volume and the removal of empty families can meet: a volume that somebody
// is told of has its namespace.
func TestFirstVolumeAgainstTidy(t *testing.T) {
	kept, removed := 0, 0
	for schedule := range 1 << 13 {
		e := newEnv(t)
		f, err := e.CreateFamily(ctx, "alice", "")
		require.NoError(t, err)
		var keep, tidy error
		maker := start(e.Store, func(s store.Store) {
			x := &machine.CreateVolume{Attributes: machine.Attributes{Spec: machine.Spec{Size: 1}}}
			if _, keep = machine.NewClient(s).CreateVolume(ctx, f.NS, x); keep == nil {
				keep = catalog.New(s).Keep(ctx, f)
			}
		})
		tidier := start(e.Store, func(s store.Store) { tidy = catalog.New(s).Tidy(ctx) })
		interleave(schedule, maker, tidier)
		require.NoError(t, tidy)
		if keep != nil {
			require.True(t, store.Is(keep, store.KindUnavailable), "%v", keep)
			removed++
			continue
		}
		kept++
		require.NoError(t, e.Tidy(ctx))
		list, err := e.Families(ctx, "alice", false)
		require.NoError(t, err)
		require.Equal(t, []store.NS{f.NS}, list, "schedule %b: the volume lost its namespace", schedule)
	}
	require.NotZero(t, kept)
	require.NotZero(t, removed)
}
