package meta

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// reshape brings the group's ranges of a namespace to a newer version of the directory. It may skip
// versions: whatever the group had to do for those, it has done, or the root would not have them.
//
// It trusts the directory only so far. It drops no rows that it still serves, and serves none that
// have not all arrived. Either would mean that a Raft group has lost entries.
func (f *fsm) reshape(tx *raftgroup.Txn, at store.Time, want *pb.MetaLayout) error {
	ns := store.NS(want.Ns)
	m, err := f.machine(ns)
	old := f.mirror.of(ns)
	if err != nil || want.Version < old.version || want.Version == old.version && !want.Force {
		return err
	}
	r := reshaping{
		txn: &txn{reader: reader{rows: tx, mirror: f.mirror, state: old}, tx: tx, at: at},
		old: old, next: &mirrored{ranges: rangesOf(want)}, want: want,
	}
	r.splitter, _ = m.(store.Splitter)
	if err := r.run(); err != nil {
		return err
	}
	f.mirror.reshapes.Or(1)
	f.mirror.change(ns, r.pins)
	f.setLayout(tx, ns, want.Version, r.next.ranges)
	return nil
}

func (f *fsm) setLayout(tx *raftgroup.Txn, ns store.NS, version uint64, ranges []*rangeRow) {
	tx.Put(layoutKey(ns), root.EncodeRow(layoutOf(ns, version, ranges)))
	f.mirror.set(ns, version, ranges)
	f.gate.changed = true
}

// reshaping is one such command. It cuts the old ranges into pieces at every old and new boundary,
// drops the pieces that leave, and joins the rest into the new ranges.
type reshaping struct {
	*txn
	old, next *mirrored
	want      *pb.MetaLayout
	splitter  store.Splitter // nil: the machine's namespaces are not split
}

func (r *reshaping) run() error {
	pieces := r.pieces()
	for _, step := range []func(*rangeRow) error{r.split, r.keepOrDrop, r.merge} {
		for _, p := range pieces {
			if err := step(p); err != nil {
				return err
			}
		}
	}
	for _, n := range r.next.ranges {
		if o := r.old.inMove(n.move); o != nil && o.owned() == n.owned() {
			n.state = o.state
		}
	}
	return r.err
}

func (r *reshaping) pieces() (pieces []*rangeRow) {
	starts := [][]byte{nil}
	for _, x := range slices.Concat(r.old.ranges, r.next.ranges) {
		starts = append(starts, x.start, x.end)
	}
	slices.SortFunc(starts, bytes.Compare)
	starts = append(slices.CompactFunc(starts, bytes.Equal), nil)
	for i, start := range starts[:len(starts)-1] {
		pieces = append(pieces, &rangeRow{ns: store.NS(r.want.Ns), start: start, end: starts[i+1]})
	}
	return pieces
}

// split cuts a piece off the rest of its old range.
func (r *reshaping) split(p *rangeRow) error {
	o := r.old.find(p.start)
	if o == nil || o.state == receiving || bytes.Equal(o.end, p.end) {
		return nil
	}
	if r.splitter == nil {
		return r.refuse(p, "cannot be split")
	}
	r.rng = &rangeRow{ns: p.ns, start: p.start, end: o.end}
	return r.splitter.Split(r.txn, p.end)
}

// merge adds a piece to the start of its new range.
func (r *reshaping) merge(p *rangeRow) error {
	n := r.next.find(p.start)
	if n == nil || !n.owned() || bytes.Equal(n.start, p.start) {
		return nil
	}
	if r.splitter == nil {
		return r.refuse(p, "cannot be merged")
	}
	r.rng = &rangeRow{ns: p.ns, start: n.start, end: p.end}
	return r.splitter.Merge(r.txn, p.start)
}

func (r *reshaping) keepOrDrop(p *rangeRow) error {
	o, n := r.old.find(p.start), r.next.find(p.start)
	switch {
	case n != nil && n.owned() && (o == nil || o.state == receiving):
		if r.want.Spans[slices.Index(r.next.ranges, n)].Moved {
			return r.refuse(p, "has not arrived")
		}
		return nil // the namespace was never used
	case n != nil && n.owned(), o == nil:
		return nil
	case n != nil && !o.owned() && n.move == o.move:
		return nil // it is still arriving
	case o.state == serving && !r.want.Force && r.want.Version != deleted:
		return r.refuse(p, "was not handed over")
	}
	return r.drop(p)
}

func (r *reshaping) refuse(p *rangeRow, why string) error {
	return &store.Error{
		Op: "follow the range directory", Kind: store.KindConflict, Err: fmt.Errorf("the range of namespace %d from %q %s", p.ns.ID(), p.start, why),
		Hint: "a Raft group has lost entries; run `cairn recover` again, or restore a metadata backup",
	}
}

// drop deletes a piece's rows. The blobs that they refer to are not this group's to free.
func (r *reshaping) drop(p *rangeRow) error {
	for col := firstCol; col <= lastCol; col++ {
		lower, upper := p.bounds(col)
		it, err := r.tx.Iter(lower, upper)
		if err != nil {
			return err
		}
		found := it.Next()
		if err := it.Close(); err != nil {
			return err
		}
		// The iterator does not see what a split has just written.
		if o := r.old.find(p.start); found || !o.sameKeys(p) {
			r.tx.DeleteRange(lower, upper)
		}
	}
	r.pins = slices.DeleteFunc(r.pins, func(x pin) bool { return p.has(x.key) })
	for key := range r.old.pinned { // the order does not matter: they are all deletions
		if p.has([]byte(key)) {
			r.pins = append(r.pins, pin{key: []byte(key)})
		}
	}
	return nil
}
