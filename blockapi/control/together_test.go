package control

import (
	"encoding/binary"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// number writes a number to the beginning of a volume.
func (e *env) number(v *Volume) func(uint64) {
	d, err := e.host.Open(ctx, v.ID)
	require.NoError(e.t, err)
	e.t.Cleanup(d.Close)
	return func(n uint64) {
		p := arena.Get(4096)
		clear(p)
		binary.BigEndian.PutUint64(p, n)
		require.NoError(e.t, d.Write(ctx, p, 0, false))
	}
}

// numberIn reads it from a snapshot, once that is completed.
func (e *env) numberIn(id catalog.SnapshotID) uint64 {
	p := make([]byte, machine.BlockSize)
	require.Eventually(e.t, func() bool {
		s, err := e.Snapshot(ctx, alice, id)
		return err == nil && s.State == machine.SnapshotCompleted
	}, time.Minute, time.Millisecond)
	require.NoError(e.t, e.ReadBlock(ctx, alice, id, 0, p))
	return binary.BigEndian.Uint64(p)
}

// TestSnapshotsOfOneInstant counts in two volumes by turns while snapshots of both are
// taken: together they show what there was at some moment.
func TestSnapshotsOfOneInstant(t *testing.T) {
	e := newEnv(t)
	a, b := e.volume(alice, "", 1), e.volume(alice, "", 1)
	first, second := e.number(a), e.number(b)
	count := uint64(0)
	taken := 0
	for range 10 {
		var writer sync.WaitGroup
		writer.Go(func() {
			for range 30 {
				count++
				first(count)
				second(count)
			}
		})
		// The first of the two comes last, when it may have gone on.
		ids, attributes := []catalog.VolumeID{b.ID, a.ID}, make([]machine.SnapshotAttributes, 2)
		s, err := e.TakeSnapshots(ctx, alice, ids, attributes)
		writer.Wait()
		if err != nil { // the writer was too quick
			requireFails(t, err, store.KindConflict, machine.ReasonState)
			continue
		}
		taken++
		behind, ahead := e.numberIn(s[0].ID), e.numberIn(s[1].ID)
		require.True(t, ahead == behind || ahead == behind+1, "%d and %d", ahead, behind)
	}
	require.NotZero(t, taken)
	require.Len(t, e.snapshots(alice, false), 2*taken, "of those that were taken on the way none is left")

	ids := []catalog.VolumeID{a.ID, {Family: store.MakeNS(store.KindBlock, 99), Branch: 1}}
	_, err := e.TakeSnapshots(ctx, alice, ids, make([]machine.SnapshotAttributes, 2))
	requireFails(t, err, store.KindNotFound, machine.ReasonVolume)
	require.Len(t, e.snapshots(alice, false), 2*taken, "all or none")
}
