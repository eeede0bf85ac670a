package raftgroup

import (
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
)

// checkedLog is the raft.LogStore of a replica: its [logStore], behind the checks of invariants.go.
//
// It also makes up for a cache. hashicorp/raft remembers its last entry, and updates that only
// when it has stored new entries. After it has removed entries, for a conflict or a snapshot, it
// looks for them in the store, and would reject every append because they are missing.
type checkedLog struct {
	*logStore
	g *Group

	// removedTo is the entry that Raft takes for its last although it was removed, or 0.
	removedTo atomic.Uint64
}

// GetLog implements raft.LogStore. To a follower, a removed entry has term 0. That conflicts
// with every entry of the leader, so Raft replaces it.
func (s *checkedLog) GetLog(index uint64, l *raft.Log) error {
	if index <= s.removedTo.Load() && index > s.lastKept() && s.g.raft.State() != raft.Leader {
		*l = raft.Log{Index: index}
		return nil
	}
	return s.logStore.GetLog(index, l)
}

// lastKept returns the last entry that the log or the rows contain.
func (s *checkedLog) lastKept() uint64 {
	last, _ := s.end()
	return max(last, s.g.fsm.pos.Load().index)
}

// StoreLog implements raft.LogStore.
func (s *checkedLog) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. Entries that replace removed ones wait for the disk
// however long it takes: after an error Raft would vote and lead with a log that it no longer has.
func (s *checkedLog) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return nil
	}
	if err := s.g.checkEntries(logs); err != nil {
		return err
	}
	s.g.noteStoring(logs[0])
	replacing := s.removedTo.Load() != 0 && !createdHere(logs[0])
	for {
		err := s.logStore.StoreLogs(logs)
		if err == nil {
			s.removedTo.Store(0)
			return nil
		}
		if !replacing || s.h.dead() {
			return err
		}
		if retry.Sleep(s.g.ctx, s.h.opts.HeartbeatTimeout/10) != nil {
			return err
		}
	}
}

// DeleteRange implements raft.LogStore. An applied entry is never replaced.
func (s *checkedLog) DeleteRange(lo, hi uint64) error {
	first, _ := s.FirstIndex()
	last, _ := s.end()
	switch applied := s.g.fsm.pos.Load().index; {
	case last == 0: // nothing is left to remove
		return nil
	case hi < last: // a prefix
		return s.logStore.DeleteRange(lo, hi)
	case lo > first && lo <= applied:
		return s.g.violated("entry %d would be replaced, although the entries up to %d are applied", lo, applied)
	}
	if err := s.logStore.DeleteRange(lo, hi); err != nil {
		return err
	}
	s.removedTo.Store(hi)
	return nil
}

// dropSupersededLog removes a log from before the last snapshot that was installed. Such a log
// stays on disk until the next append, and may contain entries that were never committed.
func (g *Group) dropSupersededLog() error {
	pos := g.fsm.pos.Load()
	first, _ := g.logs.FirstIndex()
	last, _ := g.logs.end()
	if last == 0 || first > pos.index {
		return nil
	}
	if last >= pos.index {
		var l raft.Log
		if err := g.logs.GetLog(pos.index, &l); err != nil || l.Term == pos.term {
			return err
		}
	}
	return g.logs.DeleteRange(first, last)
}
