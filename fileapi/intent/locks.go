package intent

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// id names one attempt of a command.
type id struct {
	began store.Time // by the coordinator's clock; the same for all attempts
	task  uint64     // see [store.Tasks]
}

func (i id) older(o id) bool {
	return cmp.Or(cmp.Compare(i.began, o.began), cmp.Compare(i.task, o.task)) < 0
}

func (i id) suffix() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(i.began)), i.task)
}

func (i *id) wire(c *wire.Coder) {
	wire.Uvarint(c, &i.began)
	wire.U64(c, &i.task)
}

// holder is an attempt, and the key under which it is decided.
type holder struct {
	id   id
	home string
}

func (h *holder) wire(c *wire.Coder) {
	h.id.wire(c)
	c.Str(&h.home, KeySize)
	c.Require(len(h.home) == KeySize)
}

// intent is the locks of one attempt in one range.
type intent struct {
	holder
	locks []span
}

// intents is the row of [Protocol.Intents] that has no suffix. A range without locks has none.
//
// Format 1: u8 format | uvarint intents, each uvarint began, u64 task, home, uvarint locks,
// each u8 column, first address, end, u8 write.
type intents []intent

func (l *intents) wire(c *wire.Coder) {
	wire.List(c, (*[]intent)(l), maxList, func(i *intent) {
		i.holder.wire(c)
		wireSpans(c, &i.locks)
	})
}

func (l intents) index(of id) int {
	return slices.IndexFunc(l, func(i intent) bool { return i.id == of })
}

// with returns the intents with more locks for one.
func (l intents) with(h holder, locks []span) intents {
	if i := l.index(h.id); i >= 0 {
		l[i].locks = joined(append(l[i].locks, locks...))
	} else if len(locks) > 0 {
		l = append(l, intent{h, locks})
	}
	return l
}

func (p *Protocol) intents(rd store.Reader, key []byte) (l intents, err error) {
	_, err = load(rd, p.Intents, key, nil, &l)
	return l, err
}

func (p *Protocol) putIntents(tx store.Txn, key []byte, l intents) {
	if len(l) == 0 {
		tx.Delete(p.Intents, key, nil)
	} else {
		tx.Put(p.Intents, key, nil, encode(&l))
	}
}

// includes reports whether a lock's column includes another column.
func (p *Protocol) includes(lock, col store.Col) bool {
	return lock == col || lock == ownColumns && p.Own(col)
}

// conflicts reports whether two spans share a row that one of them writes.
func (p *Protocol) conflicts(s, lock span) bool {
	return (s.write || lock.write) && lock.overlaps(s.interval) && (p.includes(lock.col, s.col) || p.includes(s.col, lock.col))
}

// check returns an error if an attempt other than self has a lock that is in the way of s.
func (p *Protocol) check(l intents, self id, s span) error {
	if b := p.blocker(l, self, s); b != nil {
		return withWanted(conflict(reasonLocked, b), s)
	}
	return nil
}

// blocker returns such a lock, or nil.
func (p *Protocol) blocker(l intents, self id, s span) *locked {
	for _, i := range l {
		if i.id == self {
			continue
		}
		for _, lock := range i.locks {
			if p.conflicts(s, lock) {
				return &locked{holder: i.holder, address: max(s.lo, lock.lo)}
			}
		}
	}
	return nil
}

// allows reports whether one of the locks allows s.
func (p *Protocol) allows(locks []span, s span) bool {
	return slices.ContainsFunc(locks, func(lock span) bool {
		return (lock.write || !s.write) && lock.covers(s.interval) && p.includes(lock.col, s.col)
	})
}

// lockFor returns the lock to take for s. A wider one still fits if the rehearsal guessed a suffix wrongly.
func (p *Protocol) lockFor(s span) span {
	key := interval{s.lo[:KeySize], nextKey(s.lo)}
	switch {
	case p.Own(s.col) && key.covers(s.interval):
		return span{ownColumns, key, s.write}
	case p.Timed(s.col) && s.write:
		return span{s.col, key, true}
	}
	return s
}

// prepare takes those locks that are in the range, or none. A conflict is its reply and not an error,
// so that the group remembers it: otherwise a duplicate could take the locks after the attempt has finished.
type prepare intent

func (x *prepare) wire(c *wire.Coder) {
	x.holder.wire(c)
	wireSpans(c, &x.locks)
}

