package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// TestCopy copies a snapshot to another family: nobody sees half of it, nothing but the
// copy gets in, and what is given up leaves nothing.
func TestCopy(t *testing.T) {
	from := newEnv(t)
	b := from.create(1)
	from.flush(b, at{0, 1}, at{0, 2}, at{255, 3})
	held := from.snapshot(b)
	want := from.read(Target{Snapshot: held})
	e := *from
	e.ns = store.MakeNS(store.KindBlock, 8)
	start := &StartCopy{
		Copy:   Copy{Family: from.ns, Source: 7, Held: held, Size: 1, Pages: 3},
		Volume: Attributes{Spec: Spec{Size: 2}}, IsSnapshot: true, Snapshot: testSnap,
	}
	made, err := e.c.StartCopy(ctx, e.ns, start)
	require.NoError(t, err)
	require.Equal(t, Created{1, 1}, made)
	snapshot := func() *Snapshot {
		s, err := e.c.Snapshot(ctx, e.ns, made.Snapshot)
		require.NoError(t, err)
		return s
	}
	_, err = e.c.CompleteSnapshot(ctx, e.ns, made.Snapshot)
	requireFails(t, err, store.KindConflict, ReasonState)
	_, err = e.c.Flush(ctx, e.ns, &Flush{Branch: made.Branch}) // as for blocks that are put
	requireFails(t, err, store.KindConflict, ReasonState)
	e.copyOn(made.Branch, 200)
	require.Equal(t, SnapshotPending, snapshot().State)
	require.Equal(t, 66, snapshot().Copy.Percent())
	_, err = e.c.Flush(ctx, e.ns, &Flush{Branch: made.Branch, Epoch: copyEpoch, Upto: 200}) // of another process
	requireFails(t, err, store.KindPrecondition, ReasonGap)
	e.copyOn(made.Branch, 200)
	require.Equal(t, SnapshotCompleted, snapshot().State)
	require.Nil(t, snapshot().Copy)
	require.EqualValues(t, 3, snapshot().Mapped)
	require.Equal(t, want, e.read(Target{Snapshot: made.Snapshot}))
	e.audit()

	start.IsSnapshot, start.Token = false, "t"
	made, err = e.c.StartCopy(ctx, e.ns, start)
	require.NoError(t, err)
	start.Held++
	again, err := e.c.StartCopy(ctx, e.ns, start)
	require.NoError(t, err)
	require.Equal(t, made, again)
	e.copyOn(made.Branch, 1)
	_, err = e.c.Claim(ctx, e.ns, &Claim{Branch: made.Branch, Owner: "gw", Epoch: copyEpoch})
	requireFails(t, err, store.KindConflict, ReasonState)
	e.copyOn(made.Branch, 300)
	e.claim(made.Branch)
	require.Equal(t, want, e.read(Target{Branch: made.Branch}))
	require.Equal(t, SnapshotID(7), e.volume(made.Branch).Copy.Source)
	e.flush(made.Branch, at{0, 0})
	require.Len(t, e.read(Target{Branch: made.Branch}), 4)

	start.Token, start.Held = "", held
	given, err := e.c.StartCopy(ctx, e.ns, start)
	require.NoError(t, err)
	e.copyOn(given.Branch, 1)
	require.NoError(t, e.c.FailCopy(ctx, e.ns, &FailCopy{given.Branch, "a key"}))
	e.copyOn(given.Branch, 300)
	require.Equal(t, VolumeCreating, e.branchOf(given.Branch).State, "it has failed")
	require.NoError(t, e.c.DeleteVolume(ctx, e.ns, &DeleteVolume{Branch: given.Branch}))
	requireFails(t, e.c.FailCopy(ctx, e.ns, &FailCopy{given.Branch, "a key"}), store.KindNotFound, ReasonVolume)
	start.IsSnapshot = true
	given, err = e.c.StartCopy(ctx, e.ns, start)
	require.NoError(t, err)
	e.copyOn(given.Branch, 1)
	e.deleteSnapshot(given.Snapshot)
	e.deleteSnapshot(1)
	e.deleteVolume(made.Branch)
	e.sweep()
	e.audit()
	e.inspect(func(v view) error {
		for col := colBranch; col <= colPlace; col++ {
			require.NoError(t, v.walk(col, nil, nil, func(_, _ []byte) (bool, error) {
				require.Equal(t, colFamily, col)
				return false, nil
			}))
		}
		return nil
	})

	for _, bad := range []Copy{{}, {Size: 3}, {Size: 1 << 20}} {
		_, err := e.c.StartCopy(ctx, e.ns, &StartCopy{Copy: bad, Volume: Attributes{Spec: Spec{Size: 2}}})
		requireFails(t, err, store.KindInvalid, ReasonSize)
	}
}
