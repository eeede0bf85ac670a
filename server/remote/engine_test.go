package remote

import (
	"bytes"
	"context"
	"encoding/binary"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/store"
)

// The engine itself knows commands by their senders' names: its nodes are killed
// under the writers of a client, and each command has the effect of one.
func TestOnTheEngine(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cell, err := local.Open(ctx, local.Config{
		Dir: t.TempDir(), Layout: local.Layout{Zones: 3, Nodes: 1}, Machines: []store.Machine{onFiles{}}, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, cell.Close()) }()
	require.NoError(t, cell.WaitReady(ctx))
	c := newCluster(t, cell.Store())
	c.filesystem("fs", "somebody")
	cl := c.open(c.root, "fs", c.node(cell.Store()).Addr(), c.node(cell.Store()).Addr())

	key, data := []byte("k"), bytes.Repeat([]byte("data"), 100_000)
	p, err := cl.Put(ctx, store.Owner{NS: cl.NS(), Key: key}, store.ClassStandard, data)
	require.NoError(t, err)
	_, err = cl.Do(ctx, cl.NS(), key, bind("k", p.Ref), p)
	require.NoError(t, err)

	var added atomic.Uint64
	life, end := context.WithCancel(ctx)
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for life.Err() == nil {
				if _, err := cl.Do(ctx, cl.NS(), key, add("n")); err != nil {
					t.Errorf("add: %v", err)
					return
				}
				added.Add(1)
			}
		})
	}
	for _, name := range []string{"a1", "b1"} {
		for _, change := range []func(string) error{cell.Kill, cell.Start} {
			before := added.Load()
			require.Eventually(t, func() bool { return added.Load() > before+10 }, time.Minute, time.Millisecond)
			require.NoError(t, change(name))
		}
	}
	end()
	writers.Wait()
	got, err := cl.Ask(ctx, cl.NS(), key, get("n"))
	require.NoError(t, err)
	require.Equal(t, added.Load(), binary.BigEndian.Uint64(got))

	b, err := cl.Get(ctx, p.Ref, 0, len(data))
	require.NoError(t, err)
	require.True(t, bytes.Equal(data, bytes.Join(b.Parts(), nil)))
	b.Release()
}
