package control

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

var yes = true

// TestSharing lets another user make volumes and copies of a snapshot, which are
// his own and stay when the right is taken back.
func TestSharing(t *testing.T) {
	e := newEnv(t)
	s := e.snapshot(alice, e.volume(alice, "", 1))
	clone := func() (*Volume, error) { return e.Create(ctx, bob, &CreateVolume{Snapshot: s.ID}) }
	_, err := clone()
	requireFails(t, err, store.KindNotFound, machine.ReasonSnapshot)
	require.Empty(t, e.snapshots(bob, true))

	require.NoError(t, e.Share(ctx, alice, s.ID, &machine.ShareSnapshot{Add: []string{bob}}))
	require.Equal(t, []catalog.SnapshotID{s.ID}, e.snapshots(bob, true))
	require.Empty(t, e.snapshots(bob, false))
	requireFails(t, e.DeleteSnapshot(ctx, bob, s.ID, 0), store.KindDenied, "")
	v, err := clone()
	require.NoError(t, err)
	require.Equal(t, bob, v.User)
	copied, err := e.CopySnapshot(ctx, bob, s.ID, "", Encrypt{}, machine.SnapshotAttributes{Description: "d"})
	require.NoError(t, err)

	require.NoError(t, e.Share(ctx, alice, s.ID, &machine.ShareSnapshot{Reset: true}))
	_, err = clone()
	requireFails(t, err, store.KindNotFound, machine.ReasonSnapshot)
	require.Equal(t, []catalog.SnapshotID{copied.ID}, e.snapshots(bob, true))
	require.Equal(t, []catalog.VolumeID{v.ID}, e.volumes(bob, machine.VolumeActive, catalog.VolumeID{}))
	require.NotContains(t, e.volumes(alice, machine.VolumeActive, catalog.VolumeID{}), v.ID)
}

func TestPublicSharing(t *testing.T) {
	e := newEnv(t)
	s := e.snapshot(alice, e.volume(alice, "", 1))
	public := func() error { return e.Share(ctx, alice, s.ID, &machine.ShareSnapshot{Public: &yes}) }
	require.NoError(t, e.SetPublicSharing(ctx, alice, SharingNoNew))
	requireFails(t, public(), store.KindDenied, machine.ReasonShared)
	require.NoError(t, e.SetPublicSharing(ctx, alice, SharingAllowed))
	require.NoError(t, public())
	require.Equal(t, []catalog.SnapshotID{s.ID}, e.snapshots(bob, true))
	require.NoError(t, e.SetPublicSharing(ctx, alice, SharingBlocked))
	require.Empty(t, e.snapshots(bob, true))
	_, err := e.Create(ctx, bob, &CreateVolume{Snapshot: s.ID})
	requireFails(t, err, store.KindNotFound, machine.ReasonSnapshot)
	require.NoError(t, e.SetPublicSharing(ctx, alice, SharingNoNew))
	require.Len(t, e.snapshots(bob, true), 1, "what was public stays so")
}

func TestLockAndTags(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "", 1)
	s := e.snapshot(alice, v)
	l, err := e.Lock(ctx, alice, s.ID, &machine.LockSnapshot{Mode: machine.LockGovernance, Days: 1})
	require.NoError(t, err)
	require.Equal(t, machine.LockGovernance, l.Snapshot.Lock.Mode)
	requireFails(t, e.DeleteSnapshot(ctx, alice, s.ID, 0), store.KindConflict, machine.ReasonLocked)
	requireFails(t, e.Unlock(ctx, bob, s.ID), store.KindNotFound, machine.ReasonSnapshot)
	require.NoError(t, e.Unlock(ctx, alice, s.ID))
	requireFails(t, e.Unlock(ctx, alice, s.ID), store.KindNotFound, machine.ReasonLock)

	tags := []machine.Tag{{Key: "k", Value: "v"}, {Key: "l", Value: ""}}
	require.NoError(t, e.TagVolume(ctx, alice, v.ID, tags, nil))
	require.NoError(t, e.TagSnapshot(ctx, alice, s.ID, tags, nil))
	require.NoError(t, e.TagSnapshot(ctx, alice, s.ID, nil, []string{"l"}))
	v, err = e.Volume(ctx, alice, v.ID)
	require.NoError(t, err)
	require.Equal(t, tags, v.Tags)
	s, err = e.Snapshot(ctx, alice, s.ID)
	require.NoError(t, err)
	require.Equal(t, tags[:1], s.Tags)
}

