package wal

import (
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// headSize is the length of a record's head.
//
// Format 1: u8 format | u8 kind (0: bytes, 1: zeroes, 2: placed, 3: shared) | u64 offset | u64 length.
// Format 2 is that of encrypted logs, see [sealer]. The body of a placed record is the
// receipt of the blob that has its bytes, from the blob's first page on:
//
// 16 B blob | u32 length | u32 crc | u32 generation | u16 missing shards.
//
// A shared record is a placed one whose bytes begin at a later page of the blob. That page follows
// the receipt, as a u16.
const (
	headSize   = 18
	headFormat = 1
	placedSize = 30
	sharedSize = placedSize + 2

	kindBytes  = 0
	kindZeroes = 1
	kindPlaced = 2
	kindShared = 3
)

// overhead is what a record costs in memory beside its bytes, about.
const overhead = 512

// Record is one change of a volume: bytes at an offset, or zeroes. It does not
// change once it is in a log. Its memory is counted: who keeps a record retains
// it, and the last release frees it.
type Record struct {
	LSN  machine.LSN
	Off  int64
	Len  int64
	Data []byte  // nil: zeroes
	Next *Record // the rest of the same write, with the next LSN

	// Placed is the receipt of the blob that has the bytes, if they are in one already. The
	// journal names it then. Of a record that was replayed, Data comes with [Record.Load].
	Placed store.Placed
	Page   int // of that blob, at which the bytes begin

	end     int64 // bytes of the log with this record
	crc     uint32
	head    [headSize]byte
	receipt [sharedSize]byte
	body    []byte // what the journal has of it
	seal    *seal  // of one that stands for another in an encrypted log

	refs  atomic.Int32
	buf   []byte  // what Data lies in, if no other record owns it
	owner *Record // the record that owns it
	cost  int64
	freed func(cost int64)
}

var records = sync.Pool{New: func() any { return new(Record) }}

// Part is a piece of a write that gets a record of its own.
type Part struct {
	Len    int
	Placed store.Placed // of a blob that has its bytes; empty: there is none
	Page   int          // of that blob, at which they begin
}

// Bytes returns the records of a write: those of its parts, and of the rest one, or as many
// as journals need for a long one. They own p, which goes back to the arena with the last
// of them; freed is told then how much memory that was. The caller holds one reference to
// each.
func Bytes(off int64, p []byte, parts []Part, freed func(cost int64)) *Record {
	var first, last *Record
	for at := 0; first == nil || at < len(p); {
		x := Part{Len: min(len(p)-at, store.MaxRecordBody)}
		if len(parts) > 0 {
			x, parts = parts[0], parts[1:]
		}
		r := newRecord(off+int64(at), int64(x.Len))
		r.Data = p[at : at+x.Len]
		if x.Placed.Len > 0 {
			r.place(x.Placed, x.Page)
		} else {
			r.carry(kindBytes, r.Data)
		}
		if first == nil {
			r.buf, r.cost, r.freed = p, CostOf(p), freed
			first = r
		} else {
			r.owner, last.Next = first, r
			first.Retain()
		}
		last, at = r, at+x.Len
	}
	return first
}

// Zeroes returns the record that makes n bytes zeroes; n may be 0. The caller
// holds a reference to it.
func Zeroes(off, n int64, freed func(cost int64)) *Record {
	r := newRecord(off, n)
	r.carry(kindZeroes, nil)
	r.cost, r.freed = overhead, freed
	return r
}

func newRecord(off, n int64) *Record {
	r := records.Get().(*Record)
	r.Off, r.Len = off, n
	r.refs.Store(1)
	r.head[0] = headFormat
	binary.BigEndian.PutUint64(r.head[2:], uint64(off))
	binary.BigEndian.PutUint64(r.head[10:], uint64(n))
	return r
}

// carry says what the journal gets.
func (r *Record) carry(kind byte, body []byte) {
	r.head[1], r.body = kind, body
	r.crc = store.RecordSum(r.head[:], body)
}

// place has the journal name a blob.
func (r *Record) place(p store.Placed, page int) {
	r.Placed = p
	r.Page = page
	b := r.receipt[:]
	copy(b, p.Blob[:])
	binary.BigEndian.PutUint32(b[16:], p.Len)
	binary.BigEndian.PutUint32(b[20:], p.CRC)
	binary.BigEndian.PutUint32(b[24:], p.Gen)
	binary.BigEndian.PutUint16(b[28:], p.Missing)
	if page == 0 {
		r.carry(kindPlaced, b[:placedSize])
		return
	}
	binary.BigEndian.PutUint16(b[placedSize:], uint16(page))
	r.carry(kindShared, b)
}

// Unplace has the journal get the bytes of a write that is not in a log yet, whatever blobs
// have them.
func (r *Record) Unplace() {
	for ; r != nil; r = r.Next {
		if r.Placed.Len > 0 {
			r.Placed = store.Placed{}
			r.carry(kindBytes, r.Data)
		}
	}
}

// Load gives a placed record that was replayed its bytes, which it owns from now on. Nobody
// else may use the record yet.
func (r *Record) Load(p []byte) { r.buf, r.Data = p, p }

// Cost is how much memory the write takes until all its records are released.
func (r *Record) Cost() int64 { return r.cost }

// CostOf returns the [Record.Cost] that a write of p will have.
func CostOf(p []byte) int64 { return int64(cap(p)) + overhead }

// ReleaseAll drops a reference to each record of a write.
func (r *Record) ReleaseAll() {
	for r != nil {
		next := r.Next
		r.Release()
		r = next
	}
}

// Retain adds a reference.
func (r *Record) Retain() { r.refs.Add(1) }

// Release drops a reference. With the last one, the record must not be used any
// more.
func (r *Record) Release() {
	if r.refs.Add(-1) != 0 {
		return
	}
	if r.owner != nil {
		r.owner.Release()
	}
	arena.Put(r.buf)
	if r.freed != nil {
		r.freed(r.cost)
	}
	r.LSN, r.Data, r.Next, r.seal, r.buf, r.owner, r.cost, r.freed = 0, nil, nil, nil, nil, nil, 0, nil
	r.body, r.Placed = nil, store.Placed{}
	records.Put(r)
}

// Size is how many bytes the record has in a journal, about.
func (r *Record) Size() int64 { return int64(len(r.body)) + 64 }

// Replay is how many bytes the next owner reads for the record, about.
func (r *Record) Replay() int64 { return r.Size() + min(int64(r.Placed.Len), r.Len) }

func (r *Record) stored() store.Record {
	if r.seal != nil {
		return r.seal.stored(r)
	}
	return store.Record{LSN: uint64(r.LSN), CRC: r.crc, Head: r.head[:], Body: r.body}
}

// decodeRecord makes a record of what the journal of a log has. Its bytes are copied.
func (c *Config) decodeRecord(s *store.Record, freed func(cost int64)) (*Record, error) {
	if len(s.Head) < 1 || s.Head[0] != headFormat && s.Head[0] != sealedFormat {
		return nil, &store.Error{
			Op: "replay journal", Kind: store.KindUnknownFormat, Resource: fmt.Sprintf("LSN %d", s.LSN),
			Hint: "it was written by a newer version; upgrade this node",
		}
	}
	p, ok := c.body(s)
	var r *Record
	if ok {
		r = decodeBody(s.Head, p, freed)
	}
	if r == nil || r.Data == nil {
		arena.Put(p)
	}
	if r == nil {
		return nil, &store.Error{Op: "replay journal", Kind: store.KindCorrupt, Resource: fmt.Sprintf("%v LSN %d", c.Branch, s.LSN)}
	}
	r.LSN = machine.LSN(s.LSN)
	return r, nil
}

// decodeBody makes a record of a head and a body, which a record of bytes takes over. It
// returns nil if they are not what they must be.
func decodeBody(head, p []byte, freed func(int64)) *Record {
	off, n := binary.BigEndian.Uint64(head[2:]), binary.BigEndian.Uint64(head[10:])
	if off > maxOffset || n > maxOffset {
		return nil
	}
	switch kind := head[1]; {
	case kind == kindZeroes && len(p) == 0:
		return Zeroes(int64(off), int64(n), freed)
	case kind == kindBytes && n > 0 && n == uint64(len(p)):
		return Bytes(int64(off), p, nil, freed)
	case n == 0 || n > store.MaxRecordBody || (off|n)%machine.PageSize != 0:
	case kind == kindPlaced && len(p) == placedSize, kind == kindShared && len(p) == sharedSize:
		page := 0
		if kind == kindShared {
			page = int(binary.BigEndian.Uint16(p[placedSize:]))
		}
		r := newRecord(int64(off), int64(n))
		r.place(decodePlaced(p), page)
		r.cost, r.freed = int64(n)+overhead, freed
		if r.Placed.Len >= uint32(page*machine.PageSize)+uint32(n) {
			return r
		}
	}
	return nil
}

func decodePlaced(b []byte) (p store.Placed) {
	copy(p.Blob[:], b)
	p.Len, p.CRC = binary.BigEndian.Uint32(b[16:]), binary.BigEndian.Uint32(b[20:])
	p.Gen, p.Missing = binary.BigEndian.Uint32(b[24:]), binary.BigEndian.Uint16(b[28:])
	return p
}

// body returns a copy of the plain body of a record, from the arena, if its head is as long
// as it must be and, in an encrypted log, nothing was changed.
func (c *Config) body(s *store.Record) (p []byte, ok bool) {
	if c.Key != nil {
		return c.unseal(s)
	}
	if len(s.Body) > 0 {
		p = arena.Get(len(s.Body))
		copy(p, s.Body)
	}
	return p, len(s.Head) == headSize && s.Head[0] == headFormat
}

// maxOffset is more than any volume has.
const maxOffset = 1 << 50
