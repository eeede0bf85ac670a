package guard

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A confined mount sees what its directory was, and nothing else of a snapshot. No mount makes
// or deletes one.
func TestSnapshotsAreNoWayOut(t *testing.T) {
	w := newWorld(t, toA)
	ctx := t.Context()
	c, m := w.mount("fsap-a")
	super := machine.Caller{Session: w.session(c)}
	_, err := c.Make(ctx, &machine.Make{Caller: super, Dir: m.Root, Name: "mine", Type: machine.TypeFile, Mode: 0o600})
	require.NoError(t, err)
	_, err = w.inside.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"})
	require.NoError(t, err)

	mine, err := c.Lookup(ctx, &super, machine.SnapshotsOf(m.Root), "s")
	require.NoError(t, err)
	l, err := c.Entries(ctx, mine.Ino, 0, 10, true)
	require.NoError(t, err)
	require.Len(t, l.List, 1)
	_, err = c.Map(ctx, l.List[0].Ino, 0, 10)
	require.NoError(t, err)

	all, err := w.inside.Lookup(ctx, &machine.Caller{}, machine.SnapshotsOf(machine.Root), "s")
	require.NoError(t, err)
	b, err := w.inside.Lookup(ctx, &machine.Caller{}, all.Ino, "b")
	require.NoError(t, err)
	secret, err := w.inside.Lookup(ctx, &machine.Caller{}, b.Ino, "secret")
	require.NoError(t, err)
	for _, n := range []machine.Ino{machine.SnapshotsOf(machine.Root), all.Ino, b.Ino, secret.Ino} {
		_, err := c.Attr(ctx, n)
		reason(t, machine.ReasonAccess, err)
	}
	_, err = c.Map(ctx, secret.Ino, 0, 10)
	reason(t, machine.ReasonAccess, err)

	free, _ := w.mount("")
	_, err = free.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "t"})
	require.True(t, store.Is(err, store.KindDenied), "%v", err)
	for _, err := range []error{
		free.DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: "s"}), free.SetTrash(ctx, &machine.SetTrash{}), free.EmptyTrash(ctx),
	} {
		require.True(t, store.Is(err, store.KindDenied), "%v", err)
	}
}
