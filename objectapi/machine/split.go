package machine

import (
	"bytes"
	"cmp"

	"github.com/cairn-storage/cairn/store"
)

var _ store.Splitter = (*Machine)(nil)

// rangeRows are the rows under a range's first key that both parts of a split get: its seal, its
// rules, and the last number of its outbox.
var rangeRows = []rowAddr{{col: colSeal}, {col: colSeal, suffix: rulesSuffix}, {col: colJob, suffix: seqSuffix}}

// Split implements [store.Splitter].
func (*Machine) Split(tx store.Txn, at []byte) error {
	for _, r := range rangeRows {
		v, ok, err := tx.Get(r.col, tx.RangeStart(), r.suffix)
		if err != nil {
			return err
		}
		if ok {
			tx.Put(r.col, at, r.suffix, v)
		}
	}
	whole, err := loadTally(tx, tx.RangeStart())
	if err != nil || whole == nil {
		return err
	}
	left := &tallyRec{objects: whole.objects, bytes: whole.bytes}
	right := &tallyRec{}
	for _, s := range whole.uncounted {
		switch {
		case bytes.Compare(s.start, at) >= 0:
			right.uncounted = append(right.uncounted, s)
		case s.end != nil && bytes.Compare(s.end, at) <= 0:
			left.uncounted = append(left.uncounted, s)
		default:
			left.uncounted = append(left.uncounted, stretch{s.start, at, s.next})
			right.uncounted = append(right.uncounted, stretch{at, s.end, s.next})
		}
	}
	tx.Put(colTally, tx.RangeStart(), nil, left.encode())
	tx.Put(colTally, at, nil, right.encode())
	return nil
}

// Merge implements [store.Splitter]. The range is sealed if both were. It has the newer rules and the
// higher number: both rows begin with what orders them, big-endian.
func (*Machine) Merge(tx store.Txn, at []byte) error {
	for _, r := range rangeRows {
		left, _, errLeft := tx.Get(r.col, tx.RangeStart(), r.suffix)
		right, ok, errRight := tx.Get(r.col, at, r.suffix)
		switch seal := r.suffix == nil; {
		case errLeft != nil || errRight != nil:
			return cmp.Or(errLeft, errRight)
		case seal && !ok:
			tx.Delete(r.col, tx.RangeStart(), nil)
		case !seal && bytes.Compare(right, left) > 0:
			tx.Put(r.col, tx.RangeStart(), r.suffix, right)
		}
		tx.Delete(r.col, at, r.suffix)
	}
	return mergeTallies(tx, at)
}

func mergeTallies(tx store.Txn, at []byte) error {
	left, errLeft := loadTally(tx, tx.RangeStart())
	right, errRight := loadTally(tx, at)
	if err := cmp.Or(errLeft, errRight); err != nil || left == nil && right == nil {
		return err
	}
	left, right = cmp.Or(left, uncountedTally(tx.RangeStart(), at)), cmp.Or(right, uncountedTally(at, tx.RangeEnd()))
	left.objects += right.objects
	left.bytes += right.bytes
	for _, s := range right.uncounted {
		if n := len(left.uncounted) - 1; n >= 0 && bytes.Equal(left.uncounted[n].end, s.start) && left.uncounted[n].next.compare(&s.next) == 0 {
			left.uncounted[n].end = s.end
		} else {
			left.uncounted = append(left.uncounted, s)
		}
	}
	tx.Put(colTally, tx.RangeStart(), nil, left.encode())
	tx.Delete(colTally, at, nil)
	return nil
}
