package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire/wiretest"
	"github.com/cairn-storage/cairn/store"
)

func FuzzRows(f *testing.F) { wiretest.FuzzRows(f, rowFormats()) }

// FuzzCommands runs arbitrary bytes as a command and as a query on a filesystem that
// has something of everything: no panic, no internal error, and all that is derived
// stays true.
func FuzzCommands(f *testing.F) {
	for _, m := range messageFormats(f) {
		f.Add(m.Bytes)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		e := newEnv(t)
		e.fill()
		_, err := e.s.Do(ctx, e.ns, machine.Root.Key(), b)
		wiretest.Harmless(t, err)
		if len(b) > 0 {
			_, err = e.s.Ask(ctx, e.ns, machine.Root.Key(), b)
			wiretest.Harmless(t, err)
		}
		e.audit()
	})
}

// fill makes something of everything: inode Root+1 is a file with data, a second
// name, locks and leases, Root+2 one without a name that is open.
func (e *env) fill() {
	other := e.session("other")
	n, gone := e.file("name"), e.file("gone")
	p, err := e.s.Put(ctx, e.c.Owner(n), store.ClassStandard, make([]byte, 9000))
	require.NoError(e.t, err)
	_, err = e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: []machine.Slice{{Len: 9000}, {Off: 5, Data: []byte("x")}}})
	require.NoError(e.t, err)
	d := e.make(machine.Root, "d", machine.TypeDir, 0o777)
	_, err = e.c.Link(ctx, &machine.Link{Caller: e.as(0), Ino: n, Dir: d, Name: "link"})
	require.NoError(e.t, err)
	_, err = e.c.Announce(ctx, &machine.Announce{Session: other, Open: []machine.Ino{gone}})
	require.NoError(e.t, err)
	require.NoError(e.t, e.remove(machine.Root, "gone", false))
	e.lock(n, machine.Lock{Session: other, Kind: machine.LockPOSIX, Write: true, End: 9}, true)
	e.lock(n, machine.Lock{Session: e.first, Kind: machine.LockPOSIX, Write: true, End: 9}, true)
	require.NoError(e.t, e.lease(other, d, false))
	require.NoError(e.t, e.lease(e.first, n, true))
	_, err = e.c.Spend(ctx, &machine.Spend{Large: 1})
	require.NoError(e.t, err)
	require.NoError(e.t, e.c.SetRules(ctx, &machine.SetRules{Rules: machine.Rules{IA: 1, Day: 1}}))
	_, err = e.c.Used(ctx, &machine.Used{Inos: []machine.Ino{n}})
	require.NoError(e.t, err)
}
