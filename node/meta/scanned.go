package meta

import (
	"bytes"
	"slices"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Scan follows a reading of the groups' rows, one group after the other, while ranges move. It tells
// which rows count, and which ranges were missed. The zero value is ready.
type Scan struct {
	OnDebt func(Debt) // if set, it is called for each debt among the rows

	group    map[store.NS]*mirrored // the layouts of the group that is being read
	complete map[store.NS][]*rangeRow
}

// BeginGroup is called before the first row of each group.
func (s *Scan) BeginGroup() {
	s.group = map[store.NS]*mirrored{}
	if s.complete == nil {
		s.complete = map[store.NS][]*rangeRow{}
	}
}

// Counts must be given each row of the group, in order. It is false for those of a range that has not
// all arrived: they may be long out of date.
func (s *Scan) Counts(row *pb.Row) (bool, error) {
	switch col := row.Key[0]; {
	case col == colRange:
		r, err := decodeRange(row.Value)
		if err == nil {
			s.group[r.ns] = &mirrored{ranges: []*rangeRow{r}}
		}
		return false, err
	case col == colLayout:
		l, err := decodeLayout(row.Value)
		if err == nil {
			s.group[store.NS(l.Ns)] = &mirrored{ranges: slices.DeleteFunc(rangesOf(l), func(r *rangeRow) bool { return r.state == receiving })}
		}
		return false, err
	case col == colDebt && s.OnDebt != nil:
		d, err := decodeDebtRow(row.Key[1:], row.Value)
		if err == nil {
			s.OnDebt(d)
		}
		return false, err
	case !isMachineCol(store.Col(col)) || len(row.Key) < 9:
		return false, nil
	}
	has := s.group[store.NS(be64(row.Key[1:9]))]
	key, _, _, err := splitKey(row.Key[9:], nil)
	return has != nil && has.find(key) != nil, err
}

// EndGroup is called behind the last row of each group.
func (s *Scan) EndGroup() {
	for ns, has := range s.group {
		s.complete[ns] = append(s.complete[ns], has.ranges...)
	}
}

// Covers reports whether all rows of a range were read, in whichever groups.
func (s *Scan) Covers(want *pb.RangeRow) bool {
	ranges := s.complete[store.NS(want.Ns)]
	for at := want.Start; ; {
		i := slices.IndexFunc(ranges, func(r *rangeRow) bool { return r.contains(at) })
		if i < 0 {
			return !want.Moved // then its only group has never used it
		}
		at = ranges[i].end
		if at == nil || len(want.End) > 0 && bytes.Compare(at, want.End) >= 0 {
			return true
		}
	}
}

// RefVisitor receives what a scan finds about blobs. For each metadata group it gets the references,
// then the debts of the same snapshot, and then the end. Only Ref is required.
type RefVisitor struct {
	Ref      func(ns store.NS, what string, blob store.BlobID)
	Debt     func(Debt)
	EndGroup func() error
}
