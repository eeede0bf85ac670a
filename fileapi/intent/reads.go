package intent

import (
	"bytes"
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

const (
	// replyBytes is about the size at which a reply is cut.
	replyBytes = 1 << 20
	// aheadBytes bounds the rows that are read ahead of a span.
	aheadBytes = 64 << 10
)

// askRange asks for a range's bounds and epoch.
type askRange struct {
	open bool // also for the attempts that have locks or a decision there
}

func (x *askRange) wire(c *wire.Coder) { c.Bool(&x.open) }

type described struct {
	interval
	epoch uint64
	open  []locked
}

func (d *described) wire(c *wire.Coder) {
	d.interval.wire(c)
	wire.Uvarint(c, &d.epoch)
	wire.List(c, &d.open, maxList, func(l *locked) { l.wire(c) })
}

func (x *askRange) read(p *Protocol, rd store.Reader) ([]byte, error) {
	f, err := p.fence(rd, p.rangeKey(rd))
	out := &described{interval: rangeOf(rd), epoch: f.epoch}
	if err == nil && x.open {
		out.open, err = p.openAttempts(rd)
	}
	return encode(out), err
}

// openAttempts returns the attempts that have locks in a range, and the first of those with a decision or a part.
func (p *Protocol) openAttempts(rd store.Reader) (open []locked, err error) {
	const most = 1000
	l, err := p.intents(rd, p.rangeKey(rd))
	if err != nil {
		return nil, err
	}
	for _, i := range l {
		open = append(open, locked{holder: i.holder, address: i.locks[0].lo})
	}
	it, err := rd.Iter(p.Decisions, nil, nil)
	if err != nil {
		return nil, err
	}
	for len(open) < most && it.Next() {
		of := id{store.Time(binary.BigEndian.Uint64(it.Suffix())), binary.BigEndian.Uint64(it.Suffix()[8:])}
		open = append(open, locked{holder: holder{of, string(it.Key())}, address: string(it.Key())})
	}
	return open, it.Close()
}

// askRows asks for the rows of those spans that are in the range.
type askRows struct {
	spans []span
	// ahead is how many more rows are wanted behind each span that is more than a row's address.
	ahead uint32
	// instant asks for all rows at once, and waits for locks. Otherwise the reply ends after replyBytes.
	instant bool
}

func (x *askRows) wire(c *wire.Coder) {
	wireSpans(c, &x.spans)
	wire.Uvarint(c, &x.ahead)
	c.Bool(&x.instant)
}

func (x *askRows) read(p *Protocol, rd store.Reader) ([]byte, error) {
	var l intents
	if x.instant {
		var err error
		l, err = p.intents(rd, p.rangeKey(rd))
		if err != nil {
			return nil, err
		}
	}
	spans, _ := divide(x.spans, rangeOf(rd))
	out, room := pages{}, replyBytes
	for _, s := range spans {
		page, err := x.page(rd, s, &room)
		if err == nil {
			err = p.check(l, id{}, page.span)
		}
		if err != nil {
			return nil, err
		}
		if out.add(page); room < 0 && !x.instant {
			break
		}
	}
	return encode(&out), nil
}

// page reads a span, and takes its size off room. The page may end before the span, or behind it.
func (x *askRows) page(rd store.Reader, s span, room *int) (page, error) {
	p := page{span: span{col: s.col, interval: s.interval}}
	ahead := int(x.ahead)
	size := 0
	key, suffix := keyOf(s.lo), []byte(s.lo[KeySize:])
	*room -= s.size()
	if s.hi == after(s.lo) && (x.instant || ahead == 0) {
		b, ok, err := rd.Get(s.col, key, suffix)
		*room -= len(b)
		if ok {
			p.rows = []row{{s.lo, bytes.Clone(b)}}
		}
		return p, err
	}
	it, err := rd.Iter(s.col, nil, nil)
	if err != nil {
		return p, err
	}
	if ahead > 0 {
		p.hi = rangeOf(rd).hi
	}
	for ok := it.SeekGE(key, suffix); ok; ok = it.Next() {
		r := row{address(it.Key(), it.Suffix()), it.Value()}
		if r.address >= s.hi {
			ahead, size = ahead-1, size+len(r.value)
		}
		if ahead < 0 || size > aheadBytes || *room < 0 && !x.instant && len(p.rows) > 0 {
			p.hi = min(p.hi, r.address)
			break
		}
		p.rows = append(p.rows, row{r.address, bytes.Clone(r.value)})
		*room -= len(r.address) + len(r.value)
	}
	return p, it.Close()
}

// withRows is a query of the machine with the rows that it needs of other ranges.
type withRows struct {
	pages pages
	query []byte
}

func (x *withRows) wire(c *wire.Coder) {
	x.pages.wire(c)
	c.Bytes(&x.query, maxList)
}

func (x *withRows) read(p *Protocol, rd store.Reader) ([]byte, error) {
	t, err := p.newTxn(rd, nil, id{}, x.pages)
	if err != nil {
		return nil, err
	}
	reply, err := p.Answer(t, x.query)
	return t.result(0, reply, err)
}
