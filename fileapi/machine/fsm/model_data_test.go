package fsm

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// edit is one change of a file's bytes. The model of a file is the list of its
// edits: what a byte is, is found by going back through them.
type edit struct {
	kind     editKind
	off, len uint64
	stamp    int // of written bytes
	at       int // of the first one in what was stored
	from     *dataFile
	fromOff  uint64
	fromAge  int // how many edits the source had
}

type editKind int

const (
	editWrite editKind = iota
	editHole           // [off, off+len) reads as zeroes
	editTake           // [off, off+len) was taken out
	editRoom           // room was made at off
	editCopy
)

type dataFile struct {
	ino   machine.Ino
	name  string
	size  uint64
	edits []edit
}

// written is byte i of what was stored with a stamp.
func written(stamp, i int) byte { return byte(stamp*37 + i + i>>8*3 + 1) }

// byteAt returns what byte p was when the file had so many edits.
func (f *dataFile) byteAt(p uint64, age int) byte {
	for i := age - 1; i >= 0; i-- {
		e := &f.edits[i]
		in := p >= e.off && p-e.off < e.len
		switch {
		case e.kind == editWrite && in:
			return written(e.stamp, e.at+int(p-e.off))
		case e.kind == editHole && in, e.kind == editRoom && in:
			return 0
		case e.kind == editCopy && in:
			return e.from.byteAt(e.fromOff+p-e.off, e.fromAge)
		case e.kind == editTake && p >= e.off:
			p += e.len
		case e.kind == editRoom && p >= e.off:
			p -= e.len
		}
	}
	return 0
}

type dataModel struct {
	*env
	files  []*dataFile
	past   map[string][]frozen // by snapshot
	stamp  int
	count  int
	copied *machine.Relocate // not switched yet
}

// TestDataModel runs random changes of the bytes of files.
func TestDataModel(t *testing.T) {
	setRapid(t, "50", "50")
	rapid.Check(t, func(t *rapid.T) {
		m := &dataModel{env: newEnvInAnyLayout(t), past: map[string][]frozen{}}
		m.sealed = rapid.Bool().Draw(t, "sealed")
		m.s.LoseReplies(rapid.IntRange(0, 20).Draw(t, "lost replies"))
		m.create(t)
		t.Repeat(map[string]func(*rapid.T){
			"create": m.create, "write": m.write, "write more": m.write, "append": m.append, "truncate": m.truncate,
			"punch": m.punch, "shift": m.shift, "copy": m.copy, "compact": m.compact, "remove": m.removeFile,
			"snapshot": m.snapshot, "delete snapshot": m.forget, "restore": m.restore, "": m.check,
			"index": m.index, "relocate": m.relocate, "relocate more": m.relocate,
		})
		m.audit()
		m.compactAll()
		m.check(t)
		for _, f := range m.files {
			require.NoError(t, m.env.remove(machine.Root, f.name, false))
		}
		for len(m.past) > 0 {
			m.audit()
			m.forget(t)
			m.checkPast(t)
		}
		m.freeOrphans()
		m.audit()
		require.Zero(t, m.s.Stats().Referenced, "blobs of removed files")
	})
}

func (m *dataModel) create(t *rapid.T) {
	if len(m.files) > 2 {
		t.Skip("enough")
	}
	m.count++
	name := string(rune('a' + m.count%26))
	m.files = append(m.files, &dataFile{ino: m.file(name), name: name})
}

func (m *dataModel) pick(t *rapid.T, what string) *dataFile {
	if len(m.files) == 0 {
		t.Skip("no file")
	}
	return rapid.SampledFrom(m.files).Draw(t, what)
}

// offset draws an offset near where something may break.
func offset(t *rapid.T) uint64 {
	base := rapid.SampledFrom([]uint64{0, 0, 4096, 1 << 20, machine.ChunkSize, 2 * machine.ChunkSize}).Draw(t, "near")
	return base + uint64(rapid.IntRange(0, 20).Draw(t, "off"))*rapid.SampledFrom([]uint64{1, 1000}).Draw(t, "times")
}

