package machine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

// blobIndex recomputes the blob index from the chunks, and checks that every sparse blob is a
// candidate and every candidate exists.
func (a *audit) blobIndex() {
	s, err := a.v.compaction()
	require.NoError(a.t, err)
	want, live, size := map[string]uint32{}, map[BlobKey][]Span{}, map[BlobKey]int{}
	add := func(p Place, value []byte) {
		var r chunkRec
		a.decode(value, &r)
		for _, b := range r.blobs {
			key := b.key(p.Ino)
			if size[key] = int(b.ref.Len); s.Round > 0 && (s.Indexed || p.compare(s.Next) < 0) {
				want[string(key.Home.Key())+string(key.indexSuffix(p))]++
			}
		}
		for _, e := range r.extents {
			if !e.src.inline() {
				live[e.src.key(p.Ino)] = append(live[e.src.key(p.Ino)], Span{e.at, e.len})
			}
		}
	}
	a.each(colChunk, func(n Ino, suffix, value []byte) { add(Place{n, suffix32(suffix)}, value) })
	a.each(colOld, func(n Ino, suffix, value []byte) {
		if store.Col(suffix[0]) == colChunk {
			add(Place{n, suffix32(suffix[1:])}, value)
		}
	})
	got := map[string]uint32{}
	a.each(colBlobIndex, func(n Ino, suffix, value []byte) {
		var r countRec
		a.decode(value, &r)
		got[string(n.Key())+string(suffix)] = r.names
	})
	require.Equal(a.t, want, got, "the blob index")
	a.each(colCandidate, func(_ Ino, suffix, _ []byte) {
		key := BlobKey{inoOf(suffix), store.BlobID(suffix[8:])}
		require.Contains(a.t, live, key, "a candidate that is gone")
		delete(live, key)
	})
	for key, spans := range live {
		require.True(a.t, !s.Indexed || Dense(Union(spans).Bytes(), size[key]), "sparse blob %v is no candidate", key)
	}
}

// auditIndex is the part of the audit that also holds in the middle of a replication.
func (e *env) auditIndex() {
	require.NoError(e.t, e.s.Audit())
	e.inspect(func(v view) error {
		(&audit{t: e.t, v: v}).blobIndex()
		return nil
	})
}

// indexAll completes the blob index and returns the number of steps.
func (e *env) indexAll() (steps int) {
	for {
		s, err := e.c.IndexBlobs(ctx)
		require.NoError(e.t, err)
		if steps++; s.Indexed {
			return steps
		}
	}
}

// candidates begins a round, and returns it with the first page of candidates.
func (e *env) candidates() (round uint64, page []BlobKey) {
	s, err := e.c.ClaimCompaction(ctx, &ClaimCompaction{Worker: 1})
	require.NoError(e.t, err)
	l, err := e.c.Candidates(ctx, &ListCandidates{Before: s.Round, Percent: 100})
	require.NoError(e.t, err)
	return s.Round, l.List
}

// copySparse copies the live ranges of the sparse blobs among keys into one blob, as far as they
// fit. It returns nil if there are none, and the keys of the dense blobs.
func (e *env) copySparse(keys []BlobKey) (x *Relocate, dense []BlobKey) {
	x = &Relocate{}
	var all []byte
	for _, key := range keys {
		u, err := e.c.BlobUse(ctx, key)
		require.NoError(e.t, err)
		if Dense(u.Live.Bytes(), int(u.Ref.Len)) {
			dense = append(dense, key)
		} else if len(all)+u.Live.Bytes() <= store.MaxBlob {
			for _, s := range u.Live {
				all = append(all, e.bytes(&Extent{Blob: u.Ref, At: s.At}, 0, int(s.Len))...)
			}
			x.Home, x.Moves = key.Home, append(x.Moves, Move{key, u.Live})
		}
	}
	if len(all) == 0 {
		return nil, dense
	}
	x.To = e.blob(x.Home, all)
	return x, dense
}

// compactAll rewrites sparse blobs until there are no candidates.
func (e *env) compactAll() {
	e.indexAll()
	for range 100 {
		round, page := e.candidates()
		if len(page) == 0 {
			e.auditIndex()
			return
		}
		x, dense := e.copySparse(page)
		require.NoError(e.t, e.c.DropCandidates(ctx, &DropCandidates{round, dense}))
		if x != nil {
			used, err := e.c.Relocate(ctx, x)
			require.NoError(e.t, err)
			require.True(e.t, used)
		}
	}
	require.Fail(e.t, "compaction does not end")
}

func (m *dataModel) index(*rapid.T) {
	m.indexAll()
	m.audit()
}

// relocate copies sparse blobs, or switches to the copy that an earlier step made.
func (m *dataModel) relocate(t *rapid.T) {
	m.indexAll()
	if m.copied == nil {
		_, page := m.candidates()
		m.copied, _ = m.copySparse(page)
		return
	}
	var before []*Attr
	for _, f := range m.files {
		before = append(before, m.attr(f.ino))
	}
	_, err := m.c.Relocate(ctx, m.copied)
	require.NoError(t, err)
	require.NoError(t, m.c.Discard(ctx, m.copied.Home, m.copied.To))
	m.copied = nil
	for i, f := range m.files {
		require.Equal(t, before[i], m.attr(f.ino))
	}
	m.auditIndex()
}

// writeText writes text to a file, in a blob of its own.
func (e *env) writeText(n Ino, off uint64, text string) {
	p := e.blob(n, []byte(text))
	_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: []Slice{{Off: off, Len: p.Len}}})
	require.NoError(e.t, err)
}

func (e *env) punch(n Ino, off, length uint64) {
	_, err := e.c.Punch(ctx, &Punch{Caller: e.as(0), Ino: n, Off: off, Len: length})
	require.NoError(e.t, err)
}

