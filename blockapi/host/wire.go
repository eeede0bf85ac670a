package host

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// Formats of a request's head, its first byte. The second one also says which host the
// client is on, the third under which attachment it came.
const (
	wireV1 = 1
	wireV2 = 2
	wireV3 = 3
)

// Flags of a request on the wire.
const (
	wireFUA     = 1 << 0
	wireMayTrim = 1 << 1
	wireFast    = 1 << 2
)

// address says who a request is for: a volume as its owner of an epoch has it,
// and in which session of the caller it was sent.
type address struct {
	id      catalog.VolumeID
	epoch   uint64
	session uint64
	format  uint8 // the newest that the process reads; 0 if it has not said so
}

// callHead is the length of a request's head in format 1: u8 format | u8 op | u8 flags | u64
// family | u32 volume | u64 epoch | u64 session | u64 offset | u64 length | u32
// volume and u32 snapshot that extents are compared with. From format 2 on, u64 host
// follows, and in format 3 u64 attachment.
const callHead = 3 + 8 + 4 + 8 + 8 + 8 + 8 + 8

func (q *request) head(a *address) []byte {
	b := make([]byte, 0, callHead+16)
	flags := byte(0)
	for i, on := range []bool{q.fua || q.how.FUA, q.how.MayTrim, q.how.Fast} {
		if on {
			flags |= 1 << i
		}
	}
	format := min(max(a.format, wireV1), wireV3)
	b = append(b, format, byte(q.op), flags)
	b = binary.BigEndian.AppendUint64(b, uint64(a.id.Family))
	b = binary.BigEndian.AppendUint32(b, uint32(a.id.Branch))
	b = binary.BigEndian.AppendUint64(b, a.epoch)
	b = binary.BigEndian.AppendUint64(b, a.session)
	b = binary.BigEndian.AppendUint64(b, uint64(q.off))
	b = binary.BigEndian.AppendUint64(b, uint64(q.n))
	b = binary.BigEndian.AppendUint32(b, uint32(q.since.Branch))
	b = binary.BigEndian.AppendUint32(b, uint32(q.since.Snapshot))
	if format >= wireV2 {
		b = binary.BigEndian.AppendUint64(b, q.host)
	}
	if format >= wireV3 {
		b = binary.BigEndian.AppendUint64(b, q.attachment)
	}
	return b
}

func malformed(what string) error {
	return &store.Error{Op: "call owner of volume", Kind: store.KindInvalid, Resource: what, Hint: "the processes run different versions"}
}

// parseHead reads what head wrote. Its sizes are bounded, whoever sent it.
func parseHead(b []byte) (a address, q request, err error) {
	if len(b) < callHead || b[0] < wireV1 || b[0] > wireV3 || len(b) != callHead+8*int(b[0]-wireV1) {
		return a, q, malformed("request")
	}
	u32 := func(i int) uint32 { return binary.BigEndian.Uint32(b[i:]) }
	u64 := func(i int) uint64 { return binary.BigEndian.Uint64(b[i:]) }
	flags := b[2]
	a = address{id: catalog.VolumeID{Family: store.NS(u64(3)), Branch: machine.Branch(u32(11))}, epoch: u64(15), session: u64(23), format: b[0]}
	q = request{op: op(b[1]), off: int64(u64(31)), n: int64(u64(39)), fua: flags&wireFUA != 0}
	q.how = nbd.ZeroMode{MayTrim: flags&wireMayTrim != 0, Fast: flags&wireFast != 0, FUA: q.fua}
	q.since = machine.Target{Branch: machine.Branch(u32(47)), Snapshot: machine.SnapshotID(u32(51))}
	if b[0] >= wireV2 {
		q.host = u64(callHead)
	}
	if b[0] >= wireV3 {
		q.attachment = u64(callHead + 8)
	}
	if q.off < 0 || q.n < 0 || q.off+q.n < 0 || q.op == opRead && q.n > nbd.MaxPayload {
		return a, q, malformed("range")
	}
	return a, q, nil
}

// Outcomes of a request, the first byte of the reply's head.
const (
	outcomeDone  = 0 // what the request returns follows
	outcomeError = 1 // the volume's error follows
	outcomeSlow  = 2 // nbd.ErrSlowZero
)

