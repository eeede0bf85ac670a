package fsm

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (e *env) snapshot(name string) *machine.Snapshot {
	s, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: name})
	require.NoError(e.t, err)
	return s
}

func (e *env) unsnapshot(name string) {
	require.NoError(e.t, e.c.DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: name}))
}

// What a snapshot has is read like anything else, and changed by nothing.
func TestSnapshotsAreReadOnly(t *testing.T) {
	e := newEnv(t)
	d := e.make(machine.Root, "d", machine.TypeDir, 0o755)
	n := e.make(d, "f", machine.TypeFile, 0o666)
	require.NoError(t, e.write(e.first, n, "old"))
	_, err := e.c.SetXattr(ctx, &machine.SetXattr{Caller: e.as(0), Ino: n, Name: "user.a", Value: []byte("1")})
	require.NoError(t, err)
	s := e.snapshot("s")
	require.Equal(t, machine.Usage{Bytes: 3, Inodes: 2}, s.Used)

	require.NoError(t, e.write(e.first, n, "newer"))
	for _, x := range []*machine.SetXattr{{Name: "user.a", Remove: true}, {Name: "user.b", Value: []byte("2")}} {
		x.Caller, x.Ino = e.as(0), n
		_, err := e.c.SetXattr(ctx, x)
		require.NoError(t, err)
	}
	f := e.in("s", "d", "f")
	require.Equal(t, "old", e.read(f.Ino))
	l, err := e.c.Xattrs(ctx, &machine.Caller{}, f.Ino)
	require.NoError(t, err)
	require.Equal(t, []machine.Xattr{{Name: "user.a", Value: []byte("1")}}, l.List)
	u, err := e.c.Space(ctx, e.in("s").Ino)
	require.NoError(t, err)
	require.Equal(t, s.Used, u.Used)
	_, err = e.c.Access(ctx, &machine.Caller{}, f.Ino, machine.MayWrite)
	requireFails(t, err, store.KindDenied, machine.ReasonReadOnly)

	who, past := e.as(0), e.in("s", "d").Ino
	for name, err := range map[string]error{
		"write":  e.write(e.first, f.Ino, "x"),
		"make":   second(e.c.Make(ctx, &machine.Make{Caller: who, Dir: past, Name: "x", Type: machine.TypeFile})),
		"remove": e.remove(past, "f", false),
		"rename": second(e.c.Rename(ctx, &machine.Rename{Caller: who, Dir: past, Name: "f", ToDir: machine.Root, ToName: "f"})),
		"link":   second(e.c.Link(ctx, &machine.Link{Caller: who, Ino: f.Ino, Dir: machine.Root, Name: "f"})),
		"chmod":  second(e.c.SetAttr(ctx, &machine.SetAttr{Caller: who, Ino: f.Ino, Set: machine.SetMode})),
		"copy":   second(e.c.Copy(ctx, &machine.Copy{Caller: who, From: n, To: f.Ino, Len: 1})),
		"list":   second(e.c.Make(ctx, &machine.Make{Caller: who, Dir: machine.SnapshotsOf(machine.Root), Name: "x", Type: machine.TypeDir})),
	} {
		require.Equal(t, machine.ReasonReadOnly, store.ReasonOf(err), "%s: %v", name, err)
	}
	e.audit()
}

func second[T any](_ T, err error) error { return err }

// Every directory leads to what it was, where there are snapshots that have it.
func TestSnapshotsOfADirectory(t *testing.T) {
	e := newEnv(t)
	e.snapshot("before")
	d := e.make(machine.Root, "d", machine.TypeDir, 0o750)
	e.snapshot("empty")
	e.make(d, "f", machine.TypeFile, 0o600)
	e.snapshot("full")
	require.Equal(t, []string{"before", "empty", "full"}, e.names(machine.SnapshotsOf(machine.Root)))
	require.Equal(t, []string{"empty", "full"}, e.names(machine.SnapshotsOf(d)))
	_, err := e.c.Lookup(ctx, &machine.Caller{}, machine.SnapshotsOf(d), "before")
	requireFails(t, err, store.KindNotFound, machine.ReasonName)
	require.EqualValues(t, 0o550, e.attr(machine.SnapshotsOf(d)).Mode)
	_, err = e.c.Lookup(ctx, &machine.Caller{UID: 5, GID: 5}, machine.SnapshotsOf(d), "full")
	requireFails(t, err, store.KindDenied, machine.ReasonAccess)
	a, err := e.c.Lookup(ctx, &machine.Caller{}, machine.SnapshotsOf(d), "full")
	require.NoError(t, err)
	require.Equal(t, e.in("full", "d"), a)
	require.Equal(t, []string{"f"}, e.names(a.Ino))
}

func TestSnapshotNames(t *testing.T) {
	e := newEnv(t)
	e.snapshot("a")
	f := e.in("a")
	for name, reason := range map[string]string{"a": machine.ReasonExists, "": machine.ReasonArgument, "..": machine.ReasonArgument, "b/c": machine.ReasonArgument} {
		_, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: name})
		require.Equal(t, reason, store.ReasonOf(err), "%q: %v", name, err)
	}
	e.unsnapshot("a")
	requireFails(t, e.c.DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: "a"}), store.KindNotFound, machine.ReasonName)
	_, err := e.c.Attr(ctx, f.Ino)
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
	e.snapshot("a")
	require.NotEqual(t, f.Ino, e.in("a").Ino, "a number does not come back so soon")
}

func TestTooManySnapshots(t *testing.T) {
	e := newEnv(t)
	for i := range machine.MaxSnapshots {
		e.snapshot(fmt.Sprint(i))
	}
	_, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "more"})
	requireFails(t, err, store.KindTooLarge, machine.ReasonSnapshots)
	l, err := e.c.Snapshots(ctx)
	require.NoError(t, err)
	require.Len(t, l.List, machine.MaxSnapshots)
	e.unsnapshot("7")
	e.reap()
	e.snapshot("more")
}

// A filesystem that has made very many directories needs several slots for a snapshot.
func TestSnapshotsWithLargeNumbers(t *testing.T) {
	e := newEnv(t)
	low := e.file("low")
	require.NoError(t, e.write(e.first, low, "low"))
	e.probe.before = func(c *change) {
		f, err := c.filesystem()
		require.NoError(t, err)
		f.block, f.changed = 3<<24, true
		c.put(machine.ColNewest, machine.Root, nil, &newestRec{slot: machine.Slots - 2}) // the first one goes round
		_, err = c.commit()
		require.NoError(t, err)
	}
	d := e.make(machine.Root, "d", machine.TypeDir, 0o755)
	high := e.make(d, "high", machine.TypeFile, 0o644)
	require.EqualValues(t, 3, high.High())
	require.NoError(t, e.write(e.first, high, "high"))
	seen := map[machine.Ino]bool{}
	for i := range 5 {
		name := fmt.Sprint(i)
		e.snapshot(name)
		for _, n := range []machine.Ino{e.in(name, "low").Ino, e.in(name, "d", "high").Ino} {
			require.False(t, seen[n])
			seen[n] = true
		}
		if i > 0 {
			e.unsnapshot(fmt.Sprint(i - 1))
			e.reap()
		}
	}
	require.NoError(t, e.write(e.first, high, "other"))
	require.Equal(t, "low", e.read(e.in("4", "low").Ino))
	require.Equal(t, "high", e.read(e.in("4", "d", "high").Ino))
	e.audit()
}
