package fsm

import (
	"bytes"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// blob stores bytes for a file.
func (e *env) blob(n machine.Ino, b []byte) store.Placed {
	p, err := e.s.Put(ctx, e.c.Owner(n), store.ClassStandard, b)
	require.NoError(e.t, err)
	return p
}

func (e *env) read(n machine.Ino) string {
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
	_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: a, Blobs: []store.Placed{p}, Slices: []machine.Slice{{Len: 10}}})
	require.NoError(t, err)
	_, err = e.c.Copy(ctx, &machine.Copy{Caller: e.as(0), From: a, FromOff: 2, To: b, Len: 4})
	require.NoError(t, err)
	require.NoError(t, e.write(e.first, a, "xxxxxxxxxx"))
	e.audit()
	require.Equal(t, "2345", e.read(b))
	require.NoError(t, e.remove(machine.Root, "a", false))
	require.Equal(t, 1, e.s.Stats().Referenced)
	require.Equal(t, "2345", e.read(b))
	_, err = e.c.Punch(ctx, &machine.Punch{Caller: e.as(0), Ino: b, Len: 3})
	require.NoError(t, err)
	require.Equal(t, 1, e.s.Stats().Referenced)
	require.Equal(t, "\x00\x00\x005", e.read(b))
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: b, Set: machine.SetSize, Size: 3})
	require.NoError(t, err)
	require.Equal(t, 1, e.s.Stats().Dead)
	e.audit()
}

// Small files may share a blob that was written for one of them.
func TestPackedFiles(t *testing.T) {
	e := newEnv(t)
	a, b := e.file("a"), e.file("b")
	p := []store.Placed{e.blob(a, []byte("one two"))}
	_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: b, Blobs: p, Home: a, Slices: []machine.Slice{{Len: 3, At: 4}}})
	require.NoError(t, err)
	_, err = e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: a, Blobs: p, Slices: []machine.Slice{{Len: 3}}})
	require.NoError(t, err)
	require.NoError(t, e.remove(machine.Root, "a", false))
	require.Equal(t, "two", e.read(b))
	e.audit()
	require.NoError(t, e.remove(machine.Root, "b", false))
	require.Equal(t, 1, e.s.Stats().Dead)
	_, err = e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: e.file("c"), Blobs: p, Home: a, Slices: []machine.Slice{{Len: 3}}})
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
				_, err := e.c.Write(ctx, &machine.Write{
					Caller: machine.Caller{Session: s}, Ino: n, Append: true, Slices: []machine.Slice{{Data: fmt.Appendf(nil, "%d:%02d\n", i, j)}},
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
		_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: n, Set: machine.SetSize, Size: size})
		require.NoError(t, err)
	}
	require.Equal(t, "se\x00\x00\x00\x00", e.read(n))
}

// Files of many chunks are cut, punched and removed in steps.
func TestLargeFiles(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	const chunks = machine.StepChunks + 100
	for i := 0; i < chunks; i += machine.MaxSlices {
		x := &machine.Write{Caller: e.as(0), Ino: n}
		for j := range min(machine.MaxSlices, chunks-i) {
			x.Slices = append(x.Slices, machine.Slice{Off: uint64(i+j)*machine.ChunkSize + 5, Data: []byte("x")})
		}
		_, err := e.c.Write(ctx, x)
		require.NoError(t, err)
	}
	_, err := e.c.Shift(ctx, &machine.Shift{Caller: e.as(0), Ino: n, Len: machine.ChunkSize})
	requireFails(t, err, store.KindInvalid, machine.ReasonSupport)
	a, err := e.c.Punch(ctx, &machine.Punch{Caller: e.as(0), Ino: n, Off: machine.ChunkSize, Len: (chunks - 2) * machine.ChunkSize})
	require.NoError(t, err)
	require.EqualValues(t, 2, a.Mapped)
	off, err := e.c.Seek(ctx, n, machine.ChunkSize, false)
	require.NoError(t, err)
	require.EqualValues(t, (chunks-1)*machine.ChunkSize+5, off)
	for i := 0; i < chunks; i += machine.MaxSlices {
		x := &machine.Write{Caller: e.as(0), Ino: n}
		for j := range min(machine.MaxSlices, chunks-i) {
			x.Slices = append(x.Slices, machine.Slice{Off: uint64(i+j) * machine.ChunkSize, Data: []byte("x")})
		}
		_, err := e.c.Write(ctx, x)
		require.NoError(t, err)
	}
	x := &machine.SetAttr{Caller: e.as(0), Ino: n, Set: machine.SetSize, Size: 1}
	var step machine.Attr
	require.NoError(t, e.c.Do(ctx, n, machine.OpSetAttr, x, &step))
	require.EqualValues(t, 100*machine.ChunkSize, step.Size, "the end goes first")
	a, err = e.c.SetAttr(ctx, x)
	require.NoError(t, err)
	require.Equal(t, []uint64{1, 1}, []uint64{a.Size, a.Mapped})
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: n, Set: machine.SetSize, Size: machine.MaxSize})
	require.NoError(t, err)
	require.NoError(t, e.remove(machine.Root, "f", false))
	e.renew(e.first, e.renew(e.first, 0).Now)
	require.Equal(t, 1, e.reap())
	e.audit()
}

