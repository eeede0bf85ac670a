package holder

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/cairn-storage/cairn/store"
)

// A frame is what one write adds to the log: a header, a table and, if it has
// records, their bodies. Header, with integers big-endian and sums crc32c:
//
//	sum u32 | sum of the table u32 | kind u8 | zero u8 | records u16 |
//	length of the table u32 | length of the bodies u32 | number u32 |
//	synced u32 | changes u32 | segment u64 | lsn u64
//
// The first sum covers the salt of the file's life and the rest of the header.
// Frames are numbered from 1 in each life of a file. Synced is the last frame
// that was on stable storage when this one was written: what it names cannot be
// missing. Changes counts the tables of rows in the file so far, each of which stands
// there twice: so it is known whether one was in a frame that is damaged. Zero is of a
// file that was written before they were counted. A record's crc covers its body; see
// [Batch].
type frame struct {
	kind    byte
	count   int // records
	table   int // bytes
	body    int // bytes
	number  uint32
	synced  uint32
	changes uint32
	id      uint64 // of the segment
	lsn     uint64 // of the first record
}

const (
	frameHead = 48
	frameStep = 16   // frames begin at multiples of it
	pageSize  = 4096 // what a device writes whole, and the page cache reads to write a part of

	kindRecords byte = 1
	kindRows    byte = 2 // the table is rows

	// frameCap bounds a frame of many records, in bytes.
	frameCap = 4 << 20
	// maxCount bounds the records of a frame.
	maxCount = 1 << 15
)

// end returns where the frame ends that begins at off.
func (f *frame) end(off int64) int64 { return off + frameHead + int64(f.table) + int64(f.body) }

func alignUp(off, to int64) int64 { return (off + to - 1) &^ (to - 1) }

// seal writes the header into b.
func (f *frame) seal(b []byte, seed uint32, table []byte) {
	clear(b[:frameHead])
	binary.BigEndian.PutUint32(b[4:], crc32.Checksum(table, castagnoli))
	b[8] = f.kind
	binary.BigEndian.PutUint16(b[10:], uint16(f.count))
	binary.BigEndian.PutUint32(b[12:], uint32(f.table))
	binary.BigEndian.PutUint32(b[16:], uint32(f.body))
	binary.BigEndian.PutUint32(b[20:], f.number)
	binary.BigEndian.PutUint32(b[24:], f.synced)
	binary.BigEndian.PutUint32(b[28:], f.changes)
	binary.BigEndian.PutUint64(b[32:], f.id)
	binary.BigEndian.PutUint64(b[40:], f.lsn)
	binary.BigEndian.PutUint32(b, crc32.Update(seed, castagnoli, b[4:frameHead]))
}

// frameOf reads a header; ok is false if b does not begin with one of this life.
func frameOf(b []byte, seed uint32) (f frame, ok bool) {
	if len(b) < frameHead || binary.BigEndian.Uint32(b) != crc32.Update(seed, castagnoli, b[4:frameHead]) {
		return f, false
	}
	return frame{
		kind: b[8], count: int(binary.BigEndian.Uint16(b[10:])),
		table: int(binary.BigEndian.Uint32(b[12:])), body: int(binary.BigEndian.Uint32(b[16:])),
		number: binary.BigEndian.Uint32(b[20:]), synced: binary.BigEndian.Uint32(b[24:]),
		changes: binary.BigEndian.Uint32(b[28:]), id: binary.BigEndian.Uint64(b[32:]), lsn: binary.BigEndian.Uint64(b[40:]),
	}, true
}

// checkTable makes sure that b, which begins with the frame's header, has its
// table undamaged, and returns it.
func (f *frame) checkTable(b []byte) ([]byte, error) {
	if len(b) >= frameHead+f.table {
		if t := b[frameHead : frameHead+f.table]; crc32.Checksum(t, castagnoli) == binary.BigEndian.Uint32(b[4:]) {
			return t, nil
		}
	}
	return nil, store.Errorf(store.KindCorrupt, "read journal", "the table of a frame is damaged")
}

// row is a change of what the holder knows beside the records. All have one
// layout: kind u8 | flags u8 | log's num u32 | number u32 | ns u64 | id u64 |
// a u64 | b u64.
type row struct {
	kind   byte
	flags  byte
	log    store.Log
	number uint32
	id     uint64
	a, b   uint64
}

const rowSize = 42

// The kinds of rows.
const (
	rowFence   byte = 1 // a: the epoch
	rowSegment byte = 2 // number, id; a: its start, b: the LSN behind its last
	rowDrop    byte = 3 // number: the last segment that is forgotten
	rowFile    byte = 4 // number: names the file; a: its seq, b: where it ends
)

// The flags of a segment.
const (
	flagLost    byte = 1 << 0 // records that were not synced may have gone with the machine
	flagResting byte = 1 << 1 // nothing was appended since that is not synced
)

func appendRow(dst []byte, r *row) []byte {
	dst = append(dst, r.kind, r.flags)
	dst = binary.BigEndian.AppendUint32(dst, r.log.Num)
	dst = binary.BigEndian.AppendUint32(dst, r.number)
	for _, v := range [...]uint64{uint64(r.log.NS), r.id, r.a, r.b} {
		dst = binary.BigEndian.AppendUint64(dst, v)
	}
	return dst
}

// decodeRow reads the row that b begins with, which has rowSize bytes or more.
func decodeRow(b []byte) row {
	u64 := func(i int) uint64 { return binary.BigEndian.Uint64(b[10+8*i:]) }
	return row{
		kind: b[0], flags: b[1], log: store.Log{NS: store.NS(u64(0)), Num: binary.BigEndian.Uint32(b[2:])},
		number: binary.BigEndian.Uint32(b[6:]), id: u64(1), a: u64(2), b: u64(3),
	}
}
