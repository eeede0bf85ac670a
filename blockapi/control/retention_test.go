package control

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// TestRetention deletes volumes and snapshots under rules.
func TestRetention(t *testing.T) {
	e := newEnv(t)
	tagged, plain := e.volume(alice, "tagged", 1), e.volume(alice, "plain", 1)
	important := machine.Tag{Key: "important", Value: "yes"}
	require.NoError(t, e.TagVolume(ctx, alice, tagged.ID, []machine.Tag{important}, nil))
	long, all := &Retention{Name: "long", Tag: important, Days: 30}, &Retention{Name: "all", Days: 2}
	require.NoError(t, e.AddRetention(ctx, long))
	require.NoError(t, e.AddRetention(ctx, all))
	require.True(t, store.Is(e.AddRetention(ctx, all), store.KindExists))
	list, err := e.Retentions(ctx)
	require.NoError(t, err)
	require.Equal(t, []*Retention{all, long}, list)

	s := e.snapshot(alice, plain)
	require.NoError(t, e.DeleteSnapshot(ctx, alice, s.ID, 0))
	require.NoError(t, e.Delete(ctx, alice, plain.ID, 7, false), "more than the rule wants")
	require.NoError(t, e.Delete(ctx, alice, tagged.ID, 0, false))
	days := func(until store.Time) time.Duration { return until.Std().Sub(e.time()) / (24 * time.Hour) }
	binned, err := e.Snapshot(ctx, alice, s.ID)
	require.NoError(t, err)
	require.EqualValues(t, 2, days(binned.Until))
	for v, want := range map[*Volume]int{plain: 7, tagged: 30} {
		v, err := e.Volume(ctx, alice, v.ID)
		require.NoError(t, err)
		require.Equal(t, machine.VolumeRecoverable, v.State)
		require.EqualValues(t, want, days(v.Until))
	}

	require.NoError(t, e.RemoveRetention(ctx, "all"))
	require.NoError(t, e.RemoveRetention(ctx, "long"))
	require.True(t, store.Is(e.RemoveRetention(ctx, "long"), store.KindNotFound))
	require.Len(t, e.volumes(alice, machine.VolumeRecoverable, catalog.VolumeID{}), 2)
	last := e.volume(alice, "last", 1)
	require.NoError(t, e.Delete(ctx, alice, last.ID, 0, false))
	_, err = e.Volume(ctx, alice, last.ID)
	require.True(t, store.Is(err, store.KindNotFound))

	for _, x := range []Retention{{Name: "a/b", Days: 1}, {Name: "a"}, {Name: "a", Days: 3651}, {Name: "a", Tag: machine.Tag{Value: "v"}, Days: 1}} {
		require.True(t, store.Is(e.AddRetention(ctx, &x), store.KindInvalid), "%+v", x)
	}
}
