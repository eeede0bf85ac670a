package machine

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

const (
	readingBacklog = "read replication backlog"
	// MaxShipments is how many shipments an answer names at most.
	MaxShipments = 256
	// backlogRows is how many rows a query of the backlog looks at.
	backlogRows = 10_000
)

// Shipments returns the first of those that a key has for a destination, older versions first.
//
// Format 1: header | key | u64 destination. Reply: u8 format | shipments.
func (c *Client) Shipments(ctx context.Context, ns store.NS, key string, to Destination) ([]Shipment, error) {
	e := newCommand(askShipments, []byte(key))
	e.u64(uint64(to))
	d := newReplyDecoder(c.rows.Ask(ctx, ns, []byte(key), e.b))
	var all []Shipment
	for len(d.b) > 0 && !d.bad {
		all = append(all, d.shipment(key))
	}
	return all, d.finish(store.KindInternal, "reply")
}

func readShipments(rd store.Reader, d *decoder) (_ []byte, err error) {
	key, to := d.bytes(), d.take(8)
	if err := d.finish(store.KindInvalid, readingBacklog); err != nil {
		return nil, err
	}
	e := newEncoder()
	n := 0
	err = eachRow(rd, colShipment, key, to, func(suffix, row []byte) (bool, error) {
		e.raw(suffix)
		e.raw(row)
		n++
		return n == MaxShipments, nil
	})
	return e.b, err
}

// Position is a place among the shipments of a bucket; the zero value is before the first.
type Position struct{ Key, Suffix []byte }

// BacklogQuery asks about the shipments from a place on, and names those of interest.
//
// Format 1: header | key | suffix | u64 destination | u64 due.
type BacklogQuery struct {
	From Position
	To   Destination // those to this destination,
	Due  store.Time  // and timed ones from before then that are not late yet
}

// Lag is what waits for a destination.
type Lag struct {
	To                Destination
	Operations, Bytes int64
	Oldest            store.Time
}

// Backlog is about one stretch of the shipments, which may have none.
//
// Format 1: u8 format | uvarint count | per lag: four u64 | uvarint count | per shipment: key,
// shipment | u8 more, key, suffix.
type Backlog struct {
	Lags      []Lag
	Shipments []Shipment
	Next      *Position // nil: the stretch was the last
}

// Add adds l to the lag of its destination.
func (b *Backlog) Add(l Lag) {
	at := slices.IndexFunc(b.Lags, func(o Lag) bool { return o.To == l.To })
	if at < 0 {
		b.Lags = append(b.Lags, l)
		return
	}
	sum := &b.Lags[at]
	sum.Operations, sum.Bytes, sum.Oldest = sum.Operations+l.Operations, sum.Bytes+l.Bytes, min(sum.Oldest, l.Oldest)
}

// Backlog answers with one query of bounded cost.
func (c *Client) Backlog(ctx context.Context, ns store.NS, q BacklogQuery) (*Backlog, error) {
	e := newCommand(askBacklog, q.From.Key)
	e.bytes(q.From.Suffix)
	e.u64(uint64(q.To))
	e.u64(uint64(q.Due))
	reply, err := c.rows.Ask(ctx, ns, append([]byte{}, q.From.Key...), e.b)
	if err != nil {
		return nil, err
	}
	d, b := newDecoder(reply), &Backlog{}
	for range d.count(4 * 8) {
		b.Lags = append(b.Lags, Lag{Destination(d.u64()), int64(d.u64()), int64(d.u64()), d.time()})
	}
	for range d.count(1) {
		b.Shipments = append(b.Shipments, d.shipment(d.str()))
	}
	if d.bool() {
		b.Next = &Position{d.bytes(), d.bytes()}
	}
	return b, d.finish(store.KindInternal, "reply")
}

func readBacklog(rd store.Reader, d *decoder) (_ []byte, err error) {
	q := BacklogQuery{Position{d.bytes(), d.bytes()}, Destination(d.u64()), d.time()}
	if err := d.finish(store.KindInvalid, readingBacklog); err != nil {
		return nil, err
	}
	it, err := rd.Iter(colShipment, q.From.Key, nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = closeIter(it, err) }()
	b := &Backlog{}
	ok := it.SeekGE(q.From.Key, q.From.Suffix)
	for n := 0; ok && n < backlogRows && len(b.Shipments) < MaxShipments; ok, n = it.Next(), n+1 {
		s, err := decodeShipment(it.Key(), it.Suffix(), it.Value())
		if err != nil {
			return nil, err
		}
		b.Add(Lag{s.To, 1, s.Size, s.Since})
		if s.To == q.To || s.Timed && !s.Late && s.Since < q.Due {
			b.Shipments = append(b.Shipments, s)
		}
	}
	if ok {
		b.Next = &Position{it.Key(), it.Suffix()}
	} else if end := rd.RangeEnd(); end != nil {
		b.Next = &Position{Key: end}
	}
	return b.encode(), nil
}

func (b *Backlog) encode() []byte {
	e := newEncoder()
	e.uvarint(uint64(len(b.Lags)))
	for _, l := range b.Lags {
		e.u64(uint64(l.To))
		e.u64(uint64(l.Operations))
		e.u64(uint64(l.Bytes))
		e.u64(uint64(l.Oldest))
	}
	e.uvarint(uint64(len(b.Shipments)))
	for i := range b.Shipments {
		e.str(b.Shipments[i].Key)
		e.shipment(&b.Shipments[i])
	}
	if e.bool(b.Next != nil); b.Next != nil {
		e.bytes(b.Next.Key)
		e.bytes(b.Next.Suffix)
	}
	return e.b
}
