package machine

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// Every command is either for those who run the cluster, or tells what it is about: mounts are
// held to their grants by that.
func TestCommandsOfMounts(t *testing.T) {
	for op, k := range commands.Kinds {
		b := message(op, samples[op])
		s, err := ReadCommand(b)
		require.NoError(t, err)
		require.Equal(t, b, s.Bytes())
		_, _, err = s.Uses()
		whole := op == opBatch || op == opReserve || op == opReserveIn || op == opLease // to write
		whole = whole || op == opDelegate || op == opReserveFiles || op == opCommit
		require.Equal(t, Administrative(b) || whole, err != nil, "%q: say in sent.go what it is about, or in commands.go that it is administrative", k.Name)
		require.Len(t, s.Callers(), callersIn(reflect.ValueOf(samples[op])), k.Name)
		if len(s.Callers()) > 0 {
			require.Equal(t, testWho.Session, s.Session(), k.Name)
		}
	}
	whole := map[opcode]bool{queryRagged: true, querySessions: true, queryUsers: true, queryHoldings: true, queryBelow: true, querySnapshots: true, queryTrash: true, queryFile: true, queryPaths: true, queryStages: true, queryChanges: true, queryReplica: true, queryLeft: true, queryLoad: true, queryLifecycle: true, queryTransitions: true}
	whole[queryBacklog], whole[queryCandidates], whole[queryBlobUse], whole[queryLayout] = true, true, true, true
	whole[queryRemovals], whole[queryLent] = true, true
	whole[queryReapDue] = true
	for op, k := range queries.Kinds {
		s, err := ReadQuery(message(op, samples[op]))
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
		if v.Type() == reflect.TypeFor[Caller]() {
			return 1
		}
		for i := range v.NumField() {
			n += callersIn(v.Field(i))
		}
	}
	return n
}

// What has several names is below each directory that has one; what has none any more is where
// it was made.
func TestBelow(t *testing.T) {
	e := newEnv(t)
	a, b := e.make(Root, "a", TypeDir, 0o777), e.make(Root, "b", TypeDir, 0o777)
	deep := e.make(a, "deep", TypeDir, 0o777)
	f := e.make(deep, "f", TypeFile, 0o666)
	below := func(dir Ino, want bool) {
		t.Helper()
		got, err := e.c.Below(ctx, dir, []Ino{f, f + 1000})
		if !want {
			requireFails(t, err, store.KindDenied, ReasonAccess)
			return
		}
		require.NoError(t, err)
		require.Equal(t, []Attr{*e.attr(f)}, got, "what is gone is left out")
	}
	below(Root, true)
	below(deep, true)
	below(a, true)
	below(b, false)
	_, err := e.c.Link(ctx, &Link{Caller: e.as(0), Ino: f, Dir: b, Name: "g"})
	require.NoError(t, err)
	below(a, true)
	below(b, true)
	require.NoError(t, e.remove(deep, "f", false))
	below(a, false)
	below(b, true)
	_, err = e.c.Remove(ctx, &Remove{Caller: e.as(0), Dir: b, Name: "g", Open: true})
	require.NoError(t, err)
	below(a, true)
	below(b, false)
}

// A confined mount must be allowed to read each of the files, and may then read their blobs.
func TestFirstMapsNameTheirFilesAndBlobs(t *testing.T) {
	s, err := ReadQuery(message(queryFirstMaps, &askFirstMaps{[]Ino{Root + 1, Root + 2}}))
	require.NoError(t, err)
	uses, _, err := s.Uses()
	require.NoError(t, err)
	require.Equal(t, []Use{{Root + 1, MayRead}, {Root + 2, MayRead}}, uses)

	in := func(n uint32) Map {
		return Map{Chunks: []ChunkMap{{Extents: []Extent{{Len: 1, Blob: store.Ref{Blob: store.MakeBlobID(1, 2, 3, n), Len: 1}}}}}}
	}
	blobs, err := s.Blobs(encode(&firstMaps{[]Map{in(4), in(5)}}))
	require.NoError(t, err)
	require.Equal(t, []store.BlobID{store.MakeBlobID(1, 2, 3, 4), store.MakeBlobID(1, 2, 3, 5)}, blobs)
}
