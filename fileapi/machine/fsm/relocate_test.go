package fsm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// blobIndex recomputes the blob index from the chunks, and checks that every sparse blob is a
// candidate and every candidate exists.
func (a *audit) blobIndex() {
	s, err := a.v.compaction()
	require.NoError(a.t, err)
	want, live, size := map[string]uint32{}, map[machine.BlobKey][]machine.Span{}, map[machine.BlobKey]int{}
	add := func(p machine.Place, value []byte) {
		var r chunkRec
		a.decode(value, &r)
		for _, b := range r.blobs {
			key := b.key(p.Ino)
			size[key] = int(b.ref.Len)
			if s.Round > 0 && (s.Indexed || p.Compare(s.Next) < 0) {
				want[string(key.Home.Key())+string(key.IndexSuffix(p))]++
			}
		}
		for _, e := range r.extents {
			if !e.src.inline() {
				live[e.src.key(p.Ino)] = append(live[e.src.key(p.Ino)], machine.Span{At: e.at, Len: e.len})
			}
		}
	}
	a.each(machine.ColChunk, func(n machine.Ino, suffix, value []byte) { add(machine.Place{Ino: n, Chunk: suffix32(suffix)}, value) })
	a.each(machine.ColOld, func(n machine.Ino, suffix, value []byte) {
		if store.Col(suffix[0]) == machine.ColChunk {
			add(machine.Place{Ino: n, Chunk: suffix32(suffix[1:])}, value)
		}
	})
	got := map[string]uint32{}
	a.each(machine.ColBlobIndex, func(n machine.Ino, suffix, value []byte) {
		var r machine.CountRec
		a.decode(value, &r)
		got[string(n.Key())+string(suffix)] = r.Names
	})
	require.Equal(a.t, want, got, "the blob index")
	a.each(machine.ColCandidate, func(_ machine.Ino, suffix, _ []byte) {
		key := machine.BlobKey{Home: machine.InoOf(suffix), Blob: store.BlobID(suffix[8:])}
		require.Contains(a.t, live, key, "a candidate that is gone")
		delete(live, key)
	})
	for key, spans := range live {
		require.True(a.t, !s.Indexed || machine.Dense(machine.Union(spans).Bytes(), size[key]), "sparse blob %v is no candidate", key)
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
		steps++
		if s.Indexed {
			return steps
		}
	}
}

// candidates begins a round, and returns it with the first page of candidates.
func (e *env) candidates() (round uint64, page []machine.BlobKey) {
	s, err := e.c.ClaimCompaction(ctx, &machine.ClaimCompaction{Worker: 1})
	require.NoError(e.t, err)
	l, err := e.c.Candidates(ctx, &machine.ListCandidates{Before: s.Round, Percent: 100})
	require.NoError(e.t, err)
	return s.Round, l.List
}

