package holder

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/cairn-storage/cairn/store"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Batch is records one behind the other, as they go over the wire and to the
// disk.
type Batch struct {
	LSN   uint64 // of the first
	Count int
	// Table has an entry for each: u32 crc | u24 length of the body | u8 length of
	// the head | head. The crc is [store.Record]'s.
	Table []byte
	// Body is the bodies one behind the other, cut anywhere.
	Body [][]byte
}

const entryHead = 8

// Encode returns the records as a batch. Their bodies are not copied.
func Encode(records []store.Record) Batch {
	if len(records) == 0 {
		return Batch{}
	}
	b := Batch{
		LSN: records[0].LSN, Count: len(records),
		Table: make([]byte, 0, len(records)*(entryHead+len(records[0].Head))), Body: make([][]byte, 0, len(records)),
	}
	for i := range records {
		r := &records[i]
		b.Table = binary.BigEndian.AppendUint32(b.Table, r.CRC)
		b.Table = binary.BigEndian.AppendUint32(b.Table, uint32(len(r.Body))<<8|uint32(len(r.Head)))
		b.Table = append(b.Table, r.Head...)
		if len(r.Body) > 0 {
			b.Body = append(b.Body, r.Body)
		}
	}
	return b
}

// entry is what the table says of a record.
type entry struct {
	crc  uint32
	body int
	head []byte
	size int // of the entry
}

// entryOf reads the entry that table begins with; ok is false if there is none.
func entryOf(table []byte) (e entry, ok bool) {
	if len(table) < entryHead {
		return e, false
	}
	n := binary.BigEndian.Uint32(table[4:])
	e = entry{crc: binary.BigEndian.Uint32(table), body: int(n >> 8), size: entryHead + int(n&0xff)}
	if e.size > len(table) || e.size > entryHead+store.MaxRecordHead || e.body > store.MaxRecordBody {
		return e, false
	}
	e.head = table[entryHead:e.size]
	return e, true
}

// Check makes sure that the batch is what it says, and that no record was
// damaged: [store.KindInvalid], [store.KindCorrupt].
func (b *Batch) Check() error {
	const op = "check journal records"
	table, parts, off, left := b.Table, b.Body, 0, b.size()
	for i := range b.Count {
		e, ok := entryOf(table)
		if !ok {
			return store.Errorf(store.KindInvalid, op, "the table ends with record %d of %d", i, b.Count)
		}
		table = table[e.size:]
		if left -= e.body; left < 0 {
			return store.Errorf(store.KindInvalid, op, "the bodies end with record %d of %d", i, b.Count)
		}
		sum := crc32.Checksum(e.head, castagnoli)
		for n := e.body; n > 0; {
			k := min(n, len(parts[0])-off)
			sum = crc32.Update(sum, castagnoli, parts[0][off:off+k])
			n, off = n-k, off+k
			if off == len(parts[0]) {
				parts, off = parts[1:], 0
			}
		}
		if sum != e.crc {
			return store.Errorf(store.KindCorrupt, op, "LSN %d is damaged", b.LSN+uint64(i))
		}
	}
	if len(table) > 0 || left > 0 {
		return store.Errorf(store.KindInvalid, op, "more than %d records", b.Count)
	}
	return nil
}

// cut splits a checked batch behind n records.
func (b *Batch) cut(n int) (first, rest Batch) {
	if n == 0 {
		return Batch{}, *b
	}
	if n == b.Count {
		return *b, Batch{}
	}
	table, body := 0, 0
	for range n {
		e, _ := entryOf(b.Table[table:])
		table, body = table+e.size, body+e.body
	}
	first = Batch{LSN: b.LSN, Count: n, Table: b.Table[:table:table]}
	rest = Batch{LSN: b.LSN + uint64(n), Count: b.Count - n, Table: b.Table[table:]}
	first.Body, rest.Body = Cut(b.Body, body)
	return first, rest
}

// Cut splits parts behind n bytes, or where they end.
func Cut(parts [][]byte, n int) (first, rest [][]byte) {
	for i, p := range parts {
		if n < len(p) {
			if n > 0 {
				first = append(parts[:i:i], p[:n])
			} else {
				first = parts[:i:i]
			}
			return first, append([][]byte{p[n:]}, parts[i+1:]...)
		}
		n -= len(p)
	}
	return parts, nil
}

// Split cuts off the first records, n bytes of them at most but one at least.
func (b *Batch) Split(n int) (first, rest Batch) { return b.cut(min(b.within(n), maxCount)) }

// within returns how many records fit into n bytes, at least one.
func (b *Batch) within(n int) int {
	table := b.Table
	for i := range b.Count {
		e, _ := entryOf(table)
		if n -= e.size + e.body; n < 0 {
			return max(i, 1)
		}
		table = table[e.size:]
	}
	return b.Count
}

// size returns the bytes of the bodies.
func (b *Batch) size() (n int) {
	for _, p := range b.Body {
		n += len(p)
	}
	return n
}

// Records returns the records of a checked batch, whose bodies lie in body
// one behind the other.
func (b *Batch) Records(body []byte) []store.Record {
	out, table := make([]store.Record, b.Count), b.Table
	for i := range out {
		e, _ := entryOf(table)
		out[i] = store.Record{LSN: b.LSN + uint64(i), CRC: e.crc, Head: e.head, Body: body[:e.body:e.body]}
		table, body = table[e.size:], body[e.body:]
	}
	return out
}
