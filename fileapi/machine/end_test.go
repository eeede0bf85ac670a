package machine

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

func TestEndOfAMountedFilesystem(t *testing.T) {
	e := newEnv(t)
	err := e.c.End(ctx, &End{})
	requireFails(t, err, store.KindConflict, ReasonMounted)
	require.ErrorContains(t, err, `"host"`)
	requireFails(t, e.c.Erase(ctx), store.KindConflict, ReasonArgument)
	e.file("still there")
	e.audit()

	require.NoError(t, e.c.CloseSession(ctx, &CloseSession{e.first}))
	require.NoError(t, e.c.End(ctx, &End{}))
	require.NoError(t, e.c.End(ctx, &End{}), "it may be repeated")
	_, err = e.c.OpenSession(ctx, &OpenSession{Lease: testLease})
	requireFails(t, err, store.KindNotFound, ReasonDeleted)
	_, err = e.c.Format(ctx, &Format{})
	requireFails(t, err, store.KindNotFound, ReasonDeleted)
	s, err := e.c.Status(ctx)
	require.NoError(t, err)
	require.True(t, s.Ended)
}

func TestEndOfAFilesystemThatWasNeverMade(t *testing.T) {
	e := newEnv(t)
	c := NewClient(e.s, e.ns+1)
	_, err := c.Status(ctx)
	requireFails(t, err, store.KindNotFound, ReasonStale)
	require.NoError(t, c.End(ctx, &End{}))
	_, err = c.Format(ctx, &Format{})
	requireFails(t, err, store.KindNotFound, ReasonDeleted)
	require.NoError(t, c.Erase(ctx))
}

// TestEraseLeavesNothing has mounts go on while their filesystem is erased. In the end
// there is no row but the one that says so, and no blob is referred to.
func TestEraseLeavesNothing(t *testing.T) {
	setRapid(t, "60", "40")
	rapid.Check(t, func(t *rapid.T) {
		e := newEnv(t)
		e.fill()
		who := []Caller{e.as(0), {Session: e.session("third")}, {Session: e.session("fourth")}}
		require.NoError(t, e.c.End(ctx, &End{Force: true}))
		step := erase{rowPlace{col: erased[0]}, 0}
		for made := 0; ; made++ {
			e.disturb(rapid.SampledFrom(who).Draw(t, "who"), rapid.IntRange(0, 7).Draw(t, "command"), made)
			step.Max = rapid.Uint32Range(1, 9).Draw(t, "rows")
			var r erasing
			require.NoError(t, e.c.do(ctx, Root, opErase, &step, &r))
			if r.Next.col == 0 {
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
func (e *env) disturb(who Caller, command, n int) {
	name := fmt.Sprint("new ", n)
	var err error
	switch command {
	case 0:
		_, err = e.c.Make(ctx, &Make{Caller: who, Dir: Root, Name: name, Type: TypeFile})
	case 1:
		_, err = e.c.Write(ctx, &Write{Caller: who, Ino: Root + 1, Slices: []Slice{{Data: []byte(name)}}})
	case 2:
		_, err = e.c.Link(ctx, &Link{who, Root + 1, Root, name})
	case 3:
		_, err = e.c.Renew(ctx, &Renew{Session: who.Session})
	case 4:
		_, err = e.c.Announce(ctx, &Announce{Session: who.Session, Open: []Ino{Root + 1}})
	case 5:
		err = e.c.do(ctx, Root, opSetUserLimit, &SetUserLimit{7, Usage{8, 9}}, nil)
	case 6:
		err = e.c.do(ctx, Root, opSetLimit, &SetLimit{Root, Usage{1 << 40, 1 << 40}}, nil)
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
	require.Equal(t, &Holdings{Open: 1, Locked: 1, Leased: 1}, h)
	h, err = e.c.Holdings(ctx, e.first)
	require.NoError(t, err)
	require.Equal(t, uint32(1), h.Waiting)
}
