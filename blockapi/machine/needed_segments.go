package machine

import (
	"math"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// The methods of this file let a cluster recovery list the journals from one replica of the rows.

// SegmentColumn returns the column of the journal segments.
func (*Machine) SegmentColumn() store.Col { return colSegment }

// ChangesSegments reports whether a command adds or seals segments, or lets them refer to blobs.
func (*Machine) ChangesSegments(cmd []byte) bool {
	_, op := open(cmd)
	return op == opRegister || op == opSeal || op == opDirect
}

// Needed returns the segments that may hold records after the flushed LSN.
func (x Segments) Needed(flushed LSN) (needed Segments) {
	end := flushed
	for _, s := range x {
		if !s.Sealed || s.End > end { // else it is flushed, or empty
			needed = append(needed, s)
			end = max(end, s.End)
		}
	}
	return needed
}

// NeededSegments visits the segments of a family that may hold unflushed records, including those
// that pending commands register. direct is set if the records may refer to blobs; see [Direct].
func (*Machine) NeededSegments(rd store.Reader, pending [][]byte, visit func(l store.Log, number uint32, needs store.SegmentNeeds, direct bool)) error {
	v := view{rd}
	journals, err := v.journalsAfter(pending)
	if err != nil {
		return err
	}
	for b, j := range journals {
		_, direct, err := v.get(colDirect, b.suffix())
		if err != nil {
			return err
		}
		for _, s := range j.segments.Needed(j.flushed) {
			needs := store.SegmentNeeds{
				Volume: FormatID(VolumePrefix, rd.NS(), uint32(b)), Holders: s.Holders, From: uint64(j.flushed) + 1, To: math.MaxUint64,
			}
			if s.Sealed {
				needs.To = uint64(s.End) + 1
			}
			visit(store.Log{NS: rd.NS(), Num: uint32(b)}, s.Number, needs, direct || j.direct)
		}
	}
	return nil
}

// journalState is the journal of one volume.
type journalState struct {
	segments Segments
	flushed  LSN
	last     uint32 // the number of the last segment that was registered
	direct   bool   // a [Direct] is pending
}

// journalsAfter returns the journals of a family with the pending changes of their segments.
func (v view) journalsAfter(pending [][]byte) (map[Branch]*journalState, error) {
	journals := map[Branch]*journalState{}
	err := v.walk(colBranch, nil, nil, func(suffix, value []byte) (bool, error) {
		b := Branch(suffix32(suffix, 0))
		r := &branchRec{}
		if err := decode(value, r, store.KindCorrupt, "branch row"); err != nil {
			return false, err
		}
		segments, err := v.segments(b)
		journals[b] = &journalState{segments: segments, flushed: r.flushed, last: r.segment}
		return false, err
	})
	if err != nil {
		return nil, err
	}
	of := func(b Branch) *journalState {
		if journals[b] == nil { // its creation is pending too
			journals[b] = &journalState{}
		}
		return journals[b]
	}
	for _, cmd := range pending {
		_, x, err := commands.Read(open(cmd))
		if err != nil {
			return nil, err
		}
		switch x := x.(type) {
		case *Register:
			of(x.Branch).register(x)
		case *Seal:
			of(x.Branch).seal(x)
		case *Direct:
			of(x.Branch).direct = true
		}
	}
	return journals, nil
}

func (j *journalState) register(x *Register) {
	for _, holders := range x.Segments {
		j.last++
		j.segments = append(j.segments, Segment{Number: j.last, Epoch: x.Epoch, Holders: holders})
	}
}

// seal lists the segment both as sealed and as open, because the command may be rejected.
func (j *journalState) seal(x *Seal) {
	i := slices.IndexFunc(j.segments, func(s Segment) bool { return s.Number == x.Number })
	if i < 0 || j.segments[i].Sealed {
		return
	}
	sealed := j.segments[i]
	sealed.Sealed = true
	sealed.End = x.End
	j.segments = slices.Insert(j.segments, i, sealed)
}