// TestTime lets days go by: what stays for a while is there until then, and gone or
// back in its place afterwards.
func TestTime(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "db", 1)
	kept, binned := e.snapshot(alice, v), e.snapshot(alice, v)
	require.NoError(t, e.Delete(ctx, alice, v.ID, 2, false))
	require.NoError(t, e.DeleteSnapshot(ctx, alice, binned.ID, 1))
	_, err := e.Archive(ctx, alice, kept.ID)
	require.NoError(t, err)
	e.copyAll(ctx)
	_, err = e.Create(ctx, alice, &CreateVolume{Snapshot: kept.ID})
	requireFails(t, err, store.KindConflict, machine.ReasonArchived)
	_, err = e.Unarchive(ctx, alice, kept.ID, 1)
	require.NoError(t, err)
	e.copyAll(ctx)
	_, err = e.Unarchive(ctx, alice, kept.ID, 2)
	require.NoError(t, err, "longer")
	begun, err := e.StartSnapshot(ctx, alice, catalog.SnapshotID{}, Encrypt{}, &machine.StartSnapshot{Size: 1})
	require.NoError(t, err)

	require.NoError(t, e.Tidy(ctx))
	require.Equal(t, []catalog.VolumeID{v.ID}, e.volumes(alice, machine.VolumeRecoverable, catalog.VolumeID{}))
	require.Len(t, e.snapshots(alice, false), 3)
	require.NoError(t, e.Restore(ctx, alice, v.ID))
	require.NoError(t, e.RestoreSnapshot(ctx, alice, binned.ID))
	_, err = e.Resolve(ctx, alice, "db")
	require.NoError(t, err)
	require.NoError(t, e.Delete(ctx, alice, v.ID, 2, false))
	require.NoError(t, e.DeleteSnapshot(ctx, alice, binned.ID, 1))

	e.sleep(49 * time.Hour)
	require.NoError(t, e.Tidy(ctx))
	require.Empty(t, e.volumes(alice, machine.VolumeRecoverable, catalog.VolumeID{}))
	require.Equal(t, []catalog.SnapshotID{kept.ID, begun.ID}, e.snapshots(alice, false))
	_, err = e.Create(ctx, alice, &CreateVolume{Snapshot: kept.ID})
	requireFails(t, err, store.KindConflict, machine.ReasonArchived)
	_, err = e.Unarchive(ctx, alice, kept.ID, 0)
	require.NoError(t, err)

	for _, d := range []time.Duration{24 * time.Hour, failedFor} {
		e.sleep(d)
		require.NoError(t, e.Tidy(ctx))
	}
	require.Equal(t, []catalog.SnapshotID{kept.ID}, e.snapshots(alice, false), "nobody completed the other")
	require.NoError(t, e.DeleteSnapshot(ctx, alice, kept.ID, 0))
	require.Eventually(t, func() bool { // once the host has swept
		require.NoError(t, e.Tidy(ctx))
		families, err := e.mem.ListNames(ctx, store.NameVolume, "", "", 10)
		require.NoError(t, err)
		names, err := e.mem.ListNames(ctx, store.NameExport, "", "", 10)
		require.NoError(t, err)
		return len(families)+len(names) == 0
	}, time.Minute, time.Millisecond)
}

// TestWhatSharingTells: the tags of a snapshot, and who else may use it, are its owner's
// affair.
func TestWhatSharingTells(t *testing.T) {
	e := newEnv(t)
	s := e.snapshot(alice, e.volume(alice, "", 1))
	tags := []machine.Tag{{Key: "customer", Value: "secret"}}
	require.NoError(t, e.TagSnapshot(ctx, alice, s.ID, tags, nil))
	require.NoError(t, e.Share(ctx, alice, s.ID, &machine.ShareSnapshot{Add: []string{bob, "carol"}}))
	check := func(who string, tags []machine.Tag, users ...string) {
		t.Helper()
		one, err := e.Snapshot(ctx, who, s.ID)
		require.NoError(t, err)
		for listed, err := range e.Snapshots(ctx, who, true, catalog.SnapshotID{}) {
			require.NoError(t, err)
			require.Equal(t, one, listed)
		}
		require.Equal(t, tags, one.Tags)
		require.Equal(t, users, one.Users)
	}
	check(alice, tags, bob, "carol")
	check(bob, nil, bob)
}

// TestSnapshotsOfAClientThatLeft: a request that ends in the middle leaves no snapshots
// of which nobody knows.
func TestSnapshotsOfAClientThatLeft(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "", 1)
	gone, leave := context.WithCancel(ctx)
	s := e.snapshot(alice, v)
	leave()
	require.NoError(t, e.dropAll(gone, []*Snapshot{s}))
	require.Empty(t, e.snapshots(alice, false))
}
