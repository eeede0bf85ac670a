package raftgroup

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// announcement is a learner that does not exist. The configuration contains it from before a
// change of voters is proposed until that change is committed.
//
// Half of the voters rely on being part of every majority (see minority.go). A change that they
// have not received would end that: without one of them, the other three of six are a majority
// of five. The announcement is committed first, so every half has either seen it or can be sure
// that the voters are unchanged.
var announcement = serverID(0, Incarnation{})

func announces(c raft.Configuration) bool {
	return slices.ContainsFunc(c.Servers, func(s raft.Server) bool { return s.ID == announcement })
}

// ChangingVoters reports whether a change of voters is announced. The newest configuration of
// this replica may then not be the one that commits entries.
func (g *Group) ChangingVoters() bool { return announces(g.configuration()) }

// configuration returns the newest configuration, which may not be committed yet.
func (g *Group) configuration() raft.Configuration { return g.raft.GetConfiguration().Configuration() }

// changeVoters runs a change of voters between an announcement and its withdrawal. If the
// leader fails in between, [Group.Reconcile] on the next one withdraws the announcement.
//
// fn must make its change conditional on the configuration with index announced. Raft can run a
// queued change after its caller has given up, and it must not follow the withdrawal.
func (g *Group) changeVoters(ctx context.Context, fn func(announced uint64, enqueue time.Duration) raft.Future) error {
	var announce raft.IndexFuture
	err := g.change(ctx, func(d time.Duration) raft.Future {
		announce = g.raft.AddNonvoter(announcement, raft.ServerAddress(announcement), 0, d)
		return announce
	})
	if err != nil {
		return err
	}
	g.h.opts.Killpoint.At("voters/announced")
	if err := g.change(ctx, func(d time.Duration) raft.Future { return fn(announce.Index(), d) }); err != nil {
		return err
	}
	g.h.opts.Killpoint.At("voters/changed")
	if err := g.withdraw(ctx); err != nil {
		g.log.Debug("the announcement of a change of voters is left to the next leader", "err", err)
	}
	return nil
}

// withdraw removes the announcement.
func (g *Group) withdraw(ctx context.Context) error {
	return g.change(ctx, func(d time.Duration) raft.Future { return g.raft.RemoveServer(announcement, 0, d) })
}