func TestBadWrites(t *testing.T) {
	e := newEnv(t)
	n, d := e.file("f"), e.make(machine.Root, "d", machine.TypeDir, 0o777)
	p := e.blob(n, []byte("12345"))
	write := func(n machine.Ino, s ...machine.Slice) error {
		_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: s})
		return err
	}
	requireFails(t, write(d, machine.Slice{Len: 5}), store.KindInvalid, machine.ReasonIsDir)
	requireFails(t, write(e.make(machine.Root, "p", machine.TypeFIFO, 0o666), machine.Slice{Len: 5}), store.KindInvalid, machine.ReasonType)
	requireFails(t, write(n, machine.Slice{Len: 5, At: 1}), store.KindInvalid, machine.ReasonBlob)
	requireFails(t, write(n, machine.Slice{Len: 5, Blob: 1}), store.KindInvalid, machine.ReasonBlob)
	requireFails(t, write(n, machine.Slice{}), store.KindInvalid, machine.ReasonBlob)
	requireFails(t, write(n, machine.Slice{Off: machine.MaxSize - 4, Len: 5}), store.KindTooLarge, machine.ReasonSize)
	requireFails(t, write(n, machine.Slice{Off: ^uint64(0), Len: 5}), store.KindTooLarge, machine.ReasonSize)
	require.Equal(t, 1, e.s.Stats().Fresh, "bad commands change nothing")
	require.NoError(t, write(n, machine.Slice{Off: machine.MaxSize - 5, Len: 5}))
	e.audit()
}

func TestRaggedChunks(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	var w *machine.Written
	var err error
	for i := range machine.FewExtents + 1 {
		w, err = e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Slices: []machine.Slice{{Off: machine.ChunkSize + uint64(2*i), Data: []byte("x")}}})
		require.NoError(t, err)
	}
	require.Equal(t, []uint32{1}, w.Compact)
}

// Two replicas that apply the same commands have the same rows.
func TestReplicasAgree(t *testing.T) {
	rows := func() (out []string) {
		e := newEnv(t)
		e.fill()
		_, err := e.c.Copy(ctx, &machine.Copy{Caller: e.as(0), From: machine.Root + 1, To: e.file("copy"), ToOff: machine.ChunkSize - 100, Len: 9000})
		require.NoError(t, err)
		e.reap()
		e.inspect(func(v view) error {
			for col := machine.ColInode; col <= machine.ColInline; col++ {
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
	d := e.make(machine.Root, "d", machine.TypeDir, 0o777)
	e.make(machine.Root, "other", machine.TypeDir, 0o777)
	n := e.make(d, "f", machine.TypeFile, 0o666)
	require.Equal(t, d>>machine.BlockBits, n>>machine.BlockBits)
	require.NoError(t, e.write(e.first, n, "x"))
	p := e.blob(n, []byte("12345"))
	_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Blobs: []store.Placed{p}, Slices: []machine.Slice{{Off: 5, Len: 5}}})
	require.NoError(t, err)
	e.inspect(func(v view) error {
		for _, col := range []store.Col{machine.ColInode, machine.ColEntry, machine.ColOrder, machine.ColChunk, machine.ColInline, machine.ColBlob} {
			it, err := v.rd.Iter(col, d.Key(), (d + 1<<machine.BlockBits).Key())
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
	write := func(x *machine.Write) error {
		x.Caller, x.Ino = e.as(0), n
		_, err := e.c.Write(ctx, x)
		return err
	}
	for _, s := range []string{"one ", "two ", "three"} {
		require.NoError(t, write(&machine.Write{Append: true, Slices: []machine.Slice{e.small(0, []byte(s))}}))
	}
	require.Equal(t, "one two three", e.read(n))
	m, err := e.c.Map(ctx, n, 0, 100)
	require.NoError(t, err)
	require.Len(t, m.Chunks[0].Extents, 1)

	require.NoError(t, write(&machine.Write{Slices: []machine.Slice{e.small(machine.ChunkSize-3, []byte("abcdef"))}}))
	m, err = e.c.Map(ctx, n, machine.ChunkSize-3, 6)
	require.NoError(t, err)
	require.Equal(t, "abc", string(e.bytes(&m.Chunks[0].Extents[0], 0, 3)))
	require.Equal(t, "def", string(e.bytes(&m.Chunks[1].Extents[0], 0, 3)))

	require.NoError(t, write(&machine.Write{Slices: []machine.Slice{e.small(1000, make([]byte, machine.MaxInline-smallHead))}}))
	for off := uint64(1010); err == nil; off += 10 {
		err = write(&machine.Write{Slices: []machine.Slice{e.small(off, []byte("x"))}})
	}
	requireFails(t, err, store.KindConflict, machine.ReasonExtents)
	m, err = e.c.Map(ctx, n, 0, machine.ChunkSize)
	require.NoError(t, err)
	require.Greater(t, len(m.Chunks[0].Extents), machine.ChunkSize/machine.MaxInline)
	e.audit()
}

// The clock of a mount may be behind that of the group.
func TestNothingIsWrittenBeforeItIsMade(t *testing.T) {
	e := newEnv(t)
	n := e.file("a")
	a, err := e.c.Attr(ctx, n)
	require.NoError(t, err)
	w, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Slices: []machine.Slice{{Data: []byte("x")}}, Mtime: a.Btime - 1})
	require.NoError(t, err)
	require.Equal(t, a.Btime, w.Mtime)
}
