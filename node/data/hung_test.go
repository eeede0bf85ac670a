package data

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/store"
)

func TestHungDiskRejectsChangesAndServesReads(t *testing.T) {
	arena.CheckLeaks(t)
	r := newRig(t, disk.Options{})
	var hung atomic.Bool
	r.server.Watch(r.disk, hung.Load)
	write := func(seq uint32) error {
		return r.client.Write(bg, holder, dsk, shard(seq), 1, body(5000), disk.CRC(body(5000)))
	}
	require.NoError(t, write(1))

	hung.Store(true)
	require.True(t, r.server.Beats()[0].Hung)
	require.Equal(t, ReasonHung, store.ReasonOf(write(2)))
	require.Equal(t, ReasonHung, store.ReasonOf(r.client.Fence(bg, holder, dsk, 3, 2)))
	require.Equal(t, ReasonHung, store.ReasonOf(r.client.Delete(bg, holder, dsk, []store.BlobID{shard(1).Blob})))
	got, err := r.client.Read(bg, holder, dsk, shard(1).ShardID, 0, 5000)
	require.NoError(t, err)
	got.Release()

	hung.Store(false)
	require.False(t, r.server.Beats()[0].Hung)
	require.NoError(t, write(2))
}

func TestCallsAreAbandonedOnlyOnceTheDiskIsKnownToHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		known := time.Now().Add(time.Minute)
		hung := func() bool { return !time.Now().Before(known) }
		m := &member{hang: &hangState{}}
		m.hang.test.Store(&hung)
		thawed, thaw := context.WithCancel(bg)
		defer thaw()

		err := m.change(func() error { <-thawed.Done(); return nil })
		require.Equal(t, ReasonHung, store.ReasonOf(err))
		require.Zero(t, time.Since(known))

		var started, freed atomic.Int32
		read := func() (rpc.Bulk[any], error) {
			started.Add(1)
			<-thawed.Done()
			return rpc.Bulk[any]{Free: func() { freed.Add(1) }}, nil
		}
		for range 3 {
			_, err = query(m, read)
			require.Equal(t, ReasonHung, store.ReasonOf(err))
		}
		require.EqualValues(t, 1, started.Load(), "a stuck change holds up no read, a stuck read does")
		thaw()
		synctest.Wait()
		require.EqualValues(t, 1, freed.Load())
		_, err = query(m, read)
		require.NoError(t, err)
	})
}
