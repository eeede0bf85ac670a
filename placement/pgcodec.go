package placement

import (
	"encoding/binary"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// The first byte of a placement group's row.
const (
	pgFormat          = 1
	pgFormatReencoded = 2
	pgFormatNarrowed  = 3
	pgFormatInterim   = 4
)

// pgFixed is the length of a row without holders and prev.
const pgFixed = 10

// AppendPG appends the row's value to dst; the id is in the key.
//
// Format 1: u8 format | u16 policy | u8 state | u8 class | u32 gen | u8 n |
// n × u32 holders | n × u32 prev (0: none).
//
// Format 2, only of groups that are or were re-encoded, goes on: u8 encoding, and with
// a target u16 policy | u8 encoding | u8 n | n × u32 holders.
//
// Format 3, only of groups whose encoding falls or has fallen, is format 2 with u8 highest
// encoding before the encoding.
//
// Format 4, only of groups with interim disks: u8 format | u8 count | count × (u8 slot | u32 disk) |
// the row in one of the other formats.
func AppendPG(dst []byte, p *PG) []byte {
	if len(p.Interim) > 0 {
		dst = append(dst, pgFormatInterim, byte(len(p.Interim)))
		for _, in := range p.Interim {
			dst = binary.BigEndian.AppendUint32(append(dst, byte(in.Slot)), uint32(in.Disk))
		}
	}
	start := len(dst)
	dst = append(dst, pgFormat)
	dst = binary.BigEndian.AppendUint16(dst, uint16(p.Policy))
	dst = append(dst, byte(p.State), byte(p.Class))
	dst = binary.BigEndian.AppendUint32(dst, p.Gen)
	dst = append(dst, byte(len(p.Holders)))
	for _, d := range p.Holders {
		dst = binary.BigEndian.AppendUint32(dst, uint32(d))
	}
	for i := range p.Holders {
		dst = binary.BigEndian.AppendUint32(dst, uint32(p.PrevOf(i)))
	}
	if p.Encoding == 0 && p.Target == nil {
		return dst
	}
	dst[start] = pgFormatReencoded
	if p.narrowed() {
		dst[start] = pgFormatNarrowed
		dst = append(dst, byte(p.Highest))
	}
	dst = append(dst, byte(p.Encoding))
	if t := p.Target; t != nil {
		dst = append(binary.BigEndian.AppendUint16(dst, uint16(t.Policy)), byte(t.Encoding), byte(len(t.Holders)))
		for _, d := range t.Holders {
			dst = binary.BigEndian.AppendUint32(dst, uint32(d))
		}
	}
	return dst
}

// DecodePG reads what [AppendPG] wrote. Damaged input gives an error of
// [store.KindCorrupt], a newer format one of [store.KindUnknownFormat].
func DecodePG(id PGID, b []byte) (PG, error) {
	// The length follows from n, and everything is checked before anything is made
	// of it: rows come from other nodes.
	const op = "decode placement group"
	if len(b) > 0 && b[0] == pgFormatInterim {
		return decodeInterim(id, b)
	}
	if len(b) > 0 && (b[0] < pgFormat || b[0] > pgFormatNarrowed) {
		return PG{}, store.Errorf(store.KindUnknownFormat, op, "group %d has format %d", id, b[0])
	}
	if len(b) < pgFixed || b[9] == 0 || b[9] > MaxShards || len(b) < pgFixed+8*int(b[9]) {
		return PG{}, store.Errorf(store.KindCorrupt, op, "group %d has %d bytes", id, len(b))
	}
	p := PG{
		ID: id, Policy: PolicyID(binary.BigEndian.Uint16(b[1:])), State: State(b[3]), Class: PGClass(b[4]),
		Gen: binary.BigEndian.Uint32(b[5:]),
	}
	if p.State > StateRetired || p.Class > PGFallback {
		return PG{}, store.Errorf(store.KindCorrupt, op, "group %d has state %d, class %d", id, p.State, p.Class)
	}
	// Prev without any disk is nil, so that rows are equal when their bytes are.
	n := int(b[9])
	p.Holders = decodeDisks(b[pgFixed:], n)
	if prev := decodeDisks(b[pgFixed+4*n:], n); anyDisk(prev) {
		p.Prev = prev
	}
	if rest := b[pgFixed+8*n:]; b[0] == pgFormat && len(rest) > 0 || b[0] != pgFormat && !p.decodeReencoded(b[0], rest) {
		return PG{}, store.Errorf(store.KindCorrupt, op, "group %d ends in %d bytes that make no sense", id, len(rest))
	}
	return p, nil
}

// decodeInterim reads a row of format 4.
func decodeInterim(id PGID, b []byte) (PG, error) {
	const entry = 5 // bytes
	corrupt := store.Errorf(store.KindCorrupt, "decode placement group", "group %d has interim disks that make no sense", id)
	if len(b) < 2 || b[1] == 0 || b[1] > MaxInterim {
		return PG{}, corrupt
	}
	end := 2 + entry*int(b[1])
	if len(b) <= end || b[end] == pgFormatInterim {
		return PG{}, corrupt
	}
	p, err := DecodePG(id, b[end:])
	if err != nil {
		return PG{}, err
	}
	for e := range slices.Chunk(b[2:end], entry) {
		in := Interim{Slot: int(e[0]), Disk: DiskID(binary.BigEndian.Uint32(e[1:]))}
		if in.Slot >= len(p.Holders) || p.PrevOf(in.Slot) == 0 || in.Disk == 0 {
			return PG{}, corrupt
		}
		p.Interim = append(p.Interim, in)
	}
	return p, nil
}

// narrowed reports whether the row needs format 3.
func (p *PG) narrowed() bool {
	return p.Highest != 0 || p.Target != nil && p.Target.Encoding < p.Encoding
}

// decodeReencoded reads what formats 2 and 3 add, and reports whether it is valid.
func (p *PG) decodeReencoded(format byte, b []byte) bool {
	if format == pgFormatNarrowed && len(b) > 0 {
		p.Highest, b = Encoding(b[0]), b[1:]
	}
	return p.decodeEncodings(b) && p.narrowed() == (format == pgFormatNarrowed) &&
		p.Highest < MaxShards && (p.Highest == 0 || p.Highest > p.Encoding)
}

// decodeEncodings reads what format 2 adds, and reports whether it is valid.
func (p *PG) decodeEncodings(b []byte) bool {
	if len(b) == 1 {
		p.Encoding = Encoding(b[0])
		return b[0] > 0 && b[0] < MaxShards
	}
	if len(b) < 5 || b[0] >= MaxShards || b[3] == 0 || b[3] >= MaxShards || b[4] < b[3] || b[4] > MaxShards || len(b) != 5+4*int(b[4]) {
		return false
	}
	p.Encoding = Encoding(b[0])
	p.Target = &Target{Policy: PolicyID(binary.BigEndian.Uint16(b[1:])), Encoding: Encoding(b[3]), Holders: decodeDisks(b[5:], int(b[4]))}
	return true
}

func decodeDisks(b []byte, n int) []DiskID {
	out := make([]DiskID, n)
	for i := range out {
		out[i] = DiskID(binary.BigEndian.Uint32(b[4*i:]))
	}
	return out
}
