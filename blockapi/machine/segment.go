package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// MaxHolders is how many nodes hold a journal segment: one in each of three
// zones. A smaller cluster has fewer.
const MaxHolders = 3

// Segment is a journal segment of a volume. LSNs go through the segments in the
// order of their numbers without a gap.
//
// Format 1: u8 format | u64 epoch | holders, each u32 | u8 sealed | u64 end LSN.
type Segment struct {
	Number  uint32 // in its volume, from 1; never reused
	Epoch   uint64 // of the owner that registered it
	Holders []uint32
	Sealed  bool
	End     LSN // its last LSN, if it is sealed
}

func (s *Segment) wire(c *wire.Coder) {
	wire.U64(c, &s.Epoch)
	wire.List(c, &s.Holders, MaxHolders, func(n *uint32) { wire.U32(c, n) })
	c.Bool(&s.Sealed)
	wire.U64(c, &s.End)
}

// Segments are some of a volume, in order.
type Segments []Segment

func (x *Segments) wire(c *wire.Coder) {
	wire.List(c, (*[]Segment)(x), MaxSegments, func(s *Segment) {
		wire.U32(c, &s.Number)
		s.wire(c)
	})
}

// On reports whether one of the segments has one of the holders.
func (x Segments) On(holders []uint32) bool {
	return slices.ContainsFunc(x, func(s Segment) bool {
		return slices.ContainsFunc(s.Holders, func(h uint32) bool { return slices.Contains(holders, h) })
	})
}

type askSegments struct{ Branch Branch }

func (x *askSegments) wire(c *wire.Coder) { wire.U32(c, &x.Branch) }

func (x *askSegments) read(v view) (wirer, error) {
	all, err := v.segments(x.Branch)
	return (*Segments)(&all), err
}

func segmentSuffix(b Branch, number uint32) []byte { return be32(uint32(b), number) }

// segments returns the segments of a volume in order.
func (v view) segments(b Branch) (out []Segment, err error) {
	prefix := be32(uint32(b))
	err = v.walk(colSegment, prefix, prefix, func(suffix, value []byte) (bool, error) {
		s := Segment{Number: suffix32(suffix, 1)}
		if err := decode(value, &s, store.KindCorrupt, "segment row"); err != nil {
			return false, err
		}
		out = append(out, s)
		return false, nil
	})
	return out, err
}

// checkClean refuses a volume without an owner whose journal holds more than the
// rows. An owner answers for its journal itself.
func (v view) checkClean(b Branch, r *branchRec) error {
	if r.owner != "" {
		return nil
	}
	flushed, err := v.journalFlushed(b, r)
	if err == nil && !flushed {
		err = refuse(store.KindConflict, ReasonUnflushed, "claim it and replay its journal first", "%v", b)
	}
	return err
}

// journalFlushed reports whether the rows have all that the volume's segments can hold.
func (v view) journalFlushed(b Branch, r *branchRec) (bool, error) {
	segments, err := v.segments(b)
	for _, s := range segments {
		if !s.Sealed || s.End > r.flushed {
			return false, err
		}
	}
	return err == nil, err
}
