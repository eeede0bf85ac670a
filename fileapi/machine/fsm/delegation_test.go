package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func newFilePart(dir, no machine.Ino, name string) machine.Part {
	return machine.Part{Ino: no, Command: &machine.Make{Dir: dir, Name: name, Type: machine.TypeFile, Mode: 0o666}}
}

func (e *env) commit(s machine.SessionID, parts ...machine.Part) (*machine.Committed, error) {
	return e.c.Commit(ctx, &machine.Commit{Batch: machine.Batch{Session: s, Parts: parts}})
}

func TestReservedNumbersGoToNoOtherFile(t *testing.T) {
	e := newEnv(t)
	d, err := e.c.Delegate(ctx, &machine.Delegate{Caller: e.as(0), Dir: machine.Root})
	require.NoError(t, err)
	require.Equal(t, machine.Numbers{First: machine.Root + 1, Count: machine.FirstFiles}, d.Files)
	more, err := e.c.ReserveFiles(ctx, &machine.ReserveFiles{Caller: e.as(0), Dir: machine.Root, Count: 10})
	require.NoError(t, err)
	require.Equal(t, machine.Numbers{First: machine.Root + 1 + machine.FirstFiles, Count: 10}, *more)

	_, err = e.commit(e.first, newFilePart(machine.Root, machine.Root+5, "later"), newFilePart(machine.Root, machine.Root+2, "earlier"))
	require.NoError(t, err)
	other := e.make(machine.Root, "other", machine.TypeFile, 0o666)
	require.Equal(t, more.First+10, other)
	_, err = e.commit(e.first, newFilePart(machine.Root, machine.Root+5, "twice"))
	requireFails(t, err, store.KindConflict, machine.ReasonVersion)
	_, err = e.commit(e.first, newFilePart(machine.Root, other+1, "not reserved"))
	requireFails(t, err, store.KindInvalid, machine.ReasonArgument)

	dirs, err := e.c.Reserve(ctx, &machine.Reserve{Session: e.first})
	require.NoError(t, err)
	sub := dirs.First
	_, err = e.commit(e.first, machine.Part{Ino: sub, Command: &machine.Make{Dir: machine.Root, Name: "sub", Type: machine.TypeDir, Mode: 0o777}}, newFilePart(sub, sub+machine.FirstFiles, "last"))
	require.NoError(t, err)
	require.Equal(t, sub+machine.FirstFiles+1, e.make(sub, "next", machine.TypeFile, 0o666))
}

// A replayed Commit may meet a directory that is delegated to another session by now.
func TestCommitIntoAnotherDelegationChangesNothing(t *testing.T) {
	e := newEnv(t)
	dir := e.make(machine.Root, "dir", machine.TypeDir, 0o777)
	for _, n := range []machine.Ino{machine.Root, dir} {
		_, err := e.c.ReserveFiles(ctx, &machine.ReserveFiles{Caller: e.as(0), Dir: n, Count: 1})
		require.NoError(t, err)
	}
	other, err := e.c.OpenSession(ctx, &machine.OpenSession{Lease: machine.MaxLease})
	require.NoError(t, err)
	require.NoError(t, e.lease(other.Session, dir, true))
	_, err = e.commit(e.first, newFilePart(machine.Root, machine.Root+1, "a"), newFilePart(dir, dir+1, "b"))
	requireFails(t, err, store.KindConflict, machine.ReasonRecall)
	_, err = e.c.Lookup(ctx, &machine.Caller{}, machine.Root, "a")
	requireFails(t, err, store.KindNotFound, machine.ReasonName)
	_, err = e.c.ReserveFiles(ctx, &machine.ReserveFiles{Caller: e.as(0), Dir: dir, Count: 1})
	requireFails(t, err, store.KindConflict, machine.ReasonRecall)
}

func TestCommitReportsLimits(t *testing.T) {
	e := newEnv(t)
	dir := e.make(machine.Root, "dir", machine.TypeDir, 0o777)
	free, limited := e.make(machine.Root, "f", machine.TypeFile, 0o666), e.make(dir, "f", machine.TypeFile, 0o666)
	require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: dir, Limit: machine.Usage{Bytes: 100}}))
	require.NoError(t, e.c.SetUserLimit(ctx, &machine.SetUserLimit{UID: 7, Limit: machine.Usage{Inodes: 100}}))
	for _, test := range []struct {
		x    machine.Late
		want bool
	}{
		{&machine.Write{Ino: free, Slices: []machine.Slice{{Data: []byte("data")}}}, false},
		{&machine.Write{Ino: limited, Slices: []machine.Slice{{Data: []byte("data")}}}, true},
		{&machine.SetAttr{Ino: free, Set: machine.SetUID, UID: 7}, true},
	} {
		r, err := e.commit(e.first, machine.Part{Command: test.x})
		require.NoError(t, err)
		require.Equal(t, test.want, r.Limited, "%+v", test.x)
	}
}