// slice stores new bytes, and sometimes only a part of them is used.
func (m *dataModel) slice(t *rapid.T, x *machine.Write, f *dataFile, off uint64) edit {
	m.stamp++
	n := rapid.SampledFrom([]int{1, 7, 100, 3000, 9000, machine.MaxInline - smallHead}).Draw(t, "bytes")
	inline := rapid.Bool().Draw(t, "inline")
	if !inline && rapid.IntRange(0, 9).Draw(t, "large") == 0 {
		n = machine.ChunkSize + 5000
	}
	b := make([]byte, n)
	for i := range b {
		b[i] = written(m.stamp, i)
	}
	e := edit{kind: editWrite, off: off, len: uint64(n), stamp: m.stamp}
	if inline {
		x.Slices = append(x.Slices, m.small(off, b))
		return e
	}
	p, err := m.s.Put(ctx, m.c.Owner(f.ino), store.ClassStandard, b)
	require.NoError(t, err)
	if n > 10 {
		e.at = rapid.IntRange(0, 3).Draw(t, "at")
		e.len -= uint64(e.at)
	}
	x.Slices = append(x.Slices, machine.Slice{Off: off, Len: uint32(e.len), Blob: len(x.Blobs), At: uint32(e.at)})
	x.Blobs = append(x.Blobs, p)
	return e
}

func (f *dataFile) add(e edit) {
	f.edits = append(f.edits, e)
	if e.kind == editWrite || e.kind == editCopy {
		f.size = max(f.size, e.off+e.len)
	}
}

func (m *dataModel) write(t *rapid.T) {
	f := m.pick(t, "file")
	x := &machine.Write{Caller: m.as(0), Ino: f.ino}
	for range rapid.IntRange(1, 3).Draw(t, "slices") {
		f.add(m.slice(t, x, f, offset(t)))
	}
	w, err := m.writeTo(t, x)
	require.NoError(t, err)
	require.Equal(t, x.Slices[0].Off, w.Off)
	require.Equal(t, f.size, w.Size)
}

// writeTo gives the command, and sometimes sets an owner with it, whom the bytes count for.
func (m *dataModel) writeTo(t *rapid.T, x *machine.Write) (*machine.Written, error) {
	uid := rapid.Uint32Range(0, 3).Draw(t, "owner")
	if uid == 0 {
		return m.c.Write(ctx, x)
	}
	w, err := m.c.WriteAttr(ctx, &machine.WriteAttr{Write: *x, Then: machine.SetAttr{Caller: m.as(0), Set: machine.SetUID, UID: uid}})
	require.Equal(t, uid, w.UID)
	return w, err
}

func (m *dataModel) append(t *rapid.T) {
	f := m.pick(t, "file")
	x := &machine.Write{Caller: m.as(0), Ino: f.ino, Append: true}
	end := f.size
	for range rapid.IntRange(1, 3).Draw(t, "slices") {
		e := m.slice(t, x, f, 99)
		e.off = f.size
		f.add(e)
	}
	w, err := m.c.Write(ctx, x)
	require.NoError(t, err)
	require.Equal(t, end, w.Off)
	require.Equal(t, f.size, w.Size)
}

func (m *dataModel) truncate(t *rapid.T) {
	f, size := m.pick(t, "file"), offset(t)
	if size < f.size {
		f.add(edit{kind: editHole, off: size, len: 1 << 40})
	}
	f.size = size
	a, err := m.c.SetAttr(ctx, &machine.SetAttr{Caller: m.as(0), Ino: f.ino, Set: machine.SetSize, Size: size})
	require.NoError(t, err)
	require.Equal(t, size, a.Size)
}

