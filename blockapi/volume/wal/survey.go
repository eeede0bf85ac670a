package wal

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// hedge is how long holders are waited for that are not needed: with them there
	// is less to copy.
	hedge = 50 * time.Millisecond
	// askAgain is how often a holder that failed is asked.
	askAgain = 200 * time.Millisecond
	// retiredAfter is how long a holder that is on no list is looked for before it
	// counts as given up: the list may be behind.
	retiredAfter = 10 * time.Second
)

// survey asks the holders of a log what they have, and fences it there.
type survey struct {
	cfg      *Config
	segments []machine.Segment // those that are not flushed
	answers  map[uint32][]store.HeldSegment
	retired  map[uint32]bool // taken out of service for good, with what they had
	failures sync.Map        // by holder, its last error
	peeking  bool            // one holder of each segment is enough; see [Peek]
}

func newSurvey(cfg *Config, t *machine.Takeover) *survey {
	s := &survey{cfg: cfg, answers: make(map[uint32][]store.HeldSegment), retired: make(map[uint32]bool)}
	end := t.Volume.Flushed
	for _, x := range t.Segments {
		if !x.Sealed || x.End > end { // else it is flushed, or empty
			s.segments = append(s.segments, x)
			end = max(end, x.End)
		}
	}
	return s
}

// Reach returns without an error if the log could be recovered now. With the epoch of its
// owner it takes nothing from that one.
func Reach(ctx context.Context, cfg *Config, t *machine.Takeover) error {
	return pastReaders(cfg, func(cfg *Config) error { return newSurvey(cfg, t).run(ctx) })
}

// ReachCertain is like [Reach], but does not wait for retired holders if the others have every
// certain record.
func ReachCertain(ctx context.Context, cfg *Config, t *machine.Takeover) error {
	return pastReaders(cfg, func(cfg *Config) error {
		s := newSurvey(cfg, t)
		s.retire()
		if err := s.run(ctx); err != nil {
			return err
		}
		if slices.ContainsFunc(s.segments, func(x machine.Segment) bool { return !s.showsCertain(&x) }) {
			return store.Errorf(store.KindUnavailable, "recover journal", "the journal replicas of %v that are left lack flushed writes", cfg.Branch)
		}
		return nil
	})
}

// pastReaders asks with the epoch of cfg, and with the next one if that is fenced.
func pastReaders(cfg *Config, ask func(*Config) error) error {
	err := ask(cfg)
	if store.ReasonOf(err) != machine.ReasonEpoch {
		return err
	}
	// [Peek] fences the owner without changing the rows, so there may be no newer owner. The next
	// epoch takes nothing from one.
	next := *cfg
	next.Epoch++
	return ask(&next)
}

type reply struct {
	holder uint32
	held   []store.HeldSegment
	err    error
}

// run returns when enough holders have answered, or nobody is left who could. It
// fails only with ctx, or if there is a newer owner.
func (s *survey) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // a call to a disk that hangs may go on for longer
	replies := make(chan reply)
	for _, id := range s.holders() {
		go s.ask(ctx, id, replies)
	}
	began := time.Now()
	tick := time.NewTicker(askAgain)
	defer tick.Stop()
	var enough <-chan time.Time
	for len(s.answers) < len(s.holders()) {
		if enough == nil && s.settled() {
			enough = time.After(hedge)
		}
		select {
		case <-enough:
			return nil
		case r := <-replies:
			if r.err != nil {
				return lost(s.cfg, r.err)
			}
			s.answers[r.holder] = r.held
		case <-tick.C:
			if time.Since(began) > retiredAfter {
				s.retire()
			}
		case <-ctx.Done():
			return s.missing(ctx.Err())
		}
	}
	return nil
}

func (s *survey) holders() (out []uint32) {
	for _, x := range s.segments {
		out = append(out, x.Holders...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// ask asks one holder until it answers.
func (s *survey) ask(ctx context.Context, id uint32, replies chan<- reply) {
	for {
		held, err := s.cfg.Journals.Fence(ctx, id, s.cfg.log(), s.cfg.Epoch)
		if err == nil || store.ReasonOf(err) == store.ReasonFenced {
			select {
			case replies <- reply{id, held, err}:
			case <-ctx.Done():
			}
			return
		}
		if ctx.Err() == nil {
			s.failures.Store(id, err)
		}
		if retry.Sleep(ctx, askAgain) != nil {
			return
		}
	}
}

// retire finds the holders that do not exist any more.
func (s *survey) retire() {
	there := s.cfg.Journals.Holders()
	for _, id := range s.holders() {
		if _, ok := s.answers[id]; !ok && !slices.Contains(there, id) {
			s.retired[id] = true
		}
	}
}

// find returns what a holder has of a segment; ok is false if it has not answered.
// That a segment was begun is never forgotten, so one that is not there was not.
func (s *survey) find(holder, segment uint32) (h store.HeldSegment, ok bool) {
	held, ok := s.answers[holder]
	for _, h := range held {
		if h.Number == segment {
			return h, true
		}
	}
	return store.HeldSegment{Number: segment, Whole: true}, ok
}

// settled reports whether the answers tell how far each segment goes.
func (s *survey) settled() bool {
	return !slices.ContainsFunc(s.segments, func(x machine.Segment) bool {
		settled, _ := s.segmentSettled(&x)
		return !settled
	})
}

// sure reports whether they have every acknowledged record.
func (s *survey) sure() bool {
	return !slices.ContainsFunc(s.segments, func(x machine.Segment) bool {
		_, sure := s.segmentSettled(&x)
		return !sure
	})
}

// segmentSettled: of n holders any n-enough+1 have one that has an acknowledged
// record, and keep the old owner from writing. A holder that lost records when its
// machine went down vouches only for what was synced; then all answers are wanted.
// A sealed segment is on the disk of each of those that have it to its end.
func (s *survey) segmentSettled(x *machine.Segment) (settled, sure bool) {
	if s.peeking {
		return s.showsCertain(x), false
	}
	whole, over := 0, 0
	for _, id := range x.Holders {
		h, ok := s.find(id, x.Number)
		switch {
		case ok && x.Sealed && h.Last >= uint64(x.End):
			return true, true
		case ok:
			over++
			if h.Whole && !x.Sealed {
				whole++
			}
		case s.retired[id]:
			over++
		}
	}
	sure = whole > len(x.Holders)-enough(len(x.Holders))
	return sure || over == len(x.Holders), sure
}

// missing is the error of a log that cannot be recovered now.
func (s *survey) missing(cause error) error {
	var ids []uint32
	for i := range s.segments {
		x := &s.segments[i]
		if settled, _ := s.segmentSettled(x); !settled {
			for _, id := range x.Holders {
				if _, ok := s.answers[id]; !ok {
					ids = append(ids, id)
				}
			}
		}
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	for _, id := range ids {
		failure, failed := s.failures.Load(id)
		if failed {
			cause = fmt.Errorf("%w; disk %d: %v", cause, id, failure)
		}
	}
	return &store.Error{
		Op: "recover journal", Kind: store.KindUnavailable, Resource: s.cfg.Branch.String(),
		Err:  fmt.Errorf("no response from the journals on disks %v: %w", ids, cause),
		Hint: "start their nodes, or retire disks that are permanently lost; writes that only those disks held are then lost",
	}
}
