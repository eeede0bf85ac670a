package machine

import (
	"bytes"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// blob stores bytes for a file.
func (e *env) blob(n Ino, b []byte) store.Placed {
	p, err := e.s.Put(ctx, e.c.Owner(n), store.ClassStandard, b)
	require.NoError(e.t, err)
	return p
}

func (e *env) read(n Ino) string {
	m, err := e.c.Map(ctx, n, 0, 1<<20)
	require.NoError(e.t, err)
	out := make([]byte, m.Size)
	for _, k := range m.Chunks {
		for _, x := range k.Extents {
			copy(out[x.Off:], e.bytes(&x, 0, int(x.Len)))
		}
	}
	return string(out)
}

// A blob is let go by the command that drops the last extent of it, in whatever
// file that is, and by none before.
func TestSharedBlobs(t *testing.T) {
	e := newEnv(t)
	a, b := e.file("a"), e.file("b")
	p := e.blob(a, []byte("0123456789"))
	_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: a, Blobs: []store.Placed{p}, Slices: []Slice{{Len: 10}}})
	require.NoError(t, err)
	_, err = e.c.Copy(ctx, &Copy{Caller: e.as(0), From: a, FromOff: 2, To: b, Len: 4})
	require.NoError(t, err)
	require.NoError(t, e.write(e.first, a, "xxxxxxxxxx"))
	e.audit()
	require.Equal(t, "2345", e.read(b))
	require.NoError(t, e.remove(Root, "a", false))
	require.Equal(t, 1, e.s.Stats().Referenced)
	require.Equal(t, "2345", e.read(b))
	_, err = e.c.Punch(ctx, &Punch{Caller: e.as(0), Ino: b, Len: 3})
	require.NoError(t, err)
	require.Equal(t, 1, e.s.Stats().Referenced)
	require.Equal(t, "\x00\x00\x005", e.read(b))
	_, err = e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: b, Set: SetSize, Size: 3})
	require.NoError(t, err)
	require.Equal(t, 1, e.s.Stats().Dead)
	e.audit()
}

// Small files may share a blob that was written for one of them.
func TestPackedFiles(t *testing.T) {
	e := newEnv(t)
	a, b := e.file("a"), e.file("b")
	p := []store.Placed{e.blob(a, []byte("one two"))}
	_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: b, Blobs: p, Home: a, Slices: []Slice{{Len: 3, At: 4}}})
	require.NoError(t, err)
	_, err = e.c.Write(ctx, &Write{Caller: e.as(0), Ino: a, Blobs: p, Slices: []Slice{{Len: 3}}})
	require.NoError(t, err)
	require.NoError(t, e.remove(Root, "a", false))
	require.Equal(t, "two", e.read(b))
	e.audit()
	require.NoError(t, e.remove(Root, "b", false))
	require.Equal(t, 1, e.s.Stats().Dead)
	_, err = e.c.Write(ctx, &Write{Caller: e.as(0), Ino: e.file("c"), Blobs: p, Home: a, Slices: []Slice{{Len: 3}}})
	require.Error(t, err, "what was let go is not named again")
}

