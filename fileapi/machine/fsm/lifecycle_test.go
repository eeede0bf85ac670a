package fsm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const testDay = 24 * time.Hour

// keep sets rules with days as they are.
func (e *env) keep(r machine.Rules) {
	r.Day = uint32(testDay / time.Millisecond)
	require.NoError(e.t, e.c.SetRules(ctx, &machine.SetRules{Rules: r}))
}

// large makes a file that is worth moving.
func (e *env) large(name string) machine.Ino {
	n := e.file(name)
	e.writeBlob(n, machine.TierLeast)
	return n
}

func (e *env) writeBlob(n machine.Ino, size int) {
	p, err := e.s.Put(ctx, e.c.Owner(n), store.ClassStandard, make([]byte, size))
	require.NoError(e.t, err)
	_, err = e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: []machine.Slice{{Len: uint32(size)}}})
	require.NoError(e.t, err)
}

func (e *env) use(n machine.Ino) {
	h, err := e.c.Used(ctx, &machine.Used{Inos: []machine.Ino{n, n + 1000, machine.Root}})
	require.NoError(e.t, err)
	require.Equal(e.t, &machine.Heard{Wanted: true, Again: uint64(testDay / 4 / time.Millisecond)}, h)
}

// pass does what a worker does, if it is time, and returns what it moved.
func (e *env) pass() (moved []machine.Transition) {
	at, err := e.c.Pass(ctx, &machine.Pass{Worker: 1})
	require.NoError(e.t, err)
	for at.Next != 0 {
		p, err := e.c.Transitions(ctx, at.Next)
		require.NoError(e.t, err)
		for _, x := range p.List {
			require.NoError(e.t, e.c.Settle(ctx, &machine.Settle{Ino: x.Ino, Tier: x.To, Data: x.Data}))
			p.Counted[x.From] -= x.Bytes
			p.Counted[x.To] += x.Bytes
		}
		moved = append(moved, p.List...)
		at, err = e.c.Pass(ctx, &machine.Pass{Worker: 1, From: at.Next, To: p.Next, Counted: p.Counted})
		require.NoError(e.t, err)
	}
	return moved
}

// moves lets days pass, and checks which way the only file goes on the last of them.
func (e *env) moves(days float64, from, to machine.Tier) {
	e.now = e.now.Add(time.Duration(days * float64(testDay)))
	moved := e.pass()
	if from == to {
		require.Empty(e.t, moved)
		return
	}
	require.Len(e.t, moved, 1)
	require.Equal(e.t, []machine.Tier{from, to}, []machine.Tier{moved[0].From, moved[0].To})
	l, err := e.c.Lifecycle(ctx)
	require.NoError(e.t, err)
	want := machine.Tiers{}
	want[to] = moved[0].Bytes
	require.Equal(e.t, want, l.Held)
}

func TestFilesMoveByTheirUse(t *testing.T) {
	e := newEnv(t)
	h, err := e.c.Used(ctx, &machine.Used{Inos: []machine.Ino{machine.Root + 1}})
	require.NoError(t, err)
	require.False(t, h.Wanted, "without rules")
	n := e.large("f")
	e.now = e.now.Add(1000 * testDay)
	e.keep(machine.Rules{IA: 7, Archive: 30, Back: true})
	e.moves(7, machine.TierStandard, machine.TierStandard) // uses are known only now
	e.use(n)
	e.moves(7, machine.TierStandard, machine.TierStandard)
	e.moves(0.5, machine.TierStandard, machine.TierIA)
	e.moves(15, machine.TierIA, machine.TierIA)
	e.use(n)
	e.moves(0.1, machine.TierIA, machine.TierStandard)
	e.moves(8, machine.TierStandard, machine.TierIA)
	e.moves(23, machine.TierIA, machine.TierArchive)
	e.use(n)
	e.keep(machine.Rules{Archive: 30})
	e.moves(1, machine.TierArchive, machine.TierArchive) // nothing says that it comes back
	e.keep(machine.Rules{Back: true})
	e.moves(1, machine.TierArchive, machine.TierStandard)
	e.keep(machine.Rules{})
	e.moves(1000, machine.TierStandard, machine.TierStandard)
	e.audit()
}

