package intent

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

const (
	// reservationTime is how long a reservation counts unless it is repeated, in milliseconds of group time.
	reservationTime = 9000
	// reserveEvery is how long a request waits before it reserves, and before it repeats that.
	reserveEvery = time.Second
	// After narrowRounds additions to its reservation, a request reserves the whole key in the column of a scan.
	narrowRounds = 2
	// maxNarrowSpans is how many spans of a key are reserved one by one. More become the whole key in their columns.
	maxNarrowSpans = 64
)

// reservation keeps younger attempts from locking the rows that a request waits for. It only decides who
// comes first, so losing one, as in a split or a merge, is safe.
type reservation struct {
	id    id
	spans []span
	at    store.Time
}

// reservations is the row of [Protocol.Intents] with reservationsSuffix.
//
// Format 1: u8 format | uvarint reservations, each uvarint began, u64 task, uvarint spans, uvarint ms.
type reservations []reservation

var reservationsSuffix = []byte{2}

func (l *reservations) wire(c *wire.Coder) {
	wire.List(c, (*[]reservation)(l), maxList, func(r *reservation) {
		r.id.wire(c)
		wireSpans(c, &r.spans)
		wire.Uvarint(c, &r.at)
	})
}

// reservations returns those of a range that count at a time.
func (p *Protocol) reservations(rd store.Reader, at store.Time) (reservations, error) {
	var l reservations
	_, err := load(rd, p.Intents, p.rangeKey(rd), reservationsSuffix, &l)
	expired := func(r reservation) bool { return at < r.at || at >= r.at+reservationTime }
	return slices.DeleteFunc(l, expired), err
}

// blocker returns the reservation of a request older than self that conflicts with a lock, or nil.
func (l reservations) blocker(p *Protocol, self id, lock span) *locked {
	for _, r := range l {
		for _, s := range r.spans {
			if r.id.began < self.began && p.conflicts(s, lock) {
				return r.metAt(s.lo)
			}
		}
	}
	return nil
}

// metAt returns the conflict with a reservation. Its id has the task 0, and the real task is in place of a home.
func (r reservation) metAt(address string) *locked {
	task := binary.BigEndian.AppendUint64(nil, r.id.task)
	return &locked{holder: holder{id{began: r.id.began}, string(task)}, address: address}
}

// reserved reports whether a request met a reservation, and so there is no intent that it could end.
func (l *locked) reserved() bool { return l.id.task == 0 }

// owner returns the id of the attempt or the reservation that a request met.
func (l *locked) owner() id {
	if l.reserved() {
		return id{l.id.began, binary.BigEndian.Uint64([]byte(l.home))}
	}
	return l.id
}

// reserve replaces a request's reservation in a range. Without spans it removes that.
type reserve struct {
	id    id
	spans []span
}

func (x *reserve) wire(c *wire.Coder) {
	x.id.wire(c)
	wireSpans(c, &x.spans)
}

func (x *reserve) apply(p *Protocol, tx store.Txn, at store.Time) ([]byte, error) {
	l, err := p.reservations(tx, at)
	if err != nil {
		return nil, err
	}
	l = slices.DeleteFunc(l, func(r reservation) bool { return r.id == x.id })
	if spans, _ := divide(x.spans, rangeOf(tx)); len(spans) > 0 {
		l = append(l, reservation{x.id, spans, at})
	}
	if len(l) == 0 {
		tx.Delete(p.Intents, p.rangeKey(tx), reservationsSuffix)
	} else {
		tx.Put(p.Intents, p.rangeKey(tx), reservationsSuffix, encode(&l))
	}
	return encode(&reached{rangeOf(tx), at, nil}), nil
}

// keepTurn reserves what the request wanted when a younger one overtook it, and repeats the earlier reservations.
// An older lock is no reason: its home may be unavailable, and a reservation would make others wait for that too.
func (c *caller) keepTurn(l *locked) {
	if time.Now().Before(c.reserveAt) {
		return
	}
	switch {
	case c.urgent != 0:
		c.reserved = []span{{c.urgent, interval{l.address, after(l.address)}, true}}
	case !l.reserved() && l.id.began > c.request.began:
		c.addReserved(l)
	}
	if len(c.reserved) > 0 {
		c.sendReservation(&reserve{c.request, c.reserved})
		c.reserveAt = time.Now().Add(reserveEvery)
	}
}

// addReserved adds what the request wanted of the key at which it was overtaken, and at first no more, because
// unrelated requests lock other rows there. A scan reports one gap at a time, so new rows could delay it for ever.
func (c *caller) addReserved(l *locked) {
	key := interval{l.address[:KeySize], nextKey(l.address)}
	wanted, _ := divide(l.wanted, key)
	wanted = slices.DeleteFunc(wanted, func(s span) bool { return c.p.allows(c.reserved, s) })
	if len(wanted) == 0 {
		return
	}
	c.overtaken++
	for _, s := range wanted {
		scan := s.hi != after(s.lo)
		if scan && c.overtaken > narrowRounds || len(wanted) > maxNarrowSpans {
			s.interval = key
		}
		c.reserved = append(c.reserved, c.p.lockFor(s))
	}
	c.reserved = joined(c.reserved)
}

// releaseTurn removes the reservations of a request that has ended.
func (c *caller) releaseTurn() {
	if len(c.reserved) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.ctx), cleanupTime)
	defer cancel()
	c.ctx = ctx
	c.sendReservation(&reserve{id: c.request})
}

// sendReservation sends x to the ranges of c.reserved. It ignores errors: the request can succeed
// without a reservation, and one that is left expires.
func (c *caller) sendReservation(x *reserve) {
	for spans := c.reserved; len(spans) > 0; {
		var r reached
		if c.do(spans[0].lo, opReserve, x, &r) != nil {
			return
		}
		_, spans = divide(spans, r.interval)
	}
}
