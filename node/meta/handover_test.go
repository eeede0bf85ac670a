package meta

import (
	"context"
	"encoding/binary"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const someMove = 7

func span(state pb.MetaSpan_State, move uint64) *pb.MetaSpan {
	return &pb.MetaSpan{Start: []byte("b"), End: []byte("n"), State: state, Move: move, Moved: true}
}

func (b *bench) reshape(version uint64, spans ...*pb.MetaSpan) error {
	_, err := b.do(&pb.MetaCommand{Cmd: &pb.MetaCommand_Reshape{Reshape: &pb.MetaLayout{Ns: uint64(benchNS), Version: version, Spans: spans}}})
	return err
}

func (b *bench) freeze(move uint64) ([]byte, error) {
	return b.do(&pb.MetaCommand{Cmd: &pb.MetaCommand_Freeze{Freeze: &pb.MetaFreeze{Ns: uint64(benchNS), Move: move}}})
}

// apply proposes a command past the leader's checks, as if it had been admitted a moment earlier.
func (b *bench) apply(name raftgroup.Command, run *pb.MetaRun) (reply []byte, err error) {
	name.Data, err = encodeCommand(&pb.MetaCommand{Cmd: &pb.MetaCommand_Run{Run: run}})
	require.NoError(b.t, err)
	return b.g.Propose(b.t.Context(), name)
}

func (b *bench) requireNotServing() {
	b.t.Helper()
	_, err := b.apply(raftgroup.Command{}, b.command(opPin, "k", []byte("late")))
	require.True(b.t, store.Is(err, store.KindMoved), "%v", err)
}

// moving is two groups, between which the bench's range has begun to move.
type moving struct {
	from, to *bench
	*copier
}

func beginMove(t *testing.T, from *bench) *moving {
	to := newBench(t)
	to.seq = 1 << 20 // the benches are one client
	_, err := to.do(&pb.MetaCommand{Cmd: &pb.MetaCommand_Reshape{Reshape: &pb.MetaLayout{Ns: uint64(benchNS), Version: 2, Force: true}}})
	require.NoError(t, err)
	require.NoError(t, from.reshape(someMove, span(serving, someMove)))
	require.NoError(t, to.reshape(someMove, span(receiving, someMove)))
	source, err := from.srv.group(benchGroup)
	require.NoError(t, err)
	c := newCopier(source, source.mirror.of(benchNS).inMove(someMove), func(_ context.Context, part *pb.MetaIngest) error {
		_, err := to.do(&pb.MetaCommand{Cmd: &pb.MetaCommand_Ingest{Ingest: part}})
		return err
	})
	source.tap.Store(c.tap)
	require.NoError(t, c.copyAll(t.Context()))
	require.NoError(t, c.copyChanges(t.Context(), 0))
	return &moving{from, to, c}
}

func (m *moving) freezeAndSend() error {
	at, err := m.from.freeze(someMove)
	require.NoError(m.from.t, err)
	return m.copyChanges(m.from.t.Context(), store.Time(binary.BigEndian.Uint64(at)))
}

func (m *moving) finish() {
	require.NoError(m.from.t, m.freezeAndSend())
	m.from.requireNotServing()
	m.to.requireNotServing()
	require.NoError(m.from.t, m.to.reshape(someMove+1, span(serving, 0)))
	require.NoError(m.from.t, m.from.reshape(someMove+1))
	m.from.requireNotServing()
}

// Invariant 5: the target has what the source had when it froze, and the source has nothing left.
func TestMoveBringsTheLastChanges(t *testing.T) {
	from := newBench(t)
	kept, deleted, added := from.blob(1), from.blob(2), from.blob(3)
	require.NoError(t, from.refer("c", kept, 0b01))
	require.NoError(t, from.refer("d", deleted, 0))
	require.NoError(t, from.run(opPin, "c", []byte("old")))
	m := beginMove(t, from)
	require.NoError(t, from.run(opUnref, "d", nil))
	require.NoError(t, from.refer("e", added, 0b10))
	require.NoError(t, from.run(opPin, "c", []byte("new")))
	m.finish()

	require.Equal(t, []store.BlobID{kept, {}, added}, []store.BlobID{m.to.refers("c"), m.to.refers("d"), m.to.refers("e")})
	require.Equal(t, "new", m.to.pinned("c"))
	require.Equal(t, []Debt{{kept, 0b01}, {added, 0b10}}, m.to.debts())
	require.True(t, store.Is(m.to.refer("f", deleted, 0), store.KindTooOld), "it is in the source's delete queue")
	require.Len(t, from.queued(), 1, "dropped rows free no blobs")
	for _, col := range []store.Col{refCol, pinCol} {
		require.NoError(t, eachRow(from.rows(), byte(col), func(key, _ []byte) error { return store.Errorf(store.KindExists, "test", "% x is left", key) }))
	}
	from.adopt()
	from.requireNotServing()
}

func TestCommandsTakeEffectOnceAcrossAMove(t *testing.T) {
	from := newBench(t)
	m := beginMove(t, from)
	name, first := raftgroup.Command{Client: 77, Seq: 1, Low: 1}, from.command(opPin, "k", []byte("first"))
	_, err := from.apply(name, first)
	require.NoError(t, err)
	require.NoError(t, from.run(opPin, "k", []byte("second")))
	m.finish()
	reply, err := m.to.apply(name, first)
	require.NoError(t, err)
	require.Equal(t, "first", string(reply))
	require.Equal(t, "second", m.to.pinned("k"))
}

func TestAbortedMoveCanDoNothingMore(t *testing.T) {
	from := newBench(t)
	require.NoError(t, from.run(opPin, "k", []byte("v")))
	m := beginMove(t, from)
	require.NoError(t, m.freezeAndSend())
	require.NoError(t, from.reshape(someMove+1, span(serving, 0)))
	require.NoError(t, m.to.reshape(someMove+2, span(receiving, someMove+2)))
	require.Empty(t, m.to.pinned("k"))

	_, err := from.freeze(someMove)
	require.Equal(t, store.KindConflict, store.KindOf(err))
	require.Equal(t, store.KindConflict, store.KindOf(m.copyChanges(t.Context(), 0)))
	require.NoError(t, from.reshape(someMove), "an older version is ignored")
	require.NoError(t, from.run(opPin, "k", []byte("w")))
}

// A directory that asks for this has lost entries, or a group has.
func TestReshapeLosesNoRows(t *testing.T) {
	m := beginMove(t, newBench(t))
	require.ErrorContains(t, m.from.reshape(someMove+1), "was not handed over")
	require.ErrorContains(t, m.to.reshape(someMove+1, span(serving, 0)), "has not arrived")
}

func TestTimeDoesNotRunBackwardsForARange(t *testing.T) {
	m := beginMove(t, newBench(t))
	m.from.advance(time.Hour)
	require.Equal(t, store.KindUnavailable, store.KindOf(m.freezeAndSend()))
}

func TestDeletedNamespaceLosesItsRowsForGood(t *testing.T) {
	b := newBench(t)
	require.NoError(t, b.run(opPin, "k", []byte("v")))
	require.NoError(t, b.reshape(deleted))
	require.Empty(t, b.mirror.of(benchNS).pinned)
	require.NoError(t, b.reshape(someMove, span(serving, 0)))
	b.requireNotServing()
}