// Appends of many clients all arrive, whole and once, though replies are lost.
func TestAppendsOfMany(t *testing.T) {
	e := newEnv(t)
	n := e.file("log")
	const clients, each = 4, 25
	var wg sync.WaitGroup
	for i := range clients {
		s := e.session(fmt.Sprint(i))
		wg.Go(func() {
			for j := range each {
				e.s.LoseReplies(1)
				_, err := e.c.Write(ctx, &Write{
					Caller: Caller{Session: s}, Ino: n, Append: true, Slices: []Slice{{Data: fmt.Appendf(nil, "%d:%02d\n", i, j)}},
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	seen := map[string]bool{}
	next := map[byte]int{}
	for line := range bytes.Lines([]byte(e.read(n))) {
		require.False(t, seen[string(line)], "%s twice", line)
		seen[string(line)] = true
		require.Equal(t, fmt.Sprintf("%c:%02d\n", line[0], next[line[0]]), string(line))
		next[line[0]]++
	}
	require.Len(t, seen, clients*each)
	m, err := e.c.Map(ctx, n, 0, 1000)
	require.NoError(t, err)
	require.Len(t, m.Chunks[0].Extents, 1, "small appends are put together")
	e.audit()
}

// What is cut off is not there when the file grows again.
func TestTruncatedBytesAreGone(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	require.NoError(t, e.write(e.first, n, "secret"))
	for _, size := range []uint64{2, 6} {
		_, err := e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: n, Set: SetSize, Size: size})
		require.NoError(t, err)
	}
	require.Equal(t, "se\x00\x00\x00\x00", e.read(n))
}

// Files of many chunks are cut, punched and removed in steps.
func TestLargeFiles(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	const chunks = stepChunks + 100
	for i := 0; i < chunks; i += MaxSlices {
		x := &Write{Caller: e.as(0), Ino: n}
		for j := range min(MaxSlices, chunks-i) {
			x.Slices = append(x.Slices, Slice{Off: uint64(i+j)*ChunkSize + 5, Data: []byte("x")})
		}
		_, err := e.c.Write(ctx, x)
		require.NoError(t, err)
	}
	_, err := e.c.Shift(ctx, &Shift{Caller: e.as(0), Ino: n, Len: ChunkSize})
	requireFails(t, err, store.KindInvalid, ReasonSupport)
	a, err := e.c.Punch(ctx, &Punch{Caller: e.as(0), Ino: n, Off: ChunkSize, Len: (chunks - 2) * ChunkSize})
	require.NoError(t, err)
	require.EqualValues(t, 2, a.Mapped)
	off, err := e.c.Seek(ctx, n, ChunkSize, false)
	require.NoError(t, err)
	require.EqualValues(t, (chunks-1)*ChunkSize+5, off)
	for i := 0; i < chunks; i += MaxSlices {
		x := &Write{Caller: e.as(0), Ino: n}
		for j := range min(MaxSlices, chunks-i) {
			x.Slices = append(x.Slices, Slice{Off: uint64(i+j) * ChunkSize, Data: []byte("x")})
		}
		_, err := e.c.Write(ctx, x)
		require.NoError(t, err)
	}
	x := &SetAttr{Caller: e.as(0), Ino: n, Set: SetSize, Size: 1}
	var step Attr
	require.NoError(t, e.c.do(ctx, n, opSetAttr, x, &step))
	require.EqualValues(t, 100*ChunkSize, step.Size, "the end goes first")
	a, err = e.c.SetAttr(ctx, x)
	require.NoError(t, err)
	require.Equal(t, []uint64{1, 1}, []uint64{a.Size, a.Mapped})
	_, err = e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: n, Set: SetSize, Size: MaxSize})
	require.NoError(t, err)
	require.NoError(t, e.remove(Root, "f", false))
	e.renew(e.first, e.renew(e.first, 0).Now)
	require.Equal(t, 1, e.reap())
	e.audit()
}

func TestBadWrites(t *testing.T) {
	e := newEnv(t)
	n, d := e.file("f"), e.make(Root, "d", TypeDir, 0o777)
	p := e.blob(n, []byte("12345"))
	write := func(n Ino, s ...Slice) error {
		_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: s})
		return err
	}
	requireFails(t, write(d, Slice{Len: 5}), store.KindInvalid, ReasonIsDir)
	requireFails(t, write(e.make(Root, "p", TypeFIFO, 0o666), Slice{Len: 5}), store.KindInvalid, ReasonType)
	requireFails(t, write(n, Slice{Len: 5, At: 1}), store.KindInvalid, ReasonBlob)
	requireFails(t, write(n, Slice{Len: 5, Blob: 1}), store.KindInvalid, ReasonBlob)
	requireFails(t, write(n, Slice{}), store.KindInvalid, ReasonBlob)
	requireFails(t, write(n, Slice{Off: MaxSize - 4, Len: 5}), store.KindTooLarge, ReasonSize)
	requireFails(t, write(n, Slice{Off: ^uint64(0), Len: 5}), store.KindTooLarge, ReasonSize)
	require.Equal(t, 1, e.s.Stats().Fresh, "bad commands change nothing")
	require.NoError(t, write(n, Slice{Off: MaxSize - 5, Len: 5}))
	e.audit()
}

func TestRaggedChunks(t *testing.T) {
	e := newEnv(t)
	n, quiet := e.file("f"), e.file("quiet")
	require.NoError(t, e.write(e.first, quiet, "x"))
	var w *Written
	var err error
	for i := range FewExtents + 1 {
		w, err = e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Slices: []Slice{{Off: ChunkSize + uint64(2*i), Data: []byte("x")}}})
		require.NoError(t, err)
	}
	require.Equal(t, []uint32{1}, w.Compact)
	r, err := e.c.Ragged(ctx, Place{}, false)
	require.NoError(t, err)
	require.Equal(t, &Ragged{List: []Place{{n, 1}}}, r)
	r, err = e.c.Ragged(ctx, Place{}, true)
	require.NoError(t, err)
	require.Equal(t, []Place{{n, 1}, {quiet, 0}}, r.List)
}

