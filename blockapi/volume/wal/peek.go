package wal

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Peek finds the records of a log whose rows cannot be changed, to replay them for reading. It
// needs one holder of each segment, and finds every certain record.
//
// cfg.Epoch must be the one after the owner's. The holders then refuse the owner, which can make no
// further record certain: that takes all holders of a segment, or a change of the rows.
//
// spread is the LSN up to which the rows and the holders show the records to be spread. Marks among
// the records may show more.
func Peek(ctx context.Context, cfg *Config, u *machine.Unowned) (_ *Recovered, spread machine.LSN, _ error) {
	t := &u.Takeover
	r := &Recovered{cfg: cfg, flushed: t.Volume.Flushed, sealed: t.Volume.Sealed, segments: t.Segments}
	s := newSurvey(cfg, t)
	s.peeking = true
	if slices.ContainsFunc(s.segments, cfg.restored) {
		return nil, 0, store.Errorf(store.KindUnavailable, "read journal", "%v has not been opened since the restore", cfg.Branch)
	}
	if err := s.run(ctx); err != nil {
		return nil, 0, err
	}
	r.End = r.plan(s)
	if r.End < u.End {
		return nil, 0, store.Errorf(store.KindUnavailable, "read journal", "the journal replicas of %v that respond lack flushed writes", cfg.Branch)
	}
	r.Lost = r.End
	return r, r.spread(), nil
}

// showsCertain reports whether the answers have the certain records of a segment.
func (s *survey) showsCertain(x *machine.Segment) bool {
	return slices.ContainsFunc(x.Holders, func(id uint32) bool {
		h, ok := s.find(id, x.Number)
		return ok && (!x.Sealed || h.Last >= uint64(x.End))
	})
}
