package control

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestSnapshotNames(t *testing.T) {
	e := newEnv(t)
	db, web := e.volume(alice, "db", 1), e.volume(alice, "web", 1)
	take := func(v *Volume, name string) (*Snapshot, error) {
		return e.TakeNamedSnapshot(ctx, alice, v.ID, name, machine.SnapshotAttributes{})
	}
	resolve := func(text string) catalog.SnapshotID {
		id, err := e.ResolveSnapshot(ctx, alice, text)
		require.NoError(t, err)
		return id
	}
	var racers sync.WaitGroup
	for range 8 {
		racers.Go(func() { _, _ = take(db, "nightly") })
	}
	racers.Wait()
	first := resolve("db@nightly")
	require.Equal(t, []catalog.SnapshotID{first}, e.snapshots(alice, false))
	_, err := take(db, "nightly")
	requireFails(t, err, store.KindExists, "")
	_, err = take(db, "snap-1")
	requireFails(t, err, store.KindInvalid, "")
	_, err = take(web, "nightly")
	require.NoError(t, err, "each volume has its own names")
	_, err = e.ResolveSnapshot(ctx, alice, "web@"+first.String())
	requireFails(t, err, store.KindNotFound, machine.ReasonSnapshot)

	rename := func(name string) {
		require.NoError(t, e.TagSnapshot(ctx, alice, first, []machine.Tag{{Key: catalog.NameTag, Value: name}}, nil))
	}
	rename("old")
	second, err := take(db, "nightly")
	require.NoError(t, err)
	require.Equal(t, []catalog.SnapshotID{first, second.ID}, []catalog.SnapshotID{resolve("db@old"), resolve("db@nightly")})
	rename("nightly")
	_, err = e.ResolveSnapshot(ctx, alice, "db@nightly")
	requireFails(t, err, store.KindConflict, "")
}