// Two replicas that apply the same commands have the same rows.
func TestReplicasAgree(t *testing.T) {
	rows := func() (out []string) {
		e := newEnv(t)
		e.fill()
		_, err := e.c.Copy(ctx, &Copy{Caller: e.as(0), From: Root + 1, To: e.file("copy"), ToOff: ChunkSize - 100, Len: 9000})
		require.NoError(t, err)
		e.reap()
		e.inspect(func(v view) error {
			for col := colInode; col <= colInline; col++ {
				it, err := v.rd.Iter(col, nil, nil)
				require.NoError(t, err)
				for it.Next() {
					out = append(out, fmt.Sprintf("%x %x %x %x", col, it.Key(), it.Suffix(), it.Value()))
				}
			}
			return nil
		})
		return out
	}
	require.Equal(t, rows(), rows())
}

// Whatever belongs to a directory's files is between its number and the next, in
// every column, so that a range can be cut there.
func TestFilesLieWithTheirDirectory(t *testing.T) {
	e := newEnv(t)
	d := e.make(Root, "d", TypeDir, 0o777)
	e.make(Root, "other", TypeDir, 0o777)
	n := e.make(d, "f", TypeFile, 0o666)
	require.Equal(t, d>>blockBits, n>>blockBits)
	require.NoError(t, e.write(e.first, n, "x"))
	p := e.blob(n, []byte("12345"))
	_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: []Slice{{Off: 5, Len: 5}}})
	require.NoError(t, err)
	e.inspect(func(v view) error {
		for _, col := range []store.Col{colInode, colEntry, colOrder, colChunk, colInline, colBlob} {
			it, err := v.rd.Iter(col, d.Key(), (d + 1<<blockBits).Key())
			require.NoError(t, err)
			require.True(t, it.Next(), "column %x", col)
			require.NoError(t, it.Close())
		}
		return nil
	})
}

// Sealed writes stay whole: those that follow each other share a row, one that lies over the end
// of a chunk is in both, and a map that would have a large one too often is refused.
func TestSealedWrites(t *testing.T) {
	e := newEnv(t)
	e.sealed = true
	n := e.file("log")
	write := func(x *Write) error {
		x.Caller, x.Ino = e.as(0), n
		_, err := e.c.Write(ctx, x)
		return err
	}
	for _, s := range []string{"one ", "two ", "three"} {
		require.NoError(t, write(&Write{Append: true, Slices: []Slice{e.small(0, []byte(s))}}))
	}
	require.Equal(t, "one two three", e.read(n))
	m, err := e.c.Map(ctx, n, 0, 100)
	require.NoError(t, err)
	require.Len(t, m.Chunks[0].Extents, 1)

	require.NoError(t, write(&Write{Slices: []Slice{e.small(ChunkSize-3, []byte("abcdef"))}}))
	m, err = e.c.Map(ctx, n, ChunkSize-3, 6)
	require.NoError(t, err)
	require.Equal(t, "abc", string(e.bytes(&m.Chunks[0].Extents[0], 0, 3)))
	require.Equal(t, "def", string(e.bytes(&m.Chunks[1].Extents[0], 0, 3)))

	require.NoError(t, write(&Write{Slices: []Slice{e.small(1000, make([]byte, MaxInline-smallHead))}}))
	for off := uint64(1010); err == nil; off += 10 {
		err = write(&Write{Slices: []Slice{e.small(off, []byte("x"))}})
	}
	requireFails(t, err, store.KindConflict, ReasonExtents)
	m, err = e.c.Map(ctx, n, 0, ChunkSize)
	require.NoError(t, err)
	require.Greater(t, len(m.Chunks[0].Extents), ChunkSize/MaxInline)
	e.audit()
}

// The clock of a mount may be behind that of the group.
func TestNothingIsWrittenBeforeItIsMade(t *testing.T) {
	e := newEnv(t)
	n := e.file("a")
	a, err := e.c.Attr(ctx, n)
	require.NoError(t, err)
	w, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Slices: []Slice{{Data: []byte("x")}}, Mtime: a.Btime - 1})
	require.NoError(t, err)
	require.Equal(t, a.Btime, w.Mtime)
}
