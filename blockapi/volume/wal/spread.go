package wal

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// A record is spread if it and all records before it are on all holders of their segments, or
// sealed, or flushed. It is certain but for the sync. Every [Peek] finds a spread record, whichever
// holders it reaches, so only spread records may be returned by a read.
//
// One holder cannot tell whether the others have a record. So the owner appends marks, which say
// how far the log is spread.

// markBase is the offset of a mark of LSN 0. A mark is a zeroing of no bytes beyond any volume's end,
// so a replay that does not look for marks passes over it.
const markBase = maxOffset / 2

// Mark returns a record that says that the log is spread up to lsn. The caller holds a reference to it.
func Mark(lsn machine.LSN, freed func(cost int64)) *Record {
	return Zeroes(markBase+int64(min(lsn, markBase)), 0, freed)
}

// marks returns the LSN of a mark, or 0 for another record.
func (r *Record) marks() machine.LSN {
	if r.Len > 0 || r.Off < markBase {
		return 0
	}
	return machine.LSN(r.Off - markBase)
}

// Spread returns the last LSN that is spread.
func (l *Log) Spread() machine.LSN {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.mu.spread
}

// AwaitSpread returns when all records up to lsn are acknowledged and spread.
func (l *Log) AwaitSpread(ctx context.Context, lsn machine.LSN) error {
	err := l.Wait(ctx, lsn, false)
	if err != nil || l.Spread() >= lsn {
		return err
	}
	return l.Certain(ctx, lsn) // which also leaves a holder that has failed
}

// Send sends the records that nobody waits for.
func (l *Log) Send() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sendLocked()
}

// spreadLocked finds out how far the log is spread.
func (l *Log) spreadLocked() {
	spread := l.onAllLocked(l.mu.spread, (*replica).appended)
	if spread == l.mu.spread {
		return
	}
	l.mu.spread = spread
	if l.cfg.Spread != nil {
		l.cfg.Spread()
	}
}

// spread returns how far the rows and the holders that have answered show the log to be spread.
func (r *Recovered) spread() machine.LSN {
	spread := max(r.flushed, r.sealed)
	for _, p := range r.parts {
		if p.upto <= spread {
			continue
		}
		if len(p.sources) < len(p.segment.Holders) {
			break
		}
		shortest := machine.LSN(p.sources[len(p.sources)-1].held.Last)
		spread = max(spread, min(shortest, p.upto))
		if spread < p.upto {
			break
		}
	}
	return spread
}

// Marked returns the greatest LSN of the marks that [Recovered.Replay] has met.
func (r *Recovered) Marked() machine.LSN { return r.marked }

// Replicated reports whether any segment of the log has more than one holder.
func (l *Log) Replicated() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.mu.segments, func(s *segment) bool { return len(s.holders) > 1 })
}
