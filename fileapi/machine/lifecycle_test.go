package machine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

const testDay = 24 * time.Hour

// keep sets rules with days as they are.
func (e *env) keep(r Rules) {
	r.Day = uint32(testDay / time.Millisecond)
	require.NoError(e.t, e.c.SetRules(ctx, &SetRules{r}))
}

// large makes a file that is worth moving.
func (e *env) large(name string) Ino {
	n := e.file(name)
	e.writeBlob(n, TierLeast)
	return n
}

func (e *env) writeBlob(n Ino, size int) {
	p, err := e.s.Put(ctx, e.c.Owner(n), store.ClassStandard, make([]byte, size))
	require.NoError(e.t, err)
	_, err = e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: []Slice{{Len: uint32(size)}}})
	require.NoError(e.t, err)
}

func (e *env) use(n Ino) {
	h, err := e.c.Used(ctx, &Used{[]Ino{n, n + 1000, Root}})
	require.NoError(e.t, err)
	require.Equal(e.t, &Heard{true, uint64(testDay / 4 / time.Millisecond)}, h)
}

// pass does what a worker does, if it is time, and returns what it moved.
func (e *env) pass() (moved []Transition) {
	at, err := e.c.Pass(ctx, &Pass{Worker: 1})
	require.NoError(e.t, err)
	for at.Next != 0 {
		p, err := e.c.Transitions(ctx, at.Next)
		require.NoError(e.t, err)
		for _, x := range p.List {
			require.NoError(e.t, e.c.Settle(ctx, &Settle{x.Ino, x.To, x.Data}))
			p.Counted[x.From] -= x.Bytes
			p.Counted[x.To] += x.Bytes
		}
		moved = append(moved, p.List...)
		at, err = e.c.Pass(ctx, &Pass{Worker: 1, From: at.Next, To: p.Next, Counted: p.Counted})
		require.NoError(e.t, err)
	}
	return moved
}

// moves lets days pass, and checks which way the only file goes on the last of them.
func (e *env) moves(days float64, from, to Tier) {
	e.now = e.now.Add(time.Duration(days * float64(testDay)))
	moved := e.pass()
	if from == to {
		require.Empty(e.t, moved)
		return
	}
	require.Len(e.t, moved, 1)
	require.Equal(e.t, []Tier{from, to}, []Tier{moved[0].From, moved[0].To})
	l, err := e.c.Lifecycle(ctx)
	require.NoError(e.t, err)
	want := Tiers{}
	want[to] = moved[0].Bytes
	require.Equal(e.t, want, l.Held)
}

func TestFilesMoveByTheirUse(t *testing.T) {
	e := newEnv(t)
	h, err := e.c.Used(ctx, &Used{[]Ino{Root + 1}})
	require.NoError(t, err)
	require.False(t, h.Wanted, "without rules")
	n := e.large("f")
	e.now = e.now.Add(1000 * testDay)
	e.keep(Rules{IA: 7, Archive: 30, Back: true})
	e.moves(7, TierStandard, TierStandard) // uses are known only now
	e.use(n)
	e.moves(7, TierStandard, TierStandard)
	e.moves(0.5, TierStandard, TierIA)
	e.moves(15, TierIA, TierIA)
	e.use(n)
	e.moves(0.1, TierIA, TierStandard)
	e.moves(8, TierStandard, TierIA)
	e.moves(23, TierIA, TierArchive)
	e.use(n)
	e.keep(Rules{Archive: 30})
	e.moves(1, TierArchive, TierArchive) // nothing says that it comes back
	e.keep(Rules{Back: true})
	e.moves(1, TierArchive, TierStandard)
	e.keep(Rules{})
	e.moves(1000, TierStandard, TierStandard)
	e.audit()
}

// What is written to a file in another tier follows it there after a day.
func TestNewBytesFollow(t *testing.T) {
	e := newEnv(t)
	n := e.large("f")
	e.keep(Rules{IA: 1})
	e.moves(2, TierStandard, TierIA)
	settled := e.attr(n).Version
	e.use(n)
	e.writeBlob(n, TierLeast)
	e.moves(0.5, TierIA, TierIA)
	e.now = e.now.Add(testDay)
	moved := e.pass()
	require.Len(t, moved, 1)
	require.Equal(t, Transition{n, TierIA, TierIA, e.attr(n).Data, TierLeast, settled}, moved[0])
	e.moves(10, TierIA, TierIA)
}

// Only files move, if that gains anything.
func TestWhatStays(t *testing.T) {
	e := newEnv(t)
	e.keep(Rules{IA: 1})
	small := e.file("small")
	e.large("gone")
	e.writeBlob(small, TierLeast-1)
	e.make(Root, "d", TypeDir, 0o777)
	_, err := e.c.Remove(ctx, &Remove{Caller: e.as(0), Dir: Root, Name: "gone", Open: true})
	require.NoError(t, err)
	e.moves(100, TierStandard, TierStandard)
	l, err := e.c.Lifecycle(ctx)
	require.NoError(t, err)
	require.Equal(t, Tiers{2*TierLeast - 1}, l.Held)
	require.Error(t, e.c.SetRules(ctx, &SetRules{Rules{IA: 7, Archive: 7, Day: 1}}))
}

// A pass has one worker at a time, and each page counts once, whoever says so.
func TestPagesCountOnce(t *testing.T) {
	e := newEnv(t)
	e.large("f")
	e.keep(Rules{IA: 1})
	e.now = e.now.Add(testDay / 2)
	say := func(x Pass) *Lifecycle {
		l, err := e.c.Pass(ctx, &x)
		require.NoError(t, err)
		return l
	}
	require.Equal(t, Root, say(Pass{Worker: 1}).Next)
	require.EqualValues(t, 1, say(Pass{Worker: 2}).Worker)
	page := Pass{Worker: 1, From: Root, To: Root + 1, Counted: Tiers{1, 2, 3}}
	require.Equal(t, Root+1, say(page).Next)
	require.Equal(t, Tiers{1, 2, 3}, say(page).Counted, "a repeated command")
	e.now = e.now.Add(time.Minute)
	require.EqualValues(t, 2, say(Pass{Worker: 2}).Worker, "the first one died")
	last := say(Pass{Worker: 2, From: Root + 1, Counted: Tiers{1, 0, 0}, Trouble: "no space"})
	require.Equal(t, []any{Ino(0), Tiers{2, 2, 3}, "no space"}, []any{last.Next, last.Held, last.Trouble})
	require.Equal(t, Ino(0), say(Pass{Worker: 1}).Next, "it is not time for another")
}

// A file that was written to while it moved is not said to be where it was to go.
func TestChangedFilesAreNotSettled(t *testing.T) {
	e := newEnv(t)
	n := e.large("f")
	m, err := e.c.Map(ctx, n, 0, TierLeast)
	require.NoError(t, err)
	before := e.attr(n).Data
	e.writeBlob(n, TierLeast)
	p, err := e.s.Put(ctx, e.c.Owner(n), store.ClassEconomy, make([]byte, TierLeast))
	require.NoError(t, err)
	move := ChunkCopy{Ino: n, Version: m.Chunks[0].Version, Slices: []Slice{{Len: TierLeast}}, Blobs: []store.Placed{p}}
	requireFails(t, e.c.MoveChunk(ctx, &MoveChunk{move}), store.KindConflict, ReasonVersion)
	requireFails(t, e.c.Settle(ctx, &Settle{n, TierIA, before}), store.KindConflict, ReasonVersion)
	e.audit()
}
