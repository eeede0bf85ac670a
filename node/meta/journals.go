package meta

import (
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

// SegmentVisitor is given a segment of a journal. If direct is set, its records may refer to blobs
// that no row refers to.
type SegmentVisitor = func(l store.Log, number uint32, needs store.SegmentNeeds, direct bool)

// journalLister is a [store.JournalOwner] that can list its segments from one replica.
type journalLister interface {
	store.Machine
	// SegmentColumn returns the column in which a namespace has rows if it has segments.
	SegmentColumn() store.Col
	// ChangesSegments reports whether a command matters to NeededSegments.
	ChangesSegments(cmd []byte) bool
	// NeededSegments visits the segments of a namespace that may hold unflushed records, whether
	// or not the pending commands take effect.
	NeededSegments(rd store.Reader, pending [][]byte, visit SegmentVisitor) error
}

// NeededSegments visits the journal segments that may hold unflushed records, going by the rows
// and the whole log of one replica. It needs no quorum.
func NeededSegments(g *raftgroup.Group, machines []store.Machine, visit SegmentVisitor) error {
	snap, err := g.ReadLocal()
	if err != nil {
		return err
	}
	defer snap.Close()
	for _, m := range machines {
		lister, ok := m.(journalLister)
		if !ok {
			continue
		}
		pending, err := pendingSegmentChanges(g, snap, lister)
		if err != nil {
			return err
		}
		stored, err := namespacesIn(snap, lister.SegmentColumn())
		if err != nil {
			return err
		}
		for _, ns := range stored {
			if pending[ns] == nil && ns.Kind() == m.Kind() {
				pending[ns] = [][]byte{}
			}
		}
		for ns, commands := range pending {
			rd := &reader{rows: snap, rng: &rangeRow{ns: ns}, mirror: &mirror{}}
			if err := lister.NeededSegments(rd, commands, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

func pendingSegmentChanges(g *raftgroup.Group, snap *raftgroup.Snapshot, m journalLister) (map[store.NS][][]byte, error) {
	pending := map[store.NS][][]byte{}
	for raw, err := range g.Unapplied(snap) {
		if err != nil {
			return nil, err
		}
		c, err := decodeCommand(raw)
		if err != nil {
			return nil, err
		}
		run := c.GetRun()
		ns := store.NS(run.GetNs())
		if run != nil && ns.Kind() == m.Kind() && m.ChangesSegments(run.Cmd) {
			pending[ns] = append(pending[ns], run.Cmd)
		}
	}
	return pending, nil
}

// namespacesIn returns the namespaces that have rows in a column.
func namespacesIn(rows raftgroup.Rows, col store.Col) (all []store.NS, err error) {
	it, err := rows.Iter([]byte{byte(col)}, []byte{byte(col) + 1})
	if err != nil {
		return nil, err
	}
	for ok := it.Next(); ok; {
		ns := store.NS(be64(it.Key()[1:9]))
		all = append(all, ns)
		ok = it.SeekGE(appendPrefix(nil, col, ns+1))
	}
	return all, it.Close()
}
