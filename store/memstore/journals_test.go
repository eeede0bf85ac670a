package memstore_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
	"github.com/cairn-storage/cairn/store/storetest"
)

func TestJournals(t *testing.T) {
	storetest.RunJournals(t, func(testing.TB) store.Journals { return memstore.NewJournals(2, 2, 2) })
}

func record(lsn uint64) store.Record {
	r := store.Record{LSN: lsn, Head: []byte("head"), Body: []byte{byte(lsn)}}
	r.CRC = store.RecordSum(r.Head, r.Body)
	return r
}

func TestJournalsLoseWhatTheMachineLoses(t *testing.T) {
	ctx := context.Background()
	j := memstore.NewJournals(1)
	s := store.Segment{Log: store.Log{NS: 1, Num: 1}, Number: 1, Start: 10}
	held := func() store.HeldSegment {
		all, err := j.Fence(ctx, 1, s.Log, 1)
		require.NoError(t, err)
		require.Len(t, all, 1)
		return all[0]
	}
	require.NoError(t, j.Append(ctx, 1, s, 1, []store.Record{record(10)}))
	_, err := j.Sync(ctx, 1)
	require.NoError(t, err)
	j.PowerOff(1)
	_, err = j.Sync(ctx, 1)
	require.Equal(t, store.KindUnavailable, store.KindOf(err))
	j.Start(1)
	require.Equal(t, store.HeldSegment{Number: 1, Start: 10, Last: 10, Whole: true}, held())

	require.NoError(t, j.Append(ctx, 1, s, 1, []store.Record{record(11)}))
	j.Kill(1)
	j.Start(1)
	require.Equal(t, store.HeldSegment{Number: 1, Start: 10, Last: 11, Whole: true}, held())
	j.PowerOff(1)
	j.Start(1)
	require.Equal(t, store.HeldSegment{Number: 1, Start: 10, Last: 10}, held())

	require.Equal(t, uint32(2), j.Wipe(1))
	require.Equal(t, []uint32{2}, j.Holders())
	_, err = j.Sync(ctx, 1)
	require.Equal(t, store.KindUnavailable, store.KindOf(err))
}

func TestJournalsPlaceByZone(t *testing.T) {
	j := memstore.NewJournals(2, 2, 1)
	place := func() []uint32 {
		all, err := j.Place(1)
		require.NoError(t, err)
		return all[0]
	}
	require.Equal(t, []uint32{1, 3, 5}, place())
	j.Kill(5)
	j.Kill(1)
	require.Equal(t, []uint32{2, 3}, place())
	j.Kill(3)
	j.Kill(4)
	require.Equal(t, []uint32{2}, place())
	j.Start(1)
	require.Equal(t, []uint32{1, 2}, place(), "on two nodes of the last zone")
	j.Kill(1)
	j.Kill(2)
	_, err := j.Place(1)
	require.Equal(t, store.KindUnavailable, store.KindOf(err))
}

func TestJournalFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := memstore.NewJournals(1)
		s := store.Segment{Log: store.Log{NS: 1, Num: 1}, Number: 1, Start: 1}
		try := func(f memstore.JournalFault, lsn uint64) (error, time.Duration) {
			j.SetFaults(func(_ uint32, call string) memstore.JournalFault {
				require.Equal(t, "append", call)
				return f
			})
			defer j.SetFaults(nil)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			return j.Append(ctx, 1, s, 1, []store.Record{record(lsn)}), time.Since(began)
		}
		last := func() uint64 {
			held, err := j.Fence(t.Context(), 1, s.Log, 1)
			require.NoError(t, err)
			return held[0].Last
		}
		bad := errors.New("bad")
		err, took := try(memstore.JournalFault{Delay: time.Second}, 1)
		require.NoError(t, err)
		require.Equal(t, time.Second, took)
		err, _ = try(memstore.JournalFault{Err: bad}, 2)
		require.ErrorIs(t, err, bad)
		err, took = try(memstore.JournalFault{DropRequest: true}, 2)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, time.Minute, took)
		require.Equal(t, uint64(1), last())
		err, _ = try(memstore.JournalFault{DropReply: true}, 2)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, uint64(2), last())

		time.AfterFunc(time.Second, func() { j.Kill(1) })
		err, took = try(memstore.JournalFault{DropRequest: true}, 3)
		require.Equal(t, store.KindTimeout, store.KindOf(err), "the outcome is unknown")
		require.Equal(t, time.Second, took)
	})
}