func (m *dataModel) punch(t *rapid.T) {
	f, off, n := m.pick(t, "file"), offset(t), offset(t)+1
	f.add(edit{kind: editHole, off: off, len: n})
	extend := rapid.Bool().Draw(t, "extend")
	if extend {
		f.size = max(f.size, off+n)
	}
	a, err := m.c.Punch(ctx, &machine.Punch{Caller: m.as(0), Ino: f.ino, Off: off, Len: n, Extend: extend})
	require.NoError(t, err)
	require.Equal(t, f.size, a.Size)
}

func (m *dataModel) shift(t *rapid.T) {
	f, insert := m.pick(t, "file"), rapid.Bool().Draw(t, "insert")
	off := rapid.SampledFrom([]uint64{0, 4096, 1 << 20, machine.ChunkSize - 4096, machine.ChunkSize}).Draw(t, "off")
	n := rapid.SampledFrom([]uint64{4096, 8192, machine.ChunkSize}).Draw(t, "len")
	x := &machine.Shift{Caller: m.as(0), Ino: f.ino, Off: off, Len: n, Insert: insert}
	_, err := m.c.Shift(ctx, x)
	if insert && off >= f.size || !insert && off+n >= f.size {
		requireFails(t, err, store.KindInvalid, machine.ReasonArgument)
		return
	}
	require.NoError(t, err)
	if insert {
		f.add(edit{kind: editRoom, off: off, len: n})
		f.size += n
	} else {
		f.add(edit{kind: editTake, off: off, len: n})
		f.size -= n
	}
}

func (m *dataModel) copy(t *rapid.T) {
	from, to := m.pick(t, "from"), m.pick(t, "to")
	e := edit{kind: editCopy, off: offset(t), from: from, fromOff: offset(t), fromAge: len(from.edits)}
	if e.fromOff < from.size {
		e.len = min(offset(t)+1, from.size-e.fromOff)
	}
	r, err := m.c.Copy(ctx, &machine.Copy{Caller: m.as(0), From: from.ino, FromOff: e.fromOff, To: to.ino, ToOff: e.off, Len: max(e.len, 1)})
	if from == to && e.len > 0 && e.off < e.fromOff+e.len && e.fromOff < e.off+e.len {
		requireFails(t, err, store.KindInvalid, machine.ReasonArgument)
		return
	}
	require.NoError(t, err)
	require.Equal(t, e.len, r.Len)
	if e.len > 0 {
		to.add(e)
	}
}

// compact rewrites a chunk as it is, and is refused for an old version.
func (m *dataModel) compact(t *rapid.T) {
	f := m.pick(t, "file")
	l, err := m.c.Map(ctx, f.ino, 0, f.size)
	require.NoError(t, err)
	if len(l.Chunks) == 0 {
		return
	}
	k := rapid.SampledFrom(l.Chunks).Draw(t, "chunk")
	x := &machine.Compact{Caller: m.as(0), ChunkCopy: machine.ChunkCopy{Ino: f.ino, Chunk: k.Chunk, Version: k.Version}}
	var all []byte
	for _, e := range k.Extents {
		x.Slices = append(x.Slices, machine.Slice{Off: e.Off, Len: e.Len, At: uint32(len(all))})
		all = append(all, m.bytes(&e, 0, int(e.Len))...)
	}
	p, err := m.s.Put(ctx, m.c.Owner(f.ino), store.ClassStandard, all)
	require.NoError(t, err)
	x.Blobs = []store.Placed{p}
	before := m.attr(f.ino)
	require.NoError(t, m.c.Compact(ctx, x))
	after := m.attr(f.ino)
	require.Equal(t, []any{before.Data, before.Mtime, before.Mapped}, []any{after.Data, after.Mtime, after.Mapped})
	requireFails(t, m.c.Compact(ctx, x), store.KindConflict, machine.ReasonVersion)
}

func (m *dataModel) removeFile(t *rapid.T) {
	f := m.pick(t, "file")
	require.NoError(t, m.env.remove(machine.Root, f.name, false))
	for i := range m.files {
		if m.files[i] == f {
			m.files = append(m.files[:i], m.files[i+1:]...)
			return
		}
	}
}

