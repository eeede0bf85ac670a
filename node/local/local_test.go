package local_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/storetest"
)

func open(t testing.TB, dir string, m store.Machine) *local.Cell {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	c, err := local.Open(ctx, local.Config{
		Dir: dir, Layout: local.Layout{Zones: 3, Nodes: 2}, Machines: []store.Machine{m},
		Logger: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	require.NoError(t, err)
	require.NoError(t, c.WaitReady(ctx))
	return c
}

// TestStore runs the suite of stores on the store that moves between nodes.
func TestStore(t *testing.T) {
	t.Parallel()
	openStore := func(t testing.TB, m store.Machine) store.Store {
		c := open(t, t.TempDir(), m)
		t.Cleanup(func() { require.NoError(t, c.Close()) })
		return c.Store()
	}
	storetest.Run(t, openStore)
	t.Run("jobs", func(t *testing.T) { storetest.RunJobs(t, openStore) })
}

// TestJournals runs the suite of journals, and kills a holder's node.
func TestJournals(t *testing.T) {
	t.Parallel()
	c := open(t, t.TempDir(), machine.New())
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	storetest.RunJournals(t, func(testing.TB) store.Journals { return c.Journals() })

	ctx, j := context.Background(), c.Journals()
	all, err := j.Place(1)
	require.NoError(t, err)
	require.Len(t, all[0], 3, "a holder in each zone")
	s := store.Segment{Log: store.Log{NS: 1, Num: 1}, Number: 1, Start: 1}
	r := store.Record{LSN: 1, Body: []byte("kept"), CRC: store.RecordSum(nil, []byte("kept"))}
	for _, h := range all[0] {
		require.NoError(t, j.Append(ctx, h, s, 1, []store.Record{r}))
	}
	require.NoError(t, c.Kill("a2")) // the first holder is beside the node that serves
	require.Len(t, j.Holders(), 6)
	_, err = j.Sync(ctx, all[0][0])
	require.Equal(t, store.KindUnavailable, store.KindOf(err))
	require.NoError(t, c.Start("a2"))
	require.NoError(t, c.WaitReady(ctx))
	for _, h := range all[0] {
		held, err := j.Fence(ctx, h, s.Log, 2)
		require.NoError(t, err)
		require.Equal(t, []store.HeldSegment{{Number: 1, Start: 1, Last: 1, Whole: true}}, held, "a killed process loses nothing")
	}
}

// TestFailover kills the node that serves, again and again, under writers: what
// was acknowledged is there afterwards, also after a restart of the whole cell.
func TestFailover(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := open(t, dir, machine.New())
	st := c.Store()
	var mu sync.Mutex
	acked := map[string]store.Placed{}
	ctx, cancel := context.WithCancel(context.Background())
	var writers sync.WaitGroup
	for w := range 4 {
		writers.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				key := fmt.Sprintf("%d-%d", w, i)
				n, err := st.CreateName(ctx, store.Name{Kind: store.NameBucket, Name: "b" + key, Owner: "o"})
				if err != nil {
					continue // outcome unknown, or no leader for long: no promise was made
				}
				p, err := st.Put(ctx, store.Owner{NS: store.MakeNS(store.KindObject, n.ID), Key: []byte(key)}, store.ClassStandard, []byte(key))
				if err == nil {
					mu.Lock()
					acked[key] = p
					mu.Unlock()
				}
			}
		})
	}
	for _, name := range []string{"a1", "a2", "b1"} {
		before := count(&mu, acked)
		require.Eventually(t, func() bool { return count(&mu, acked) > before }, time.Minute, 5*time.Millisecond)
		require.NoError(t, c.Kill(name))
		require.NoError(t, c.Kill(name), "a second time is no error")
		before = count(&mu, acked)
		require.Eventually(t, func() bool { return count(&mu, acked) > before }, time.Minute, 5*time.Millisecond)
		require.NoError(t, c.Start(name))
	}
	cancel()
	writers.Wait()
	require.NoError(t, c.Close())

	c = open(t, dir, machine.New())
	defer func() { require.NoError(t, c.Close()) }()
	for key, p := range acked {
		_, err := c.Store().ReadName(context.Background(), store.NameBucket, "b"+key)
		require.NoError(t, err, key)
		b, err := c.Store().Get(context.Background(), p.Ref, 0, int(p.Len))
		require.NoError(t, err, key)
		require.Equal(t, key, string(b.Parts()[0]))
		b.Release()
	}
}

// The node that began the cell lost its directory. It is invited by the others, and
// begins no second one among them.
func TestWipedFirstNodeIsInvited(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := open(t, dir, machine.New())
	_, err := c.Store().CreateName(context.Background(), store.Name{Kind: store.NameBucket, Name: "kept", Owner: "o"})
	require.NoError(t, err)
	require.NoError(t, c.Close())
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "a1")))
	c = open(t, dir, machine.New())
	defer func() { require.NoError(t, c.Close()) }()
	_, err = c.Store().ReadName(context.Background(), store.NameBucket, "kept")
	require.NoError(t, err)
}

func count(mu *sync.Mutex, m map[string]store.Placed) int {
	mu.Lock()
	defer mu.Unlock()
	return len(m)
}

func TestLayoutStays(t *testing.T) {
	t.Parallel()
	for _, bad := range []local.Layout{
		{Nodes: 2}, {Zones: 3}, {Zones: 27, Nodes: 1}, {Zones: 3, Nodes: 21}, {Zones: -1, Nodes: -1},
		{Zones: 3, Nodes: 2, OneZone: "d"}, {Zones: 3, Nodes: 1, OneZone: "a"},
	} {
		require.True(t, store.Is(bad.Validate(), store.KindInvalid), "%v", bad)
	}
	dir := t.TempDir()
	_, err := local.ReadLayout(dir)
	require.True(t, store.Is(err, store.KindNotFound))
	c, err := local.Open(context.Background(), local.Config{
		Dir: dir, Layout: local.Layout{Zones: 1, Nodes: 1}, Machines: []store.Machine{machine.New()}, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	require.NoError(t, c.Close())
	_, err = local.Open(context.Background(), local.Config{Dir: dir, Layout: local.Layout{Zones: 1, Nodes: 2}, Logger: slog.New(slog.DiscardHandler)})
	require.True(t, store.Is(err, store.KindConflict), "%v", err)
}
