package fsm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const testKeep = 24 * time.Hour

func (e *env) setTrash(keep time.Duration) {
	require.NoError(e.t, e.c.SetTrash(ctx, &machine.SetTrash{Keep: uint64(keep.Milliseconds())}))
}

// trash lists the trash in pages of one.
func (e *env) trash() []machine.Removal {
	t, err := e.c.Trash(ctx, 1)
	require.NoError(e.t, err)
	return t.List
}

func (e *env) lookup(name string) machine.Ino {
	a, err := e.c.Lookup(ctx, &machine.Caller{}, machine.Root, name)
	require.NoError(e.t, err)
	return a.Ino
}

func (e *env) restore(r *machine.Removal) error {
	return e.c.Do(ctx, machine.Root, machine.OpRestore, &machine.Restore{Removed: r.Removed, Ino: r.Attr.Ino}, nil)
}

// reapLater reaps when all sessions have said what is open.
func (e *env) reapLater(sessions ...machine.SessionID) int {
	for _, s := range sessions {
		e.renew(s, e.renew(s, 0).Now)
	}
	return e.reap()
}

// A directory that was removed with all below it comes back from its top to its files.
func TestRestore(t *testing.T) {
	e := newEnv(t)
	e.setTrash(testKeep)
	d := e.make(machine.Root, "d", machine.TypeDir, 0o750)
	f := e.make(d, "f", machine.TypeFile, 0o640)
	require.NoError(t, e.write(e.first, f, "text"))
	require.NoError(t, e.remove(d, "f", false))
	require.NoError(t, e.remove(machine.Root, "d", true))
	require.Zero(t, e.reapLater(e.first))
	e.audit()
	u, err := e.c.Space(ctx, machine.Root)
	require.NoError(t, err)
	require.Equal(t, machine.Usage{Bytes: 4, Inodes: 2}, u.Used, "it takes space")

	all := e.trash()
	require.Len(t, all, 2)
	require.Equal(t, []any{d, "f", f, machine.Root, "d", d}, []any{all[0].Dir, all[0].Name, all[0].Attr.Ino, all[1].Dir, all[1].Name, all[1].Attr.Ino})
	requireFails(t, e.restore(&all[0]), store.KindNotFound, machine.ReasonName)
	require.NoError(t, e.restore(&all[1]))
	require.NoError(t, e.restore(&all[0]))
	requireFails(t, e.restore(&all[0]), store.KindNotFound, machine.ReasonName)
	e.audit()
	require.Equal(t, []string{"f"}, e.names(d))
	require.Equal(t, "text", e.read(f))
	require.EqualValues(t, 0o750, e.attr(d).Mode)
	require.Empty(t, e.trash())
}

// What is replaced by a rename is in the trash too, and does not come back over another file.
func TestReplacedFilesAreInTheTrash(t *testing.T) {
	e := newEnv(t)
	e.setTrash(testKeep)
	old := e.file("a")
	e.file("b")
	_, err := e.c.Rename(ctx, &machine.Rename{Caller: e.as(0), Dir: machine.Root, Name: "b", ToDir: machine.Root, ToName: "a"})
	require.NoError(t, err)
	all := e.trash()
	require.Len(t, all, 1)
	requireFails(t, e.restore(&all[0]), store.KindExists, machine.ReasonExists)
	_, err = e.c.Rename(ctx, &machine.Rename{Caller: e.as(0), Dir: machine.Root, Name: "a", ToDir: machine.Root, ToName: "b"})
	require.NoError(t, err)
	require.NoError(t, e.restore(&all[0]))
	require.Equal(t, old, e.lookup("a"))
	e.audit()
}

// What was removed goes when its time is over, unless somebody has it open then.
func TestTrashEnds(t *testing.T) {
	e := newEnv(t)
	reader := e.session("reader")
	e.setTrash(testKeep)
	open := e.file("open")
	e.file("closed")
	for _, name := range []string{"open", "closed"} {
		require.NoError(t, e.remove(machine.Root, name, false))
	}
	_, err := e.c.Announce(ctx, &machine.Announce{Session: reader, Open: []machine.Ino{open}})
	require.NoError(t, err)
	e.wait(testKeep - time.Minute)
	require.Zero(t, e.reapLater(e.first, reader))
	require.Len(t, e.trash(), 2)
	e.wait(time.Minute)
	require.Equal(t, 1, e.reapLater(e.first, reader))
	require.Empty(t, e.trash())
	e.audit()
	_, err = e.c.Announce(ctx, &machine.Announce{Session: reader, Closed: []machine.Ino{open}})
	require.NoError(t, err)
	require.Equal(t, 1, e.reap())
	e.audit()
}

// An emptied trash is empty at once, and so is one that is not kept any more.
func TestEmptyTrash(t *testing.T) {
	e := newEnv(t)
	for _, empty := range []func(){
		func() { require.NoError(t, e.c.EmptyTrash(ctx)) },
		func() { e.setTrash(0) },
	} {
		e.setTrash(testKeep)
		e.file("f")
		require.NoError(t, e.remove(machine.Root, "f", false))
		all := e.trash()
		require.Len(t, all, 1)
		empty()
		require.Empty(t, e.trash())
		requireFails(t, e.restore(&all[0]), store.KindNotFound, machine.ReasonName)
		require.Equal(t, 1, e.reapLater(e.first))
		e.audit()
	}
	e.file("f")
	require.NoError(t, e.remove(machine.Root, "f", false))
	require.Empty(t, e.trash())
	requireFails(t, e.c.SetTrash(ctx, &machine.SetTrash{Keep: machine.MaxTrash + 1}), store.KindInvalid, machine.ReasonArgument)
}
