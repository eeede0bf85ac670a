package fsm

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Every command is either for those who run the cluster, or tells what it is about: mounts are
// held to their grants by that.
func TestCommandsOfMounts(t *testing.T) {
	for op, k := range machine.Commands.Kinds {
		b := machine.Message(op, samples[op])
		s, err := machine.ReadCommand(b)
		require.NoError(t, err)
		require.Equal(t, b, s.Bytes())
		_, _, err = s.Uses()
		whole := op == machine.OpBatch || op == machine.OpReserve || op == machine.OpReserveIn || op == machine.OpLease // to write
		whole = whole || op == machine.OpDelegate || op == machine.OpReserveFiles || op == machine.OpCommit
		require.Equal(t, machine.Administrative(b) || whole, err != nil, "%q: say in sent.go what it is about, or in commands.go that it is administrative", k.Name)
		require.Len(t, s.Callers(), callersIn(reflect.ValueOf(samples[op])), k.Name)
		if len(s.Callers()) > 0 {
			require.Equal(t, testWho.Session, s.Session(), k.Name)
		}
	}
	whole := map[machine.Opcode]bool{machine.QuerySessions: true, machine.QueryUsers: true, machine.QueryHoldings: true, machine.QueryBelow: true, machine.QuerySnapshots: true, machine.QueryFile: true, machine.QueryPaths: true, machine.QueryStages: true, machine.QueryChanges: true, machine.QueryReplica: true, machine.QueryLeft: true, machine.QueryLoad: true, machine.QueryLifecycle: true, machine.QueryTransitions: true}
	whole[machine.QueryBacklog], whole[machine.QueryCandidates], whole[machine.QueryBlobUse], whole[machine.QueryLayout] = true, true, true, true
	whole[machine.QueryRemovals], whole[machine.QueryLent] = true, true
	whole[machine.QueryReapDue] = true
	whole[machine.QueryNFSMap] = true
	for op, k := range machine.Queries.Kinds {
		s, err := machine.ReadQuery(machine.Message(op, samples[op]))
		require.NoError(t, err)
		_, changes, err := s.Uses()
		require.False(t, changes)
		require.Equal(t, whole[op], err != nil, "%q: say in sent.go what it is about", k.Name)
	}
}

// callersIn counts who is named in a command and those in it.
func callersIn(v reflect.Value) (n int) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			n = callersIn(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			n += callersIn(v.Index(i))
		}
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[machine.Caller]() {
			return 1
		}
		for _, field := range v.Fields() {
			n += callersIn(field)
		}
	}
	return n
}

// What has several names is below each directory that has one; what has none any more is where
// it was made.
func TestBelow(t *testing.T) {
	e := newEnv(t)
	a, b := e.make(machine.Root, "a", machine.TypeDir, 0o777), e.make(machine.Root, "b", machine.TypeDir, 0o777)
	deep := e.make(a, "deep", machine.TypeDir, 0o777)
	f := e.make(deep, "f", machine.TypeFile, 0o666)
	below := func(dir machine.Ino, want bool) {
		t.Helper()
		got, err := e.c.Below(ctx, dir, []machine.Ino{f, f + 1000})
		if !want {
			requireFails(t, err, store.KindDenied, machine.ReasonAccess)
			return
		}
		require.NoError(t, err)
		require.Equal(t, []machine.Attr{*e.attr(f)}, got, "what is gone is left out")
	}
	below(machine.Root, true)
	below(deep, true)
	below(a, true)
	below(b, false)
	_, err := e.c.Link(ctx, &machine.Link{Caller: e.as(0), Ino: f, Dir: b, Name: "g"})
	require.NoError(t, err)
	below(a, true)
	below(b, true)
	require.NoError(t, e.remove(deep, "f", false))
	below(a, false)
	below(b, true)
	_, err = e.c.Remove(ctx, &machine.Remove{Caller: e.as(0), Dir: b, Name: "g", Open: true})
	require.NoError(t, err)
	below(a, true)
	below(b, false)
}

// A confined mount must be allowed to read each of the files, and may then read their blobs.
func TestFirstMapsNameTheirFilesAndBlobs(t *testing.T) {
	s, err := machine.ReadQuery(machine.Message(machine.QueryFirstMaps, &machine.AskFirstMaps{Inos: []machine.Ino{machine.Root + 1, machine.Root + 2}}))
	require.NoError(t, err)
	uses, _, err := s.Uses()
	require.NoError(t, err)
	require.Equal(t, []machine.Use{{Ino: machine.Root + 1, Data: machine.MayRead}, {Ino: machine.Root + 2, Data: machine.MayRead}}, uses)

	in := func(n uint32) machine.Map {
		return machine.Map{Chunks: []machine.ChunkMap{{Extents: []machine.Extent{{Len: 1, Blob: store.Ref{Blob: store.MakeBlobID(1, 2, 3, n), Len: 1}}}}}}
	}
	blobs, err := s.Blobs(machine.Encode(&machine.FirstMaps{List: []machine.Map{in(4), in(5)}}))
	require.NoError(t, err)
	require.Equal(t, []store.BlobID{store.MakeBlobID(1, 2, 3, 4), store.MakeBlobID(1, 2, 3, 5)}, blobs)
}