// reached is the reply to a command for one range of several.
type reached struct {
	interval // of the range
	at       store.Time
	conflict []byte // an error, if not empty
}

func (r *reached) wire(c *wire.Coder) {
	r.interval.wire(c)
	wire.Uvarint(c, &r.at)
	c.Bytes(&r.conflict, maxList)
}

func (x *prepare) apply(p *Protocol, tx store.Txn, at store.Time) ([]byte, error) {
	l, err := p.intents(tx, p.rangeKey(tx))
	if err != nil {
		return nil, err
	}
	reserved, err := p.reservations(tx, at)
	if err != nil {
		return nil, err
	}
	locks, _ := divide(x.locks, rangeOf(tx))
	for _, s := range locks {
		if b := cmp.Or(reserved.blocker(p, x.id, s), p.blocker(l, x.id, s)); b != nil {
			return encode(&reached{rangeOf(tx), at, store.AppendError(nil, conflict(reasonLocked, b))}), nil
		}
	}
	p.putIntents(tx, p.rangeKey(tx), l.with(x.holder, locks))
	return encode(&reached{rangeOf(tx), at, nil}), nil
}

// finish applies the changes for which an attempt has its locks in this range. Repeating it changes nothing.
type finish struct {
	id      id
	changes []change
	unlock  bool // false: more changes follow
}

func (x *finish) wire(c *wire.Coder) {
	x.id.wire(c)
	wireChanges(c, &x.changes)
	c.Bool(&x.unlock)
}

func (x *finish) apply(p *Protocol, tx store.Txn, at store.Time) ([]byte, error) {
	l, err := p.intents(tx, p.rangeKey(tx))
	reply := encode(&reached{rangeOf(tx), at, nil})
	i := l.index(x.id)
	if err != nil || i < 0 {
		return reply, err
	}
	for _, c := range x.changes {
		if !p.allows(l[i].locks, c.span()) { // it is of another range, or of a part of this one that has finished
			continue
		}
		key := keyOf(c.address)
		suffix := []byte(c.address[KeySize:])
		if err := p.Write(tx, c.col, key, suffix, c.value); err != nil {
			return nil, err
		}
		if c.value == nil {
			tx.Delete(c.col, key, suffix)
		} else {
			tx.Put(c.col, key, suffix, c.value)
		}
	}
	if x.unlock {
		p.putIntents(tx, p.rangeKey(tx), slices.Delete(l, i, i+1))
	}
	return reply, nil
}

// Split divides the locks of a range that is about to be split, as [store.Splitter] does.
func (p *Protocol) Split(tx store.Txn, at []byte) error {
	all, err := p.intents(tx, p.rangeKey(tx))
	if err != nil {
		return err
	}
	var left, right intents
	for _, i := range all {
		behind, before := divide(i.locks, between(at, nil))
		left, right = left.with(i.holder, before), right.with(i.holder, behind)
	}
	p.putIntents(tx, p.rangeKey(tx), left)
	p.putIntents(tx, at, right)
	f, err := p.fence(tx, p.rangeKey(tx))
	tx.Put(p.Intents, at, fenceSuffix, encode(f))
	return err
}

// Merge unites the locks of two ranges that were merged, as [store.Splitter] does. It aborts
// the attempts that have their home in either and are not decided.
func (p *Protocol) Merge(tx store.Txn, at []byte) error {
	var all intents
	merged := &fence{}
	for _, key := range [][]byte{p.rangeKey(tx), at} {
		some, err := p.intents(tx, key)
		f, ferr := p.fence(tx, key)
		if err := cmp.Or(err, ferr); err != nil {
			return err
		}
		for _, i := range some {
			all = all.with(i.holder, i.locks)
		}
		merged.epoch = max(merged.epoch, f.epoch+1)
	}
	p.putIntents(tx, at, nil)
	p.putIntents(tx, p.rangeKey(tx), all)
	tx.Delete(p.Intents, at, fenceSuffix)
	tx.Put(p.Intents, p.rangeKey(tx), fenceSuffix, encode(merged))
	_, reserved, err := tx.Get(p.Intents, at, reservationsSuffix)
	if reserved { // otherwise it writes exactly what earlier releases do
		tx.Delete(p.Intents, at, reservationsSuffix)
	}
	return err
}
