package wal

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// rowsDelay is how long to wait after the rows could not be changed.
	rowsDelay = 200 * time.Millisecond
	// dropTimeout bounds a Drop; a holder that does not answer is told with the
	// next.
	dropTimeout = 5 * time.Second
)

// keep does what needs the rows: it registers segments ahead, seals those that
// have ended, and trims those that are flushed. No write waits for it.
func (l *Log) keep() {
	tick := time.NewTicker(vacateEvery)
	defer tick.Stop()
	defer l.cfg.Task.Done()
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-l.chores:
		case <-tick.C:
			l.audit()
			if !l.mustVacate() {
				continue
			}
		}
		for l.chore(l.ctx) != nil && retry.Sleep(l.ctx, rowsDelay) == nil {
		}
	}
}

// chore does all there is to do now.
func (l *Log) chore(ctx context.Context) error {
	var first error
	for _, f := range []func(context.Context) error{l.seal, l.trim, l.register, l.vacate} {
		err := f(ctx)
		first = cmp.Or(first, err)
		switch store.ReasonOf(err) {
		case machine.ReasonEpoch:
			l.mu.Lock()
			l.lostLocked(err)
			l.mu.Unlock()
		case machine.ReasonLimit: // there is room when older segments are flushed
			l.cfg.Urge()
		}
	}
	if store.Is(first, store.KindNoSpace) {
		l.cfg.Task.Done() // writes are flushed instead, and the flusher reports its own failures
	} else {
		l.cfg.Task.Note(first)
	}
	return first
}

// register sees to it that there are enough segments ahead, and that they are as
// good as those that could be had now.
func (l *Log) register(ctx context.Context) error {
	found, err := l.cfg.Journals.Place(places)
	l.noteRoom(store.Is(err, store.KindNoSpace))
	if err != nil {
		return err
	}
	var segments [][]uint32
	for i := l.goodSpares(found[0]); i < ahead; i++ {
		segments = append(segments, found[i%len(found)])
	}
	if len(segments) == 0 {
		return nil
	}
	first, err := l.cfg.Rows.Register(ctx, l.cfg.Family, &machine.Register{Branch: l.cfg.Branch, Epoch: l.cfg.Epoch, Segments: segments})
	if err != nil {
		return err
	}
	added, err := l.missed(ctx, first)
	if err != nil {
		return err
	}
	for i, holders := range segments {
		added = append(added, spare{first + uint32(i), holders})
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.spares = append(l.mu.spares, added...)
	l.mu.number = added[len(added)-1].number
	l.chooseLocked()
	return nil
}

// goodSpares counts the spares that are worth as much as one with these holders, and
// that vacate will not pass over.
func (l *Log) goodSpares(holders []uint32) (n int) {
	leaving := l.toLeave()
	l.mu.Lock()
	defer l.mu.Unlock()
	first, _ := l.pastLeavingLocked(leaving, len(holders))
	for _, s := range l.mu.spares[first:] {
		if l.worthLocked(s.holders) >= l.worthLocked(holders) {
			n++
		}
	}
	return min(n, ahead)
}

// missed returns the segments before first that a Register made whose reply was
// lost, or not waited for.
func (l *Log) missed(ctx context.Context, first uint32) (out []spare, err error) {
	l.mu.Lock()
	known := l.mu.number
	l.mu.Unlock()
	if first == known+1 {
		return nil, nil
	}
	t, err := l.cfg.Rows.Volume(ctx, l.cfg.Family, l.cfg.Branch)
	if err != nil {
		return nil, err
	}
	for _, s := range t.Segments {
		if s.Number > known && s.Number < first {
			out = append(out, spare{s.Number, s.Holders})
		}
	}
	return out, nil
}

// seal tells the rows where segments end, in order, once their records are on
// disks: what the rows say is there must be found after any crash.
func (l *Log) seal(ctx context.Context) error {
	for {
		s := l.unsealed()
		if s == nil {
			return nil
		}
		err := l.cfg.Rows.Seal(ctx, l.cfg.Family, &machine.Seal{Branch: l.cfg.Branch, Epoch: l.cfg.Epoch, Number: s.Number, End: s.end})
		if err != nil && !store.Is(err, store.KindNotFound) { // sealed already, and the reply was lost
			return err
		}
		l.mu.Lock()
		s.sealed = true
		l.certifyLocked()
		l.mu.Unlock()
	}
}

func (l *Log) unsealed() *segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.mu.segments {
		if !s.sealed && s.end <= l.mu.durable {
			return s
		}
		if !s.sealed {
			break
		}
	}
	return nil
}

// trim drops the segments that are flushed, first the rows and then what the
// holders have.
func (l *Log) trim(ctx context.Context) error {
	l.mu.Lock()
	flushed := 0
	for _, s := range l.mu.segments {
		if !s.sealed || s.end > l.mu.flushed {
			break
		}
		flushed++
	}
	l.mu.Unlock()
	if flushed == 0 {
		return nil
	}
	if _, err := l.cfg.Rows.Trim(ctx, l.cfg.Family, &machine.Trim{Branch: l.cfg.Branch, Epoch: l.cfg.Epoch}); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.mu.segments[:flushed] {
		for _, id := range s.holders {
			l.mu.owed[id] = s.Number
		}
	}
	l.mu.segments = append([]*segment(nil), l.mu.segments[flushed:]...)
	for id, h := range l.mu.holders {
		if !h.sending && !h.syncing && !l.usedLocked(h) {
			h.cancel()
			delete(l.mu.holders, id)
		}
	}
	for id, upto := range l.mu.owed {
		l.calls.Go(func() { l.drop(ctx, id, upto) })
	}
	return nil
}

// usedLocked reports whether it matters how a holder is.
func (l *Log) usedLocked(h *holder) bool {
	for _, s := range l.mu.spares {
		if slices.Contains(s.holders, h.id) {
			return true
		}
	}
	for _, s := range l.mu.segments {
		if slices.Contains(s.holders, h.id) {
			return true
		}
	}
	return false
}

func (l *Log) drop(ctx context.Context, holder, upto uint32) {
	ctx, cancel := context.WithTimeout(ctx, dropTimeout)
	defer cancel()
	if l.cfg.Journals.Drop(ctx, holder, l.cfg.log(), upto) != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.mu.owed[holder] == upto {
		delete(l.mu.owed, holder)
	}
}

// GiveUp seals and trims all segments of a log that is stopped and flushed whole. When
// it returns without an error, the rows name none any more.
func (l *Log) GiveUp(ctx context.Context) error {
	broken, err := l.missed(ctx, math.MaxUint32) // a Register may have been under way
	if err != nil {
		return err
	}
	l.mu.Lock()
	for _, s := range append(l.mu.spares, broken...) {
		l.mu.segments = append(l.mu.segments, &segment{Segment: l.cfg.segment(s.number, 0), holders: s.holders, end: maxLSN})
	}
	l.mu.spares = nil
	for _, s := range l.mu.segments {
		s.end = min(s.end, l.mu.last)
	}
	l.mu.Unlock()
	err = l.seal(ctx)
	if err == nil {
		err = l.trim(ctx)
	}
	// Nobody can open the volume meanwhile. What a silent holder keeps is dropped when the family is tidied.
	l.settle(maxSilence)
	return err
}
