package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func newFilePart(dir, no Ino, name string) Part {
	return Part{Ino: no, Command: &Make{Dir: dir, Name: name, Type: TypeFile, Mode: 0o666}}
}

func (e *env) commit(s SessionID, parts ...Part) (*Committed, error) {
	return e.c.Commit(ctx, &Commit{Batch: Batch{s, parts}})
}

func TestReservedNumbersGoToNoOtherFile(t *testing.T) {
	e := newEnv(t)
	d, err := e.c.Delegate(ctx, &Delegate{e.as(0), Root})
	require.NoError(t, err)
	require.Equal(t, Numbers{Root + 1, FirstFiles}, d.Files)
	more, err := e.c.ReserveFiles(ctx, &ReserveFiles{e.as(0), Root, 10})
	require.NoError(t, err)
	require.Equal(t, Numbers{Root + 1 + FirstFiles, 10}, *more)

	_, err = e.commit(e.first, newFilePart(Root, Root+5, "later"), newFilePart(Root, Root+2, "earlier"))
	require.NoError(t, err)
	other := e.make(Root, "other", TypeFile, 0o666)
	require.Equal(t, more.First+10, other)
	_, err = e.commit(e.first, newFilePart(Root, Root+5, "twice"))
	requireFails(t, err, store.KindConflict, ReasonVersion)
	_, err = e.commit(e.first, newFilePart(Root, other+1, "not reserved"))
	requireFails(t, err, store.KindInvalid, ReasonArgument)

	dirs, err := e.c.Reserve(ctx, &Reserve{e.first})
	require.NoError(t, err)
	sub := dirs.First
	_, err = e.commit(e.first, Part{Ino: sub, Command: &Make{Dir: Root, Name: "sub", Type: TypeDir, Mode: 0o777}}, newFilePart(sub, sub+FirstFiles, "last"))
	require.NoError(t, err)
	require.Equal(t, sub+FirstFiles+1, e.make(sub, "next", TypeFile, 0o666))
}

// A replayed Commit may meet a directory that is delegated to another session by now.
func TestCommitIntoAnotherDelegationChangesNothing(t *testing.T) {
	e := newEnv(t)
	dir := e.make(Root, "dir", TypeDir, 0o777)
	for _, n := range []Ino{Root, dir} {
		_, err := e.c.ReserveFiles(ctx, &ReserveFiles{e.as(0), n, 1})
		require.NoError(t, err)
	}
	other, err := e.c.OpenSession(ctx, &OpenSession{Lease: MaxLease})
	require.NoError(t, err)
	require.NoError(t, e.lease(other.Session, dir, true))
	_, err = e.commit(e.first, newFilePart(Root, Root+1, "a"), newFilePart(dir, dir+1, "b"))
	requireFails(t, err, store.KindConflict, ReasonRecall)
	_, err = e.c.Lookup(ctx, &Caller{}, Root, "a")
	requireFails(t, err, store.KindNotFound, ReasonName)
	_, err = e.c.ReserveFiles(ctx, &ReserveFiles{e.as(0), dir, 1})
	requireFails(t, err, store.KindConflict, ReasonRecall)
}

func TestCommitReportsLimits(t *testing.T) {
	e := newEnv(t)
	dir := e.make(Root, "dir", TypeDir, 0o777)
	free, limited := e.make(Root, "f", TypeFile, 0o666), e.make(dir, "f", TypeFile, 0o666)
	require.NoError(t, e.c.SetLimit(ctx, &SetLimit{dir, Usage{Bytes: 100}}))
	require.NoError(t, e.c.SetUserLimit(ctx, &SetUserLimit{7, Usage{Inodes: 100}}))
	for _, test := range []struct {
		x    Late
		want bool
	}{
		{&Write{Ino: free, Slices: []Slice{{Data: []byte("data")}}}, false},
		{&Write{Ino: limited, Slices: []Slice{{Data: []byte("data")}}}, true},
		{&SetAttr{Ino: free, Set: SetUID, UID: 7}, true},
	} {
		r, err := e.commit(e.first, Part{Command: test.x})
		require.NoError(t, err)
		require.Equal(t, test.want, r.Limited, "%+v", test.x)
	}
}
