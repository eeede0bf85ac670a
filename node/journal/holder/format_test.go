package holder

import (
	"encoding/hex"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/store"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// golden compares b with a file of hex in proto/testdata.
func golden(t *testing.T, name string, b []byte) {
	path := filepath.Join("..", "..", "..", "proto", "testdata", name)
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(hex.EncodeToString(b)+"\n"), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, strings.TrimSpace(string(want)), hex.EncodeToString(b), "the format on disk changed")
}

var testLife = life{seq: 5, salt: 0x1122334455667788, last: 9, boot: [16]byte{1, 2, 15: 3}}

func TestGoldenFormats(t *testing.T) {
	f := &file{num: 3}
	f.begin(testLife)
	golden(t, "journal-header-v1.hex", f.header([16]byte{7: 9})[:headerUsed])

	b := Encode([]store.Record{body(300, "first"), {LSN: 301, CRC: 7, Head: []byte("head"), Body: []byte("second")}})
	x := frame{kind: kindRecords, count: b.Count, table: len(b.Table), body: b.size(), number: 12, synced: 10, changes: 3, id: 8, lsn: b.LSN}
	records := make([]byte, frameHead)
	x.seal(records, f.seed, b.Table)
	golden(t, "journal-records-v1.hex", append(append(records, b.Table...), "firstsecond"...))

	var table []byte
	for _, r := range []row{
		{kind: rowFence, log: name(6), a: 77},
		{kind: rowSegment, flags: flagLost | flagResting, log: name(6), number: 4, id: 8, a: 300, b: 302},
		{kind: rowDrop, log: name(6), number: store.ForgetLog},
		{kind: rowFile, number: 2, a: 4, b: 123456},
	} {
		table = appendRow(table, &r)
		require.Equal(t, r, decodeRow(table[len(table)-rowSize:]))
	}
	x = frame{kind: kindRows, table: len(table), number: 1, changes: 1}
	rows := make([]byte, frameHead)
	x.seal(rows, f.seed, table)
	golden(t, "journal-rows-v1.hex", append(rows, table...))
}

func TestUnknownFormatsAreNamed(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	_, err := h.Fence(bg, name(1), 1)
	require.NoError(t, err)
	newer := h.tail.file.header(d.Identity().UUID)
	newer[8] = headerFormat + 1
	putSum(newer)
	require.NoError(t, h.tail.file.WriteVec([][]byte{newer}, 0))
	require.NoError(t, h.Close())
	_, err = Open(d, Options{FileBytes: testFile})
	require.Equal(t, store.KindUnknownFormat, store.KindOf(err))

	require.Equal(t, store.KindUnknownFormat, store.KindOf(h.applyLocked(&row{kind: 99})))
	require.Equal(t, store.KindUnknownFormat, store.KindOf(h.replay(nil, nil, &located{frame: frame{kind: 99}})))
}

// FuzzBatch feeds what a peer may send: it is refused, or can be cut anywhere and
// read.
func FuzzBatch(f *testing.F) {
	b := Encode(records(1, 5, 9))
	f.Add(b.Table, b.Body[0], b.Count, 2)
	f.Fuzz(func(t *testing.T, table, body []byte, count, at int) {
		b := Batch{LSN: 1, Count: max(count, 0), Table: table, Body: [][]byte{body[:len(body)/2], nil, body[len(body)/2:]}}
		if b.Check() != nil {
			return
		}
		first, rest := b.cut(min(max(at, 0), b.Count))
		require.NoError(t, first.Check())
		require.NoError(t, rest.Check())
		require.Equal(t, b.Count, first.Count+rest.Count)
		require.Len(t, b.Records(body), b.Count)
	})
}

// FuzzOpen opens files with any rows and frames whose sums are right.
func FuzzOpen(f *testing.F) {
	r := row{kind: rowSegment, log: name(1), number: 1, id: 3, a: 1, b: 4}
	f.Add(appendRow(nil, &r), uint64(3), uint64(2), uint16(2), appendRow(nil, &row{kind: rowFile, number: 1, a: 5, b: 1 << 40}))
	f.Fuzz(func(t *testing.T, first []byte, id, lsn uint64, count uint16, second []byte) {
		d := &testDisk{fs: memfs.New()}
		raw, err := d.fs.Create(fileName(1))
		require.NoError(t, err)
		x := &file{File: raw, num: 1}
		x.begin(testLife)
		header := x.header(d.Identity().UUID)
		require.NoError(t, raw.WriteVec([][]byte{header, header}, 0))
		off := int64(firstFrame)
		for i, y := range []frame{
			{kind: kindRows, table: len(first)}, {kind: kindRecords, count: int(count), id: id, lsn: lsn}, {kind: kindRows, table: len(second)},
		} {
			table := [][]byte{first, nil, second}[i]
			y.number, y.synced = uint32(i+1), uint32(i+1)
			head := make([]byte, frameHead)
			y.seal(head, x.seed, table)
			require.NoError(t, raw.WriteVec([][]byte{head, table}, off))
			off = alignUp(y.end(off), frameStep)
		}
		h, err := Open(d, Options{FileBytes: testFile})
		if err != nil {
			return
		}
		for _, l := range h.Logs(store.Log{}, 100) {
			for _, s := range h.logs[l].segments {
				if _, free, err := h.Read(bg, l, s.number, s.start, 1); err == nil {
					free()
				}
			}
		}
		require.NoError(t, h.Close())
	})
}
