package meta

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Position is where an [Export] is in its group's history.
type Position struct {
	Tracker string
	Index   uint64
}

// Export is a snapshot of a replica for an off-site backup. Its rows have export keys. Close it.
type Export struct {
	Position
	Time store.Time

	source *replica
	rows   *raftgroup.Snapshot
}

// RowFunc receives a row, whose slices are valid during the call. A nil value is a deletion.
type RowFunc = func(key, value []byte) error

// Export returns a linearizable snapshot of a group that this node leads.
func (s *Server) Export(ctx context.Context, group uint32) (*Export, error) {
	g, err := s.group(group)
	if err != nil {
		return nil, err
	}
	current, err := g.ReadIndex(ctx)
	if err != nil {
		return nil, err
	}
	current.Close()
	tracker := g.tracker.start() // before the snapshot, so that no change falls between them
	rows, err := g.ReadLocal()
	if err != nil {
		return nil, err
	}
	index, err := rows.Index()
	if err != nil {
		rows.Close()
		return nil, err
	}
	return &Export{Position: Position{tracker, index}, Time: g.Now(), source: g, rows: rows}, nil
}

// Close releases the snapshot.
func (e *Export) Close() { e.rows.Close() }

// Follows reports whether the snapshot has all rows of some ranges of the directory, and the same
// boundaries. A group that has yet to follow a split or a merge does not.
func (e *Export) Follows(ranges []*pb.RangeRow) (bool, error) {
	for _, want := range ranges {
		if want.Gen == 1 {
			continue
		}
		row, ok, err := e.rows.Get(layoutKey(store.NS(want.Ns)))
		if err != nil {
			return false, err
		}
		has := []*rangeRow{{}} // without a layout, the whole namespace
		if ok {
			layout, err := decodeLayout(row)
			if err != nil {
				return false, err
			}
			has = rangesOf(layout)
		}
		same := func(r *rangeRow) bool { return r.state != receiving && r.sameKeys(keysOf(want)) }
		if !slices.ContainsFunc(has, same) || !ok && want.Moved {
			return false, nil
		}
	}
	return true, nil
}

// Scan visits the rows of some ranges, which are in order, by ascending export key.
func (e *Export) Scan(ranges []*pb.RangeRow, visit RowFunc) error {
	for len(ranges) > 0 {
		n := 1
		for n < len(ranges) && ranges[n].Ns == ranges[0].Ns {
			n++
		}
		for col := firstCol; col <= lastCol; col++ {
			if err := e.scanColumn(ranges[:n], col, visit); err != nil {
				return err
			}
		}
		ranges = ranges[n:]
	}
	return nil
}

func (e *Export) scanColumn(ranges []*pb.RangeRow, col store.Col, visit RowFunc) error {
	var exported []byte
	for _, r := range ranges {
		lower, upper := keysOf(r).bounds(col)
		err := eachRowBetween(e.rows, lower, upper, func(key, value []byte) error {
			exported = exportKey(exported[:0], key)
			return visit(exported, nonNil(value))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Changes is [Export.Scan] for the rows that may differ from an earlier export's. If the replica
// does not know them, it visits none and returns false.
func (e *Export) Changes(ctx context.Context, since Position, ranges []*pb.RangeRow, visit RowFunc) (known bool, err error) {
	keys, known := e.source.tracker.between(ctx, since, e.Index)
	slices.SortFunc(keys, func(a, b string) int { return cmp.Or(cmp.Compare(a[1:9], b[1:9]), cmp.Compare(a, b)) })
	for _, key := range keys {
		exported := exportKey(nil, []byte(key))
		i, err := RangeOfExported(ranges, exported)
		if err != nil {
			return false, err
		}
		if i < 0 {
			continue
		}
		// Unlike a seek, Get does not read the older levels of a row that has changed recently.
		value, ok, err := e.rows.Get([]byte(key))
		if err != nil {
			return false, err
		}
		if ok {
			value = nonNil(value)
		}
		if err := visit(exported, value); err != nil {
			return false, err
		}
		e.rows.ReleaseValues()
	}
	return known, nil
}

// Latest returns the value that a row has at the replica now, or nil.
func (e *Export) Latest(key []byte) ([]byte, error) {
	now, err := e.source.ReadLocal()
	if err != nil {
		return nil, err
	}
	defer now.Close()
	value, _, err := now.Get(replicaKey(key))
	return bytes.Clone(value), err
}

func nonNil(value []byte) []byte {
	if value == nil {
		return []byte{}
	}
	return value
}
