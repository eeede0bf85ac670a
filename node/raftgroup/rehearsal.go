package raftgroup

import (
	"bytes"

	"github.com/hashicorp/raft"
)

// maxUndecided bounds the entries that are rehearsed. A leader has only a few under way. A
// restarted replica can have many more unapplied, until it has compared its log with the others.
const maxUndecided = 64

// Forker is an Applier that can try commands out. Without that, a replica serves no reads while
// it has undecided entries.
type Forker interface {
	// Fork returns an applier that shares no state with this one, and whose commands have no effect
	// outside their transaction. Fork may be called by any goroutine.
	Fork() Applier
}

// rehearsal holds what the entries that are not known to be committed would do. It never changes.
type rehearsal struct {
	from           uint64 // the position of the rows
	last, lastTerm uint64 // of the log

	// states has a Pebble batch for each entry with commands: its changes, and those of the entries
	// before it. An entry is committed as a whole, so there are no states in between.
	states  [][]byte
	columns [256]bool // those that the entries write to
}

// undecided returns the rehearsal of the entries that follow a snapshot, or nil if there are none.
func (g *Group) undecided(snap *Snapshot, own Standing) (*rehearsal, error) {
	pos, _, err := readPosition(snap.r, g.id)
	if err != nil || pos.index >= own.LastIndex {
		return nil, err
	}
	r := g.outage.rehearsed.Load()
	if r != nil && r.from == pos.index && r.last == own.LastIndex && r.lastTerm == own.LastTerm {
		return r, nil
	}
	entries, err := g.undecidedCommands(pos.index, own)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	r = &rehearsal{from: pos.index, last: own.LastIndex, lastTerm: own.LastTerm}
	// A command that fails here would halt the replica, but only once it is committed.
	if g.rehearse(r, snap, pos, entries) != nil || g.checkRowsAt(pos.index) != nil {
		return nil, errUndecided(g.id)
	}
	g.outage.rehearsed.Store(r)
	return r, nil
}

// undecidedCommands returns the data of the command entries from after an index to the log's end.
func (g *Group) undecidedCommands(after uint64, own Standing) (commands [][]byte, err error) {
	if own.LastIndex > after+maxUndecided {
		return nil, errUndecided(g.id)
	}
	entries, err := g.entries(after, own.LastIndex)
	if err != nil {
		return nil, errUndecided(g.id)
	}
	now, err := g.Standing()
	if err != nil || now.Compare(own) != 0 { // the entries may be of two logs
		return nil, errUndecided(g.id)
	}
	for _, l := range entries {
		switch l.Type {
		case raft.LogConfiguration:
			return nil, errUndecided(g.id)
		case raft.LogCommand:
			commands = append(commands, l.Data)
		}
	}
	return commands, nil
}

// rehearse applies entries to a batch that is never committed, and records its states in r.
func (g *Group) rehearse(r *rehearsal, snap *Snapshot, pos position, entries [][]byte) error {
	forker, ok := g.fsm.app.(Forker)
	if !ok {
		return errUndecided(g.id)
	}
	replies, err := loadDedupe(snap.r, g.id)
	if err != nil {
		return err
	}
	fork := &fsm{h: g.h, id: g.id, app: forker.Fork(), dedupe: replies}
	err = fork.app.Restored(storedRows{snap.groupRows})
	if err != nil {
		return err
	}
	b := g.h.db.NewIndexedBatch()
	defer b.Close()
	tx := newTxn(g.id, b, columnEnds{})
	for _, entry := range entries {
		_, err := fork.applyEntry(b, tx, &pos, entry)
		if err != nil {
			return err
		}
		r.states = append(r.states, bytes.Clone(b.Repr()))
	}
	for change := range fork.changes(b) {
		last := change.Key[0]
		if len(change.End) > 0 {
			last = change.End[0]
		}
		for column := int(change.Key[0]); column <= int(last); column++ {
			r.columns[column] = true
		}
	}
	return nil
}

// checkRowsAt fails if the rows are no longer at an index. A batch reads through to the current
// rows and not to a snapshot, so what it showed counts only if they have not moved.
func (g *Group) checkRowsAt(index uint64) error {
	pos, _, err := readPosition(g.h.db, g.id)
	if err == nil && pos.index != index {
		return g.unavailable("entries were applied during the read")
	}
	return err
}
