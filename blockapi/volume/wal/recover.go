package wal

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// readBytes is how much is read of a journal at a time, about.
const readBytes = 4 << 20

// Recovered is the log that earlier owners left.
type Recovered struct {
	// End is the last LSN. Behind Lost records are missing, which were on retired
	// disks only or were truncated; the volume must be flushed up to End before it takes a write, or
	// the next recovery would stop there.
	End, Lost machine.LSN

	cfg      *Config
	flushed  machine.LSN
	sealed   machine.LSN       // where the rows had the end of the last sealed segment
	durable  machine.LSN       // from there on, fewer holders than should be have the records
	number   uint32            // of the last segment
	segments []machine.Segment // all of them, sealed
	parts    []part
	marked   machine.LSN // by the records that were replayed
}

// part is a run of records that a segment has.
type part struct {
	segment *machine.Segment
	start   machine.LSN // of the segment
	from    machine.LSN
	upto    machine.LSN
	sources []source // who has it, the one with most first
}

// source is a holder that answered.
type source struct {
	id   uint32
	held store.HeldSegment
}

// Recover finds the end of a log whose volume was claimed with the epoch of cfg,
// makes sure that it stays there, and seals all its segments. Any number of
// recoveries may break off; the next one comes to an end that has all the
// acknowledged records too. If some may be lost, because too many holders lost their power
// or were retired, or the rows were restored, the volume is impaired from then on,
// until a user says otherwise.
func Recover(ctx context.Context, cfg *Config, t *machine.Takeover) (*Recovered, error) {
	r := &Recovered{cfg: cfg, flushed: t.Volume.Flushed, sealed: t.Volume.Sealed, segments: t.Segments}
	if n := len(t.Segments); n > 0 {
		r.number = t.Segments[n-1].Number
	}
	s := newSurvey(cfg, t)
	if err := s.run(ctx); err != nil {
		return nil, err
	}
	// The next recovery would not notice: it finds what this one seals.
	if !s.sure() || slices.ContainsFunc(s.segments, cfg.restored) {
		if err := impair(ctx, cfg); err != nil {
			return nil, err
		}
	}
	r.Lost = r.plan(s)
	r.End = max(r.Lost, t.Volume.Sealed)
	r.durable = r.End
	for i := range r.parts {
		if err := r.parts[i].complete(ctx, cfg); err != nil {
			if store.ReasonOf(err) == store.ReasonFenced {
				return nil, lost(cfg, err)
			}
			// One copy is enough to serve from. It is flushed at once.
			r.durable = min(r.durable, r.parts[i].from-1)
		}
	}
	return r, r.seal(ctx)
}

// impair tells whoever looks at the volume that it may lack its last writes.
func impair(ctx context.Context, cfg *Config) error {
	yes := true
	return cfg.Rows.SetVolume(ctx, cfg.Family, &machine.SetVolume{Branch: cfg.Branch, Impaired: &yes})
}

// plan finds the records behind the flushed LSN, segment by segment, and returns
// where they end. LSNs of an epoch mean one record, whichever segment has it, so a
// segment's end is where the next one goes on, or where the longest replica ends.
func (r *Recovered) plan(s *survey) machine.LSN {
	end := r.flushed
	for i := range s.segments {
		x := &s.segments[i]
		p := part{segment: x, from: end + 1}
		for _, id := range x.Holders {
			h, ok := s.find(id, x.Number)
			if ok && h.Start <= uint64(end+1) {
				p.sources = append(p.sources, source{id, h})
			}
		}
		slices.SortStableFunc(p.sources, func(a, b source) int { return cmp.Compare(b.held.Last, a.held.Last) })
		if len(p.sources) > 0 {
			p.upto = machine.LSN(p.sources[0].held.Last)
			p.start = machine.LSN(p.sources[0].held.Start)
		}
		if x.Sealed {
			p.upto = min(p.upto, x.End)
		}
		if p.upto > end {
			end = p.upto
			r.parts = append(r.parts, p)
		}
	}
	return end
}

