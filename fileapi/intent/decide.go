package intent

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// fence is the row of [Protocol.Intents] that says which attempts a home rejects: those in the list, and those of
// earlier epochs. A full list is replaced by a new epoch, so the row is bounded and needs no clock.
//
// Format 1: u8 format | uvarint epoch | uvarint attempts, each uvarint began, u64 task.
type fence struct {
	epoch   uint64
	aborted []id
}

var fenceSuffix = []byte{1}

const maxAborted = 64

func (f *fence) wire(c *wire.Coder) {
	wire.Uvarint(c, &f.epoch)
	wire.List(c, &f.aborted, maxAborted, func(i *id) { i.wire(c) })
}

func (p *Protocol) fence(rd store.Reader, key []byte) (*fence, error) {
	f := &fence{}
	_, err := load(rd, p.Intents, key, fenceSuffix, f)
	return f, err
}

// ballot is an attempt with the epoch that its home had before the first lock was taken.
type ballot struct {
	holder
	epoch uint64
}

func (b *ballot) wire(c *wire.Coder) {
	b.holder.wire(c)
	wire.Uvarint(c, &b.epoch)
}

func (b *ballot) check(p *Protocol, rd store.Reader) error {
	f, err := p.fence(rd, p.rangeKey(rd))
	if err == nil && (f.epoch != b.epoch || slices.Contains(f.aborted, b.id)) {
		err = aborted()
	}
	return err
}

// change is a row that a command writes in another range.
type change struct {
	col store.Col
	row
}

func (c change) span() span { return span{c.col, point(c.col, c.address).interval, true} }

func (c change) size() int { return len(c.address) + len(c.value) + 6 }

func wireChanges(c *wire.Coder, changes *[]change) {
	wire.List(c, changes, maxList, func(x *change) {
		wire.U8(c, &x.col)
		x.row.wire(c)
	})
}

// decision is the row of [Protocol.Decisions] under an attempt's home, with its id as the suffix: the attempt
// has committed, and other ranges may not have its changes yet.
//
// Format 1: u8 format | uvarint locks | uvarint changes, each u8 column, address, value.
type decision struct {
	locks   []span
	changes []change
}

func (d *decision) wire(c *wire.Coder) {
	wireSpans(c, &d.locks)
	wireChanges(c, &d.changes)
}

// loan is what a coordinator has locked and read in other ranges.
type loan struct {
	locks []span
	pages pages
	first store.Time // see [Txn.FirstTime]
}

func (l *loan) wire(c *wire.Coder) {
	wireSpans(c, &l.locks)
	l.pages.wire(c)
	wire.Uvarint(c, &l.first)
}

// stage stores a part of a loan that is too large for one command. Its row has the suffix of the decision
// and the part's number, u32. The value is a format byte and the part.
type stage struct {
	ballot
	number uint32
	part   []byte
}

func (x *stage) wire(c *wire.Coder) {
	x.ballot.wire(c)
	wire.Uvarint(c, &x.number)
	c.Bytes(&x.part, messageBytes)
}

func (h holder) stageSuffix(number uint32) []byte {
	return binary.BigEndian.AppendUint32(h.id.suffix(), number)
}

func (x *stage) apply(p *Protocol, tx store.Txn, _ store.Time) ([]byte, error) {
	tx.Put(p.Decisions, []byte(x.home), x.stageSuffix(x.number), append(encode(nil), x.part...))
	return nil, x.check(p, tx)
}

// unstage removes an attempt's parts, and returns those from one on.
func (h holder) unstage(p *Protocol, tx store.Txn, first, end uint32) (parts []byte, err error) {
	for number := uint32(0); ; number++ {
		b, ok, err := tx.Get(p.Decisions, []byte(h.home), h.stageSuffix(number))
		if err != nil || !ok {
			return parts, err
		}
		if first <= number && number < end {
			parts = append(parts, b[1:]...)
		}
		tx.Delete(p.Decisions, []byte(h.home), h.stageSuffix(number))
	}
}

// commit runs a command of the machine at its home, and has its reply.
type commit struct {
	ballot
	// The loan is the staged parts with the numbers in [first, end), followed by rest.
	first, end uint32
	rest       []byte
	cmd        []byte
}

func (x *commit) wire(c *wire.Coder) {
	x.ballot.wire(c)
	wire.Uvarint(c, &x.first)
	wire.Uvarint(c, &x.end)
	c.Bytes(&x.rest, messageBytes)
	c.Bytes(&x.cmd, maxList)
}

func (x *commit) apply(p *Protocol, tx store.Txn, at store.Time) ([]byte, error) {
	if err := x.check(p, tx); err != nil {
		return nil, err
	}
	parts, err := x.unstage(p, tx, x.first, x.end)
	if err != nil {
		return nil, err
	}
	var l loan
	if err := decode(append(parts, x.rest...), &l, store.KindInvalid, "rows of other ranges"); err != nil {
		return nil, err
	}
	t, err := p.newTxn(tx, tx, x.id, l.pages)
	if err != nil {
		return nil, err
	}
	t.locks, t.firstTime = l.locks, l.first
	reply, err := t.run(at, x.cmd)
	if err == nil && len(t.changes.list) > 0 {
		tx.Put(p.Decisions, []byte(x.home), x.id.suffix(), encode(&decision{l.locks, t.changes.list}))
	}
	return reply, err
}

// abort makes sure that an attempt never commits, unless it has.
type abort struct{ holder }

func (x *abort) apply(p *Protocol, tx store.Txn, _ store.Time) ([]byte, error) {
	f, err := p.fence(tx, p.rangeKey(tx))
	if err != nil || slices.Contains(f.aborted, x.id) {
		return nil, err
	}
	f.aborted = append(f.aborted, x.id)
	if len(f.aborted) > maxAborted {
		f = &fence{epoch: f.epoch + 1}
	}
	tx.Put(p.Intents, p.rangeKey(tx), fenceSuffix, encode(f))
	_, err = x.unstage(p, tx, 0, 0)
	return nil, err
}

// forget removes a decision whose changes all ranges have.
type forget struct{ holder }

func (x *forget) apply(p *Protocol, tx store.Txn, _ store.Time) ([]byte, error) {
	tx.Delete(p.Decisions, []byte(x.home), x.id.suffix())
	return nil, nil
}

// askDecision asks for up to replyBytes of a decision's row. The reply is empty if there is none.
type askDecision struct {
	holder
	offset uint64
}

func (x *askDecision) wire(c *wire.Coder) {
	x.holder.wire(c)
	wire.Uvarint(c, &x.offset)
}

// excerpt is a part of a row.
type excerpt struct {
	bytes []byte
	more  bool
}

func (e *excerpt) wire(c *wire.Coder) {
	c.Bytes(&e.bytes, replyBytes)
	c.Bool(&e.more)
}

func (x *askDecision) read(p *Protocol, rd store.Reader) ([]byte, error) {
	b, _, err := rd.Get(p.Decisions, []byte(x.home), x.id.suffix())
	b = b[min(x.offset, uint64(len(b))):]
	return encode(&excerpt{bytes.Clone(b[:min(len(b), replyBytes)]), len(b) > replyBytes}), err
}
