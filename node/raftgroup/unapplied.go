package raftgroup

import (
	"iter"

	"github.com/hashicorp/raft"
)

// Unapplied returns the commands of the replica's log that a snapshot of its rows lacks. Without a
// quorum, any of them may have been acknowledged. An error ends the sequence.
func (g *Group) Unapplied(snap *Snapshot) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		pos, _, err := readPosition(snap.r, g.id)
		if err != nil {
			yield(nil, err)
			return
		}
		own, err := g.Standing()
		if err != nil {
			yield(nil, err)
			return
		}
		for index := pos.index + 1; index <= own.LastIndex; index++ {
			commands, err := g.commandsAt(index)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, c := range commands {
				if !yield(c.Data, nil) {
					return
				}
			}
		}
	}
}

func (g *Group) commandsAt(index uint64) ([]Command, error) {
	var l raft.Log
	err := g.logs.GetLog(index, &l)
	if err != nil || l.Type != raft.LogCommand || isRewind(l.Data) {
		return nil, err
	}
	_, commands, err := decodeEntry(l.Data)
	return commands, err
}
