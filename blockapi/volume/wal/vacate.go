package wal

import (
	"context"
	"slices"
	"time"
)

// vacateEvery is how often a log looks whether one of its holders is being drained.
const vacateEvery = 2 * time.Second

// pastLeavingLocked returns the first spare from which on no segment has one of the leaving
// holders, and whether the present one or a spare before that has.
func (l *Log) pastLeavingLocked(leaving []uint32) (first int, found bool) {
	leaves := func(id uint32) bool { return slices.Contains(leaving, id) }
	for i, s := range l.mu.spares {
		if slices.ContainsFunc(s.holders, leaves) {
			first = i + 1
		}
	}
	s := l.presentLocked()
	return first, first > 0 || s != nil && slices.ContainsFunc(s.holders, leaves)
}

func (l *Log) mustVacate() bool {
	leaving := l.cfg.Journals.Leaving()
	l.mu.Lock()
	defer l.mu.Unlock()
	_, found := l.pastLeavingLocked(leaving)
	return found
}

// vacate goes on behind all segments that have a leaving holder, unless records would be
// acknowledged on fewer holders there although more stay in the cluster.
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
	l.mu.Lock()
	defer l.mu.Unlock()
	first, found := l.pastLeavingLocked(leaving)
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
