package fsm

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestEndOfAMountedFilesystem(t *testing.T) {
	e := newEnv(t)
	err := e.c.End(ctx, &machine.End{})
	requireFails(t, err, store.KindConflict, machine.ReasonMounted)
	require.ErrorContains(t, err, `"host"`)
	requireFails(t, e.c.Erase(ctx), store.KindConflict, machine.ReasonArgument)
	e.file("still there")
	e.audit()

	require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: e.first}))
	require.NoError(t, e.c.End(ctx, &machine.End{}))
	require.NoError(t, e.c.End(ctx, &machine.End{}), "it may be repeated")
	_, err = e.c.OpenSession(ctx, &machine.OpenSession{Lease: testLease})
	requireFails(t, err, store.KindNotFound, machine.ReasonDeleted)
	_, err = e.c.Format(ctx, &machine.Format{})
	requireFails(t, err, store.KindNotFound, machine.ReasonDeleted)
	s, err := e.c.Status(ctx)
	require.NoError(t, err)
	require.True(t, s.Ended)
}

func TestEndOfAFilesystemThatWasNeverMade(t *testing.T) {
	e := newEnv(t)
	c := machine.NewClient(e.s, e.ns+1)
	_, err := c.Status(ctx)
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
	require.NoError(t, c.End(ctx, &machine.End{}))
	_, err = c.Format(ctx, &machine.Format{})
	requireFails(t, err, store.KindNotFound, machine.ReasonDeleted)
	require.NoError(t, c.Erase(ctx))
}

// TestEraseLeavesNothing has mounts go on while their filesystem is erased. In the end
// there is no row but the one that says so, and no blob is referred to.
func TestEraseLeavesNothing(t *testing.T) {
	setRapid(t, "60", "40")
	rapid.Check(t, func(t *rapid.T) {
		e := newEnv(t)
		e.fill()
		who := []machine.Caller{e.as(0), {Session: e.session("third")}, {Session: e.session("fourth")}}
		require.NoError(t, e.c.End(ctx, &machine.End{Force: true}))
		step := machine.Erase{From: machine.RowPlace{Col: machine.Erased[0]}, Max: 0}
		for made := 0; ; made++ {
			e.disturb(rapid.SampledFrom(who).Draw(t, "who"), rapid.IntRange(0, 7).Draw(t, "command"), made)
			step.Max = rapid.Uint32Range(1, 9).Draw(t, "rows")
			var r machine.Erasing
			require.NoError(t, e.c.Do(ctx, machine.Root, machine.OpErase, &step, &r))
			if r.Next.Col == 0 {
				break
			}
			step.From = r.Next
		}
		for command := range 8 {
			e.disturb(who[0], command, 0)
		}
		require.Equal(t, 1, e.s.Stats().Rows)
		require.Zero(t, e.s.Stats().Referenced)
		require.NoError(t, e.s.Audit())
	})
}

// disturb gives a command that makes rows, if it still can.
func (e *env) disturb(who machine.Caller, command, n int) {
	name := fmt.Sprint("new ", n)
	var err error
	switch command {
	case 0:
		_, err = e.c.Make(ctx, &machine.Make{Caller: who, Dir: machine.Root, Name: name, Type: machine.TypeFile})
	case 1:
		_, err = e.c.Write(ctx, &machine.Write{Caller: who, Ino: machine.Root + 1, Slices: []machine.Slice{{Data: []byte(name)}}})
	case 2:
		_, err = e.c.Link(ctx, &machine.Link{Caller: who, Ino: machine.Root + 1, Dir: machine.Root, Name: name})
	case 3:
		_, err = e.c.Renew(ctx, &machine.Renew{Session: who.Session})
	case 4:
		_, err = e.c.Announce(ctx, &machine.Announce{Session: who.Session, Open: []machine.Ino{machine.Root + 1}})
	case 5:
		err = e.c.Do(ctx, machine.Root, machine.OpSetUserLimit, &machine.SetUserLimit{UID: 7, Limit: machine.Usage{Bytes: 8, Inodes: 9}}, nil)
	case 6:
		err = e.c.Do(ctx, machine.Root, machine.OpSetLimit, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 1 << 40, Inodes: 1 << 40}}, nil)
	case 7:
		_, err = e.c.Reap(ctx)
	}
	if err != nil {
		require.NotEqual(e.t, store.KindInternal, store.KindOf(err), "%v", err)
		require.NotEqual(e.t, store.KindCorrupt, store.KindOf(err), "%v", err)
	}
}

func TestHoldings(t *testing.T) {
	e := newEnv(t)
	e.fill()
	h, err := e.c.Holdings(ctx, e.first+1)
	require.NoError(t, err)
	require.Equal(t, &machine.Holdings{Open: 1, Locked: 1, Leased: 1}, h)
	h, err = e.c.Holdings(ctx, e.first)
	require.NoError(t, err)
	require.Equal(t, uint32(1), h.Waiting)
}