// What is written to a file in another tier follows it there after a day.
func TestNewBytesFollow(t *testing.T) {
	e := newEnv(t)
	n := e.large("f")
	e.keep(machine.Rules{IA: 1})
	e.moves(2, machine.TierStandard, machine.TierIA)
	settled := e.attr(n).Version
	e.use(n)
	e.writeBlob(n, machine.TierLeast)
	e.moves(0.5, machine.TierIA, machine.TierIA)
	e.now = e.now.Add(testDay)
	moved := e.pass()
	require.Len(t, moved, 1)
	require.Equal(t, machine.Transition{Ino: n, From: machine.TierIA, To: machine.TierIA, Data: e.attr(n).Data, Bytes: machine.TierLeast, Settled: settled}, moved[0])
	e.moves(10, machine.TierIA, machine.TierIA)
}

// Only files move, if that gains anything.
func TestWhatStays(t *testing.T) {
	e := newEnv(t)
	e.keep(machine.Rules{IA: 1})
	small := e.file("small")
	e.large("gone")
	e.writeBlob(small, machine.TierLeast-1)
	e.make(machine.Root, "d", machine.TypeDir, 0o777)
	_, err := e.c.Remove(ctx, &machine.Remove{Caller: e.as(0), Dir: machine.Root, Name: "gone", Open: true})
	require.NoError(t, err)
	e.moves(100, machine.TierStandard, machine.TierStandard)
	l, err := e.c.Lifecycle(ctx)
	require.NoError(t, err)
	require.Equal(t, machine.Tiers{2*machine.TierLeast - 1}, l.Held)
	require.Error(t, e.c.SetRules(ctx, &machine.SetRules{Rules: machine.Rules{IA: 7, Archive: 7, Day: 1}}))
}

// A pass has one worker at a time, and each page counts once, whoever says so.
func TestPagesCountOnce(t *testing.T) {
	e := newEnv(t)
	e.large("f")
	e.keep(machine.Rules{IA: 1})
	e.now = e.now.Add(testDay / 2)
	say := func(x machine.Pass) *machine.Lifecycle {
		l, err := e.c.Pass(ctx, &x)
		require.NoError(t, err)
		return l
	}
	require.Equal(t, machine.Root, say(machine.Pass{Worker: 1}).Next)
	require.EqualValues(t, 1, say(machine.Pass{Worker: 2}).Worker)
	page := machine.Pass{Worker: 1, From: machine.Root, To: machine.Root + 1, Counted: machine.Tiers{1, 2, 3}}
	require.Equal(t, machine.Root+1, say(page).Next)
	require.Equal(t, machine.Tiers{1, 2, 3}, say(page).Counted, "a repeated command")
	e.now = e.now.Add(time.Minute)
	require.EqualValues(t, 2, say(machine.Pass{Worker: 2}).Worker, "the first one died")
	last := say(machine.Pass{Worker: 2, From: machine.Root + 1, Counted: machine.Tiers{1, 0, 0}, Trouble: "no space"})
	require.Equal(t, []any{machine.Ino(0), machine.Tiers{2, 2, 3}, "no space"}, []any{last.Next, last.Held, last.Trouble})
	require.Equal(t, machine.Ino(0), say(machine.Pass{Worker: 1}).Next, "it is not time for another")
}

// A file that was written to while it moved is not said to be where it was to go.
func TestChangedFilesAreNotSettled(t *testing.T) {
	e := newEnv(t)
	n := e.large("f")
	m, err := e.c.Map(ctx, n, 0, machine.TierLeast)
	require.NoError(t, err)
	before := e.attr(n).Data
	e.writeBlob(n, machine.TierLeast)
	p, err := e.s.Put(ctx, e.c.Owner(n), store.ClassEconomy, make([]byte, machine.TierLeast))
	require.NoError(t, err)
	move := machine.ChunkCopy{Ino: n, Version: m.Chunks[0].Version, Slices: []machine.Slice{{Len: machine.TierLeast}}, Blobs: []store.Placed{p}}
	requireFails(t, e.c.MoveChunk(ctx, &machine.MoveChunk{ChunkCopy: move}), store.KindConflict, machine.ReasonVersion)
	requireFails(t, e.c.Settle(ctx, &machine.Settle{Ino: n, Tier: machine.TierIA, Data: before}), store.KindConflict, machine.ReasonVersion)
	e.audit()
}
