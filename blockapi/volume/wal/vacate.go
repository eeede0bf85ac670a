package wal

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// vacateEvery is how often a log looks whether one of its holders is drained, lost or unsuitable,
// or more holders are available than its segments have.
const vacateEvery = 2 * time.Second

// toLeave returns the holders that the log should not have segments on.
func (l *Log) toLeave() []uint32 {
	return slices.Concat(l.cfg.Journals.Leaving(), l.cfg.Journals.Unsuitable())
}

// pastLeavingLocked returns the first spare from which on no segment has one of the leaving
// holders or fewer than width holders, and whether the present one or a spare before that has.
func (l *Log) pastLeavingLocked(leaving []uint32, width int) (first int, found bool) {
	leaves := func(id uint32) bool { return slices.Contains(leaving, id) }
	unfit := func(holders []uint32) bool { return len(holders) < width || slices.ContainsFunc(holders, leaves) }
	for i, s := range l.mu.spares {
		if unfit(s.holders) {
			first = i + 1
		}
	}
	s := l.presentLocked()
	return first, first > 0 || s != nil && unfit(s.holders)
}

func (l *Log) mustVacate() bool {
	if l.hasUnfit(l.toLeave(), 0) {
		return true
	}
	if !l.hasUnfit(nil, machine.MaxHolders) {
		return false
	}
	now, err := l.cfg.Journals.Place(1)
	return err == nil && l.hasUnfit(nil, len(now[0]))
}

func (l *Log) hasUnfit(leaving []uint32, width int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, found := l.pastLeavingLocked(leaving, width)
	return found
}

// vacate goes on behind all segments that have a leaving holder or too few, unless records would
// be acknowledged on fewer holders there although more stay in the cluster.
func (l *Log) vacate(context.Context) error {
	if !l.mustVacate() {
		return nil
	}
	// The holders of a spare may have died unnoticed: then the log ends up with these.
	now, err := l.cfg.Journals.Place(1)
	if err != nil {
		return err
	}
	leaving := l.cfg.Journals.Leaving()
	staying := slices.DeleteFunc(slices.Clone(l.cfg.Journals.Holders()), func(id uint32) bool { return slices.Contains(leaving, id) })
	toLeave := l.toLeave()
	l.mu.Lock()
	defer l.mu.Unlock()
	first, found := l.pastLeavingLocked(toLeave, len(now[0]))
	s := l.presentLocked()
	if !found || s == nil || l.mu.err != nil {
		return nil
	}
	least := enough(min(len(s.holders), len(staying)))
	if len(now[0]) < least {
		return nil
	}
	l.beginBestLocked(first, least)
	l.watchLocked() // an idle log would not hear that holders which failed are back
	return nil
}