// Until a command of compaction has come, log entries must apply as in versions without it.
func TestOldCommandsAddNoIndexRows(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	e.writeText(n, 0, "0123456789")
	e.punch(n, 0, 9)
	e.inspect(func(v view) error {
		for _, col := range []store.Col{colCompaction, colBlobIndex, colCandidate} {
			(&audit{t: t, v: v}).each(col, func(Ino, []byte, []byte) { t.Errorf("a row in column %#x", col) })
		}
		return nil
	})
}

// Chunks change before and after the cursor, with and without snapshots, between the steps.
func TestIndexingUnderWrites(t *testing.T) {
	e := newEnv(t)
	files := []Ino{e.file("a"), e.file("b"), e.file("c")}
	const chunks = 500
	for _, n := range files {
		for k := range uint64(chunks) {
			e.writeText(n, k*ChunkSize, "0123456789")
		}
	}
	_, err := e.c.TakeSnapshot(ctx, &TakeSnapshot{"s"})
	require.NoError(t, err)
	e.punch(files[0], 0, chunks*ChunkSize)
	e.punch(files[1], 0, chunks*ChunkSize)
	for k := range uint64(chunks) {
		e.punch(files[2], k*ChunkSize, 6)
	}
	steps := uint64(0)
	for done := false; !done; steps++ {
		s, err := e.c.IndexBlobs(ctx)
		require.NoError(t, err)
		done = s.Indexed
		for _, n := range files {
			e.writeText(n, steps*ChunkSize+5, "abc")
			e.writeText(n, (chunks-1-steps)*ChunkSize+5, "abc")
		}
		e.audit()
	}
	require.Greater(t, steps, uint64(1))
	require.NoError(t, e.c.DeleteSnapshot(ctx, &DeleteSnapshot{"s"}))
	e.reap()
	e.audit()
	e.compactAll()
	e.audit()

	require.NoError(t, e.c.End(ctx, &End{Force: true}))
	require.NoError(t, e.c.Erase(ctx))
	_, err = e.c.ClaimCompaction(ctx, &ClaimCompaction{Worker: 1})
	requireFails(t, err, store.KindNotFound, ReasonDeleted)
	require.Equal(t, 1, e.s.Stats().Rows)
}

// More chunks share the blob than one query or command may touch.
func TestRelocateInSteps(t *testing.T) {
	e := newEnv(t)
	e.indexAll()
	from, to := e.file("from"), e.file("to")
	e.writeText(from, 0, "0123456789")
	for k := range uint64(stepCompaction) {
		_, err := e.c.Copy(ctx, &Copy{e.as(0), from, 2 + k/(stepCompaction-1)*4, to, k * ChunkSize, 2})
		require.NoError(t, err)
	}
	require.NoError(t, e.remove(Root, "from", false))
	_, page := e.candidates()
	x, _ := e.copySparse(page)
	require.Equal(t, Spans{{2, 2}, {6, 2}}, x.Moves[0].Live)

	var first relocated
	require.NoError(t, e.c.do(ctx, Root, opRelocate, x, &first, x.To))
	require.True(t, first.more)
	e.audit()
	_, err := e.c.Relocate(ctx, x)
	require.NoError(t, err)
	e.audit()
	require.Equal(t, 1, e.s.Stats().Referenced)
	m, err := e.c.Map(ctx, to, (stepCompaction-1)*ChunkSize, 2)
	require.NoError(t, err)
	require.Equal(t, "67", string(e.bytes(&m.Chunks[0].Extents[0], 0, 2)))
}

// A blob that loses bytes after it was examined stays a candidate.
func TestChangedCandidatesAreNotDropped(t *testing.T) {
	e := newEnv(t)
	e.indexAll()
	n := e.file("f")
	e.writeText(n, ChunkSize-50, strings.Repeat("x", 100))
	e.punch(n, ChunkSize, 1)
	round, page := e.candidates()
	x, dense := e.copySparse(page)
	require.Nil(t, x)
	require.Len(t, dense, 1)
	e.punch(n, ChunkSize, 40)
	require.NoError(t, e.c.DropCandidates(ctx, &DropCandidates{round, dense}))
	_, page = e.candidates()
	require.Equal(t, dense, page)
}

// Mounts are told to drop their maps. The switch does not wait for them.
func TestRelocateRecallsLeases(t *testing.T) {
	e := newEnv(t)
	n, reader := e.file("f"), e.session("reader")
	e.writeText(n, 0, "0123456789")
	e.punch(n, 0, 5)
	require.NoError(t, e.lease(reader, n, false))
	e.compactAll()
	e.inspect(func(v view) error {
		_, told, err := v.rd.Get(colHeld, Root.Key(), heldSuffix(reader, heldRecall, n))
		require.True(t, told)
		return err
	})
	require.Equal(t, "\x00\x00\x00\x00\x0056789", e.read(n))
	require.Len(t, e.s.GC(), 1)
}

func TestBlobsStoredInVainAreFreed(t *testing.T) {
	e := newEnv(t)
	e.indexAll()
	n := e.file("f")
	var blobs []store.Placed
	for i := range 3 {
		blobs = append(blobs, e.blob(n, fmt.Append(nil, "blob", i)))
	}
	_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Blobs: blobs[:2], Slices: []Slice{{Len: 5}, {Len: 5, Blob: 1}}})
	require.NoError(t, err)
	require.Equal(t, 1, e.s.Stats().Dead, "overwritten by the command that brought it")
	require.NoError(t, e.c.Discard(ctx, n, blobs[1:]...))
	require.Equal(t, 2, e.s.Stats().Dead)
	require.Equal(t, "blob1", e.read(n))
	e.audit()
}