// smallHead is how much longer small writes are in the place of encryption: u16 length | bytes.
const smallHead = 2

// small returns a slice with new bytes in the command.
func (e *env) small(off uint64, b []byte) machine.Slice {
	if !e.sealed {
		return machine.Slice{Off: off, Data: b}
	}
	return machine.Slice{Off: off, Len: uint32(len(b)), Data: append(binary.BigEndian.AppendUint16(nil, uint16(len(b))), b...)}
}

// unseal returns the bytes of all small writes in a row.
func (e *env) unseal(row []byte) (b []byte) {
	if !e.sealed {
		return row
	}
	for len(row) > 0 {
		end := smallHead + int(binary.BigEndian.Uint16(row))
		b, row = append(b, row[smallHead:end]...), row[end:]
	}
	return b
}

// bytes reads n bytes of an extent. A blob is read once, since each read of the
// store in memory checks all of it.
func (e *env) bytes(x *machine.Extent, off, n int) []byte {
	if len(x.Data) > 0 {
		return e.unseal(x.Data)[int(x.At)+off:][:n]
	}
	if e.blobs[x.Blob.Blob] == nil {
		b, err := e.s.Get(ctx, x.Blob, 0, int(x.Blob.Len))
		require.NoError(e.t, err)
		e.blobs[x.Blob.Blob] = b.Parts()[0]
	}
	return e.blobs[x.Blob.Blob][int(x.At)+off:][:n]
}

// check compares the bytes at all places where something begins or ends, in the
// file and in the model.
func (m *dataModel) check(t *rapid.T) {
	for _, f := range m.files {
		m.seek(t, f, m.compare(t, f, f.ino, f.size, len(f.edits)))
	}
	m.checkPast(t)
}

// compare compares an inode with what a file was when it had so many edits.
func (m *dataModel) compare(t *rapid.T, f *dataFile, n machine.Ino, size uint64, age int) *machine.Map {
	l, err := m.c.Map(ctx, n, 0, 1<<30)
	require.NoError(t, err)
	require.Equal(t, size, l.Size)
	var places []uint64
	for _, k := range l.Chunks {
		for _, e := range k.Extents {
			places = append(places, e.Off, e.Off+uint64(e.Len))
		}
	}
	for _, e := range f.edits[max(0, age-8):age] {
		places = append(places, e.off, e.off+e.len)
	}
	for _, p := range places {
		for _, p := range []uint64{p - 1, p, p + 1} {
			if p < size {
				require.Equal(t, f.byteAt(p, age), m.byteOf(l, p), "byte %d of %s", p, f.name)
			}
		}
	}
	return l
}

func (m *dataModel) byteOf(l *machine.Map, p uint64) byte {
	for i := range l.Chunks {
		for _, e := range l.Chunks[i].Extents {
			if p >= e.Off && p < e.Off+uint64(e.Len) {
				return m.bytes(&e, int(p-e.Off), 1)[0]
			}
		}
	}
	return 0
}

// seek compares what Seek finds with the map.
func (m *dataModel) seek(t *rapid.T, f *dataFile, l *machine.Map) {
	from := offset(t)
	data, hole := uint64(1<<62), from
	for _, k := range l.Chunks {
		for _, e := range k.Extents {
			if end := e.Off + uint64(e.Len); end > from {
				data = min(data, max(from, e.Off))
				if e.Off <= hole {
					hole = max(hole, end)
				}
			}
		}
	}
	got, err := m.c.Seek(ctx, f.ino, from, false)
	if data == 1<<62 {
		requireFails(t, err, store.KindNotFound, machine.ReasonEnd)
	} else {
		require.NoError(t, err)
		require.Equal(t, data, got)
	}
	got, err = m.c.Seek(ctx, f.ino, from, true)
	if from >= f.size {
		requireFails(t, err, store.KindNotFound, machine.ReasonEnd)
		return
	}
	require.NoError(t, err)
	require.Equal(t, hole, got)
}
