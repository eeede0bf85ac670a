package raftgroup

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Self returns the member that this replica is, without its vote.
func (g *Group) Self() Member { return g.self }

// Force makes this replica and its voters on the given nodes the group's only members, without
// a majority. This replica's log becomes the group's history.
//
// It is safe only if no other member can reach these ever again. expected is the standing by
// which the caller chose this replica, and term must be above that of every surviving replica.
// The change is one log entry, so a crash leaves it done or not done. A command, if there is one,
// goes into the entry before it: the new voters apply it before any command of theirs.
func (g *Group) Force(ctx context.Context, expected Standing, term uint64, nodes []placement.NodeID, command []byte) error {
	own, err := g.Standing()
	if err != nil {
		return err
	}
	if own.Compare(expected) != 0 || own.Term >= term {
		return store.Errorf(store.KindConflict, "force voters", "the log of group %d changed meanwhile", g.id)
	}
	self := g.self.serverID()
	conf := raft.Configuration{Servers: []raft.Server{{ID: self, Address: raft.ServerAddress(self)}}}
	for _, m := range g.Members() {
		if id := m.serverID(); m.Voter && m.Node != g.self.Node && slices.Contains(nodes, m.Node) {
			conf.Servers = append(conf.Servers, raft.Server{ID: id, Address: raft.ServerAddress(id)})
		}
	}
	var entries []*raft.Log
	if len(command) > MaxCommand {
		return store.Errorf(store.KindTooLarge, "force voters", "a command of %d bytes; the limit is %d", len(command), MaxCommand)
	} else if len(command) > 0 {
		data := appendCommand(appendEntryHeader(nil, 0, 1), &Command{Data: command}) // group time stays as it is
		entries = append(entries, &raft.Log{Index: own.LastIndex + 1, Term: term, Type: raft.LogCommand, Data: data})
	}
	entry := &raft.Log{Index: own.LastIndex + uint64(len(entries)) + 1, Term: term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(conf)}
	err = g.appendLocally(ctx, &raft.AppendEntriesRequest{
		Term: term, PrevLogEntry: own.LastIndex, PrevLogTerm: own.LastTerm, Entries: append(entries, entry),
	})
	if err != nil {
		return err
	}
	g.h.opts.Killpoint.At("recover/forced")
	g.log.Warn("recovery replaced the voters of the group", "voters", len(conf.Servers), "index", entry.Index)
	g.tasks.run(func() { g.campaign(0) })
	return nil
}

// ApplyLog commits this replica's whole log without a majority, and returns when the rows have its
// commands. It prepares [Group.Force], and is safe under the same conditions.
func (g *Group) ApplyLog(ctx context.Context, expected Standing) error {
	own, err := g.Standing()
	if err != nil {
		return err
	}
	if own.Compare(expected) != 0 {
		return store.Errorf(store.KindConflict, "apply log", "the log of group %d changed meanwhile", g.id)
	}
	last, err := g.lastCommand(own.LastIndex)
	if err != nil || last <= g.fsm.pos.Load().index {
		return err
	}
	err = g.appendLocally(ctx, &raft.AppendEntriesRequest{
		Term: own.Term, PrevLogEntry: own.LastIndex, PrevLogTerm: own.LastTerm, LeaderCommitIndex: own.LastIndex,
	})
	for err == nil && g.fsm.pos.Load().index < last {
		err = g.usable()
		if err == nil {
			err = retry.Sleep(ctx, 5*time.Millisecond)
		}
	}
	return err
}

// lastCommand returns the last unapplied entry up to an index that has commands, or 0. Raft does
// not hand the empty entry of a new leader to the rows.
func (g *Group) lastCommand(index uint64) (uint64, error) {
	for ; index > g.fsm.pos.Load().index; index-- {
		var l raft.Log
		if err := g.logs.GetLog(index, &l); err != nil || l.Type == raft.LogCommand {
			return index, err
		}
	}
	return 0, nil
}