// complete puts the part on the disks of as many holders as a record must be on.
func (p *part) complete(ctx context.Context, cfg *Config) error {
	if p.segment.Sealed {
		return nil
	}
	var err error
	left := enough(len(p.segment.Holders))
	for _, to := range p.sources {
		if err = p.copyTo(ctx, cfg, &to); err == nil {
			left--
		}
		if left == 0 || store.ReasonOf(err) == store.ReasonFenced {
			return err
		}
	}
	return cmp.Or(err, error(store.Errorf(store.KindUnavailable, "complete journal", "%d more journal replicas are needed", left)))
}

// copyTo gives a holder the records that it lacks and makes it sync them.
func (p *part) copyTo(ctx context.Context, cfg *Config, to *source) error {
	next := max(machine.LSN(to.held.Last)+1, p.start)
	seg := cfg.segment(p.segment.Number, p.start)
	for next <= p.upto {
		rs, err := p.read(ctx, cfg, next)
		if err != nil {
			return err
		}
		err = cfg.Journals.Append(ctx, to.id, seg, cfg.Epoch, rs.Records)
		next += machine.LSN(len(rs.Records))
		rs.Release()
		if err != nil {
			return err
		}
	}
	if _, err := cfg.Journals.Sync(ctx, to.id); err != nil {
		return err
	}
	// Its machine may have gone down since it was fenced.
	held, err := cfg.Journals.Fence(ctx, to.id, cfg.log(), cfg.Epoch)
	if err == nil && !slices.ContainsFunc(held, func(h store.HeldSegment) bool {
		return h.Number == p.segment.Number && h.Last >= uint64(p.upto)
	}) {
		err = store.Errorf(store.KindConflict, "complete journal", "journal replica %d has lost records", to.id)
	}
	return err
}

// read reads records of the part from lsn on, from whoever can.
func (p *part) read(ctx context.Context, cfg *Config, lsn machine.LSN) (*store.Records, error) {
	var err error
	for _, from := range p.sources {
		if from.held.Last < uint64(lsn) {
			break
		}
		var rs *store.Records
		if rs, err = cfg.Journals.Read(ctx, from.id, cfg.log(), p.segment.Number, uint64(lsn), readBytes); err != nil {
			continue
		}
		if len(rs.Records) > 0 {
			rs.Records = rs.Records[:min(len(rs.Records), int(p.upto-lsn+1))]
			return rs, nil
		}
		rs.Release()
	}
	return nil, cmp.Or(err, error(store.Errorf(store.KindUnavailable, "read journal", "%v LSN %d is not where it was", cfg.Branch, lsn)))
}

// seal fixes the ends of the segments that have none, in order.
func (r *Recovered) seal(ctx context.Context) error {
	end := r.flushed
	for i := range r.segments {
		x := &r.segments[i]
		for _, p := range r.parts {
			if p.segment.Number == x.Number {
				end = p.upto
			}
		}
		if x.Sealed {
			end = max(end, x.End)
			continue
		}
		x.Sealed, x.End = true, max(end, r.sealed)
		err := r.cfg.Rows.Seal(ctx, r.cfg.Family, &machine.Seal{Branch: r.cfg.Branch, Epoch: r.cfg.Epoch, Number: x.Number, End: x.End})
		if err != nil {
			return err
		}
	}
	return nil
}

// Replay calls f for each record behind the flushed LSN, in order. f takes it over.
func (r *Recovered) Replay(ctx context.Context, freed func(int64), f func(*Record) error) error {
	for i := range r.parts {
		p := &r.parts[i]
		for next := p.from; next <= p.upto; {
			rs, err := p.read(ctx, r.cfg, next)
			if err != nil {
				return err
			}
			for i := range rs.Records {
				x, err := r.cfg.decodeRecord(&rs.Records[i], freed)
				if err == nil {
					r.marked = max(r.marked, x.marks())
					err = f(x)
				}
				if err != nil {
					rs.Release()
					return err
				}
			}
			next += machine.LSN(len(rs.Records))
			rs.Release()
		}
	}
	return nil
}