// copySparse copies the live ranges of the sparse blobs among keys into one blob, as far as they
// fit. It returns nil if there are none, and the keys of the dense blobs.
func (e *env) copySparse(keys []machine.BlobKey) (x *machine.Relocate, dense []machine.BlobKey) {
	x = &machine.Relocate{}
	var all []byte
	for _, key := range keys {
		u, err := e.c.BlobUse(ctx, key)
		require.NoError(e.t, err)
		if machine.Dense(u.Live.Bytes(), int(u.Ref.Len)) {
			dense = append(dense, key)
		} else if len(all)+u.Live.Bytes() <= store.MaxBlob {
			for _, s := range u.Live {
				all = append(all, e.bytes(&machine.Extent{Blob: u.Ref, At: s.At}, 0, int(s.Len))...)
			}
			x.Home, x.Moves = key.Home, append(x.Moves, machine.Move{From: key, Live: u.Live})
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
		require.NoError(e.t, e.c.DropCandidates(ctx, &machine.DropCandidates{Before: round, List: dense}))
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
	var before []*machine.Attr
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
func (e *env) writeText(n machine.Ino, off uint64, text string) {
	p := e.blob(n, []byte(text))
	_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: []machine.Slice{{Off: off, Len: p.Len}}})
	require.NoError(e.t, err)
}

func (e *env) punch(n machine.Ino, off, length uint64) {
	_, err := e.c.Punch(ctx, &machine.Punch{Caller: e.as(0), Ino: n, Off: off, Len: length})
	require.NoError(e.t, err)
}

// Until a command of compaction has come, log entries must apply as in versions without it.
func TestOldCommandsAddNoIndexRows(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	e.writeText(n, 0, "0123456789")
	e.punch(n, 0, 9)
	e.inspect(func(v view) error {
		for _, col := range []store.Col{machine.ColCompaction, machine.ColBlobIndex, machine.ColCandidate} {
			(&audit{t: t, v: v}).each(col, func(machine.Ino, []byte, []byte) { t.Errorf("a row in column %#x", col) })
		}
		return nil
	})
}

// Chunks change before and after the cursor, with and without snapshots, between the steps.
func TestIndexingUnderWrites(t *testing.T) {
	e := newEnv(t)
	files := []machine.Ino{e.file("a"), e.file("b"), e.file("c")}
	const chunks = 500
	for _, n := range files {
		for k := range uint64(chunks) {
			e.writeText(n, k*machine.ChunkSize, "0123456789")
		}
	}
	_, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"})
	require.NoError(t, err)
	e.punch(files[0], 0, chunks*machine.ChunkSize)
	e.punch(files[1], 0, chunks*machine.ChunkSize)
	for k := range uint64(chunks) {
		e.punch(files[2], k*machine.ChunkSize, 6)
	}
	steps := uint64(0)
	for done := false; !done; steps++ {
		s, err := e.c.IndexBlobs(ctx)
		require.NoError(t, err)
		done = s.Indexed
		for _, n := range files {
			e.writeText(n, steps*machine.ChunkSize+5, "abc")
			e.writeText(n, (chunks-1-steps)*machine.ChunkSize+5, "abc")
		}
		e.audit()
	}
	require.Greater(t, steps, uint64(1))
	require.NoError(t, e.c.DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: "s"}))
	e.reap()
	e.audit()
	e.compactAll()
	e.audit()

	require.NoError(t, e.c.End(ctx, &machine.End{Force: true}))
	require.NoError(t, e.c.Erase(ctx))
	_, err = e.c.ClaimCompaction(ctx, &machine.ClaimCompaction{Worker: 1})
	requireFails(t, err, store.KindNotFound, machine.ReasonDeleted)
	require.Equal(t, 1, e.s.Stats().Rows)
}

// More chunks share the blob than one query or command may touch.
func TestRelocateInSteps(t *testing.T) {
	e := newEnv(t)
	e.indexAll()
	from, to := e.file("from"), e.file("to")
	e.writeText(from, 0, "0123456789")
	for k := range uint64(machine.StepCompaction) {
		_, err := e.c.Copy(ctx, &machine.Copy{Caller: e.as(0), From: from, FromOff: 2 + k/(machine.StepCompaction-1)*4, To: to, ToOff: k * machine.ChunkSize, Len: 2})
		require.NoError(t, err)
	}
	require.NoError(t, e.remove(machine.Root, "from", false))
	_, page := e.candidates()
	x, _ := e.copySparse(page)
	require.Equal(t, machine.Spans{{At: 2, Len: 2}, {At: 6, Len: 2}}, x.Moves[0].Live)

	var first machine.Relocated
	require.NoError(t, e.c.Do(ctx, machine.Root, machine.OpRelocate, x, &first, x.To))
	require.True(t, first.More)
	e.audit()
	_, err := e.c.Relocate(ctx, x)
	require.NoError(t, err)
	e.audit()
	require.Equal(t, 1, e.s.Stats().Referenced)
	m, err := e.c.Map(ctx, to, (machine.StepCompaction-1)*machine.ChunkSize, 2)
	require.NoError(t, err)
	require.Equal(t, "67", string(e.bytes(&m.Chunks[0].Extents[0], 0, 2)))
}

// A blob that loses bytes after it was examined stays a candidate.
func TestChangedCandidatesAreNotDropped(t *testing.T) {
	e := newEnv(t)
	e.indexAll()
	n := e.file("f")
	e.writeText(n, machine.ChunkSize-50, strings.Repeat("x", 100))
	e.punch(n, machine.ChunkSize, 1)
	round, page := e.candidates()
	x, dense := e.copySparse(page)
	require.Nil(t, x)
	require.Len(t, dense, 1)
	e.punch(n, machine.ChunkSize, 40)
	require.NoError(t, e.c.DropCandidates(ctx, &machine.DropCandidates{Before: round, List: dense}))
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
		_, told, err := v.rd.Get(machine.ColHeld, machine.Root.Key(), heldSuffix(reader, heldRecall, n))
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
	_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Blobs: blobs[:2], Slices: []machine.Slice{{Len: 5}, {Len: 5, Blob: 1}}})
	require.NoError(t, err)
	require.Equal(t, 1, e.s.Stats().Dead, "overwritten by the command that brought it")
	require.NoError(t, e.c.Discard(ctx, n, blobs[1:]...))
	require.Equal(t, 2, e.s.Stats().Dead)
	require.Equal(t, "blob1", e.read(n))
	e.audit()
}