// reply makes the answer to a request that the volume has dealt with.
func (q *request) reply(err error) *store.PeerMessage {
	m := &store.PeerMessage{}
	switch {
	case errors.Is(err, nbd.ErrSlowZero):
		m.Head = []byte{outcomeSlow}
	case err != nil:
		m.Head = store.AppendError([]byte{outcomeError}, err)
	case q.op == opRead:
		m.Head, m.Body = readReply(q.p, q.holes)
		return m
	case q.op == opExtents:
		m.Head = []byte{outcomeDone}
		for _, e := range q.extents {
			m.Head = binary.AppendUvarint(m.Head, uint64(e.Length))
			m.Head = binary.AppendUvarint(m.Head, uint64(e.Flags))
		}
	default:
		m.Head = append([]byte{outcomeDone}, q.result...)
	}
	arena.Put(q.p) // of a read that failed, or a write that was refused
	return m
}

// readReply sends a buffer without its holes, which stand in the head as pairs of
// uvarint: bytes since the last one's end, bytes of it.
func readReply(p []byte, holes *nbd.Holes) ([]byte, *store.Bytes) {
	head := []byte{outcomeDone}
	var parts [][]byte
	at := 0
	for from, n := range holes.All() {
		head = binary.AppendUvarint(head, uint64(from-at))
		head = binary.AppendUvarint(head, uint64(n))
		if from > at {
			parts = append(parts, p[at:from])
		}
		at = from + n
	}
	if at < len(p) {
		parts = append(parts, p[at:])
	}
	return head, store.NewBytes(parts, func() { arena.Put(p) })
}

// take reads the answer to a request.
func (q *request) take(m *store.PeerMessage) error {
	if len(m.Head) == 0 {
		return malformed("reply")
	}
	rest := m.Head[1:]
	switch m.Head[0] {
	case outcomeSlow:
		return nbd.ErrSlowZero
	case outcomeError:
		return store.DecodeError(rest)
	case outcomeDone:
	default:
		return malformed("reply")
	}
	switch q.op {
	case opRead:
		return q.takeRead(rest, m.Body)
	case opExtents:
		return q.takeExtents(rest)
	}
	q.result = slices.Clone(rest)
	return nil
}

// takeRead puts the bytes that came where they belong, between the holes.
func (q *request) takeRead(rest []byte, body *store.Bytes) error {
	in := partsReader{}
	if body != nil {
		in.parts = body.Parts()
	}
	at := 0
	for len(rest) > 0 {
		var gap, n uint64
		var ok bool
		gap, n, rest, ok = pair(rest)
		left := uint64(len(q.p) - at)
		if !ok || gap > left || n > left-gap || !in.fill(q.p[at:at+int(gap)]) {
			return malformed("holes")
		}
		at += int(gap)
		q.holes.Add(at, int(n))
		at += int(n)
	}
	if !in.fill(q.p[at:]) {
		return malformed("bytes")
	}
	return nil
}

// partsReader reads bytes that come in parts.
type partsReader struct {
	parts [][]byte
	off   int // in the first one
}

// fill reports whether there was enough to fill p.
func (r *partsReader) fill(p []byte) bool {
	for len(p) > 0 && len(r.parts) > 0 {
		n := copy(p, r.parts[0][r.off:])
		p = p[n:]
		if r.off += n; r.off == len(r.parts[0]) {
			r.parts, r.off = r.parts[1:], 0
		}
	}
	return len(p) == 0
}

func (q *request) takeExtents(rest []byte) error {
	q.extents = nil
	for len(rest) > 0 {
		var n, flags uint64
		var ok bool
		if n, flags, rest, ok = pair(rest); !ok || n == 0 || int64(n) < 0 {
			return malformed("extents")
		}
		q.extents = append(q.extents, nbd.Extent{Length: int64(n), Flags: uint32(flags)})
	}
	return nil
}

// pair reads two uvarints.
func pair(b []byte) (x, y uint64, rest []byte, ok bool) {
	x, n := binary.Uvarint(b)
	if n <= 0 {
		return 0, 0, nil, false
	}
	y, m := binary.Uvarint(b[n:])
	if m <= 0 {
		return 0, 0, nil, false
	}
	return x, y, b[n+m:], true
}
