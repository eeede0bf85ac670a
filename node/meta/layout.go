package meta

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// The states of a range in a group.
const (
	serving   = pb.MetaSpan_SERVING
	frozen    = pb.MetaSpan_FROZEN
	receiving = pb.MetaSpan_RECEIVING
	received  = pb.MetaSpan_RECEIVED
)

// deleted is the version of a namespace that the root no longer has. Nothing follows it.
const deleted = math.MaxUint64

// The columns of the machines.
const firstCol, lastCol store.Col = 0x10, 0x3f

// owned reports whether the range is this group's, as far as it knows.
func (r *rangeRow) owned() bool { return r.state == serving || r.state == frozen }

// whole reports whether the range is all of its namespace.
func (r *rangeRow) whole() bool { return len(r.start) == 0 && r.end == nil }

func (r *rangeRow) sameKeys(o *rangeRow) bool {
	return bytes.Equal(r.start, o.start) && bytes.Equal(r.end, o.end)
}

func (r *rangeRow) equal(o *rangeRow) bool {
	return r.sameKeys(o) && r.state == o.state && r.move == o.move
}

// bounds returns the row keys between which a column has the range's rows.
func (r *rangeRow) bounds(col store.Col) (lower, upper []byte) {
	if r.end == nil {
		return boundKey(col, r.ns, r.start), appendPrefix(nil, col, r.ns+1)
	}
	return boundKey(col, r.ns, r.start), boundKey(col, r.ns, r.end)
}

// has reports whether a row key is that of a machine's row in the range.
func (r *rangeRow) has(row []byte) bool {
	if len(row) < 9 || !isMachineCol(store.Col(row[0])) || store.NS(be64(row[1:9])) != r.ns {
		return false
	}
	key, _, _, err := splitKey(row[9:], nil)
	return err == nil && r.contains(key)
}

// inMove returns the range that takes part in a move, or nil.
func (s *mirrored) inMove(move uint64) *rangeRow {
	if i := slices.IndexFunc(s.ranges, func(r *rangeRow) bool { return r.move == move }); i >= 0 && move != 0 {
		return s.ranges[i]
	}
	return nil
}

func rangesOf(l *pb.MetaLayout) (ranges []*rangeRow) {
	for _, s := range l.Spans {
		r := &rangeRow{ns: store.NS(l.Ns), start: s.Start, state: s.State, move: s.Move}
		if len(s.End) > 0 {
			r.end = s.End
		}
		ranges = append(ranges, r)
	}
	return ranges
}

func layoutOf(ns store.NS, version uint64, ranges []*rangeRow) *pb.MetaLayout {
	l := &pb.MetaLayout{Ns: uint64(ns), Version: version}
	for _, r := range ranges {
		l.Spans = append(l.Spans, &pb.MetaSpan{Start: r.start, End: r.end, State: r.state, Move: r.move})
	}
	return l
}

// wantedLayout returns what the rows of the directory give a group.
func wantedLayout(ns store.NS, version uint64, rows []*pb.RangeRow, group uint32) *pb.MetaLayout {
	l := &pb.MetaLayout{Ns: uint64(ns), Version: version}
	for _, r := range rows {
		if !root.Concerns(r, group) {
			continue
		}
		s := &pb.MetaSpan{Start: r.Start, End: r.End, Moved: r.Moved}
		if r.To != 0 {
			s.Move = r.Gen
		}
		if r.To == group {
			s.State = receiving
		}
		l.Spans = append(l.Spans, s)
	}
	return l
}

// follows reports whether the ranges are as a layout wants them, apart from the progress of moves.
func (s *mirrored) follows(want *pb.MetaLayout) bool {
	return slices.EqualFunc(s.ranges, rangesOf(want), func(a, b *rangeRow) bool {
		return a.sameKeys(b) && a.owned() == b.owned() && a.move == b.move
	})
}

func layoutKey(ns store.NS) []byte {
	return binary.BigEndian.AppendUint64([]byte{colLayout}, uint64(ns))
}

func decodeLayout(b []byte) (*pb.MetaLayout, error) {
	if len(b) == 0 || b[0] != rowFormat {
		return nil, unknownFormat("layout row", append(b, 0)[0])
	}
	l := &pb.MetaLayout{}
	if err := proto.Unmarshal(b[1:], l); err != nil {
		return nil, store.Errorf(store.KindCorrupt, "decode layout", "%w", err)
	}
	return l, nil
}
