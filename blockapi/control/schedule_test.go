package control

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// TestSchedules lets three days go by under two schedules.
func TestSchedules(t *testing.T) {
	e := newEnv(t)
	daily := machine.Tag{Key: "backup", Value: "daily"}
	v, other := e.volume(alice, "", 1), e.volume(bob, "", 1)
	require.NoError(t, e.TagVolume(ctx, alice, v.ID, []machine.Tag{daily}, nil))
	byCount := &Schedule{Name: "count", Tag: daily, Every: 6 * time.Hour, Keep: 3}
	byAge := &Schedule{Name: "age", Tag: daily, Every: 24 * time.Hour, KeepFor: 48 * time.Hour}
	require.NoError(t, e.AddSchedule(ctx, byCount))
	require.NoError(t, e.AddSchedule(ctx, byAge))
	require.True(t, store.Is(e.AddSchedule(ctx, byAge), store.KindExists))
	list, err := e.Schedules(ctx)
	require.NoError(t, err)
	require.Equal(t, []*Schedule{byAge, byCount}, list)

	ages := func(name string) (hours []int) {
		for _, id := range e.snapshots(alice, false) {
			s, err := e.Snapshot(ctx, alice, id)
			require.NoError(t, err)
			if valueOf(s.Tags, scheduledTag) == name {
				hours = append(hours, int(e.time().Sub(s.Started.Std()).Hours()))
			}
		}
		return hours
	}
	for range 72 {
		require.NoError(t, e.Tidy(ctx))
		require.NoError(t, e.Tidy(ctx))
		e.sleep(time.Hour)
	}
	require.Equal(t, []int{18, 12, 6}, ages("count"))
	require.Equal(t, []int{48, 24}, ages("age"))
	require.Empty(t, e.snapshots(bob, false), "%v has no tag", other.ID)

	require.NoError(t, e.RemoveSchedule(ctx, "count"))
	require.NoError(t, e.RemoveSchedule(ctx, "age"))
	require.True(t, store.Is(e.RemoveSchedule(ctx, "age"), store.KindNotFound))
	e.sleep(1000 * time.Hour)
	require.NoError(t, e.Tidy(ctx))
	require.Len(t, ages("age"), 2, "what was taken stays")

	for _, x := range []Schedule{
		{}, {Name: "a/b", Tag: daily, Every: time.Hour, Keep: 1}, {Name: "a", Every: time.Hour, Keep: 1},
		{Name: "a", Tag: daily, Every: time.Minute, Keep: 1}, {Name: "a", Tag: daily, Every: time.Hour},
		{Name: "a", Tag: daily, Every: time.Hour, Keep: 1, KeepFor: time.Hour},
	} {
		require.True(t, store.Is(e.AddSchedule(ctx, &x), store.KindInvalid), "%+v", x)
	}
}

// TestOthersCopiesAreNoneOfASchedule: who may use a snapshot can copy it with any tags.
// That neither takes the place of its owner's next snapshot nor has the others deleted.
func TestOthersCopiesAreNoneOfASchedule(t *testing.T) {
	e := newEnv(t)
	daily := machine.Tag{Key: "backup", Value: "daily"}
	v := e.volume(alice, "", 1)
	require.NoError(t, e.TagVolume(ctx, alice, v.ID, []machine.Tag{daily}, nil))
	require.NoError(t, e.AddSchedule(ctx, &Schedule{Name: "s", Tag: daily, Every: time.Hour, Keep: 2}))
	for n := range 2 {
		require.NoError(t, e.Tidy(ctx))
		require.Len(t, e.snapshots(alice, false), n+1)
		e.sleep(time.Hour)
	}
	taken := e.snapshots(alice, false)
	require.NoError(t, e.Share(ctx, alice, taken[0], &machine.ShareSnapshot{Add: []string{bob}}))
	for range 3 {
		_, err := e.CopySnapshot(ctx, bob, taken[0], "", Encrypt{}, machine.SnapshotAttributes{Tags: []machine.Tag{{Key: scheduledTag, Value: "s"}}})
		require.NoError(t, err)
	}
	require.NoError(t, e.Tidy(ctx))
	now := e.snapshots(alice, false)
	require.Len(t, now, 2)
	require.Equal(t, taken[1], now[0], "the next one was taken, and the oldest deleted")
	require.Len(t, e.snapshots(bob, false), 3)
}

// TestScheduleBesideAnotherClock: the process's clock is ahead of the family's, so the
// time for a snapshot comes twice with one token. The snapshot stays.
func TestScheduleBesideAnotherClock(t *testing.T) {
	e := newEnv(t)
	e.now = func() time.Time { return e.time().Add(time.Minute) }
	e.at.Store(e.time().Truncate(time.Hour).Add(-30 * time.Second).UnixMilli())
	daily := machine.Tag{Key: "backup", Value: "daily"}
	v := e.volume(alice, "", 1)
	require.NoError(t, e.TagVolume(ctx, alice, v.ID, []machine.Tag{daily}, nil))
	require.NoError(t, e.AddSchedule(ctx, &Schedule{Name: "s", Tag: daily, Every: time.Hour, Keep: 1}))
	require.NoError(t, e.Tidy(ctx))
	taken := e.snapshots(alice, false)
	require.Len(t, taken, 1)
	e.sleep(time.Hour - 31*time.Second)
	require.NoError(t, e.Tidy(ctx))
	require.Equal(t, taken, e.snapshots(alice, false))
}

// cutOff is a store in which nobody answers for a family.
type cutOff struct {
	store.Store
	family store.NS
}

func (s cutOff) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if ns == s.family {
		return nil, &store.Error{Op: "ask", Kind: store.KindUnavailable}
	}
	return s.Store.Ask(ctx, ns, key, query)
}

// TestSchedulesBesideALostFamily: a family that cannot be reached costs the others no
// snapshot.
func TestSchedulesBesideALostFamily(t *testing.T) {
	e := newEnv(t)
	daily := machine.Tag{Key: "backup", Value: "daily"}
	lost, v := e.volume(alice, "", 1), e.volume(bob, "", 1)
	require.NoError(t, e.TagVolume(ctx, bob, v.ID, []machine.Tag{daily}, nil))
	require.NoError(t, e.AddSchedule(ctx, &Schedule{Name: "s", Tag: daily, Every: time.Hour, Keep: 2}))
	s := New(Config{Store: cutOff{e.mem, lost.ID.Family}, Keys: e.keys, Host: e.host, Logger: e.log})
	require.True(t, store.Is(s.Tidy(ctx), store.KindUnavailable))
	require.Len(t, e.snapshots(bob, false), 1)
}
