package raftgroup

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/store"
)

// Early elections. Raft elects a leader once a majority has timed out, each voter at a random time
// between one and three heartbeat timeouts. That wait is needless if the leader's host refuses
// connections, as after a crash of the process. The replica with the most advanced log then starts
// an election at once, provided that a majority finds the leader gone. This check replaces the
// pre-vote, so a replica that is cut off alone disturbs nobody. The election itself is Raft's.

// missesLeader reports whether this replica follows a leader whose heartbeat is overdue.
func (g *Group) missesLeader() bool {
	return g.raft.State() == raft.Follower && time.Since(g.raft.LastContact()) > g.h.opts.HeartbeatTimeout/3
}

// leaderGone reports whether this replica knows no leader, or its leader certainly does not lead.
// Silence proves nothing.
func (g *Group) leaderGone(ctx context.Context) bool {
	node, known := g.Leader()
	if !known || node == g.self.Node {
		return !known
	}
	ctx, cancel := context.WithTimeout(ctx, g.h.opts.HeartbeatTimeout/4)
	defer cancel()
	role, err := AskRole(ctx, g.h.opts.Fabric, node, g.id)
	return err == nil && role != Leads || store.ReasonOf(err) == store.ReasonRefused
}

// serveVacancy returns the standing of a replica that finds the leader gone and can vote.
func (t *transport) serveVacancy(ctx context.Context, from raft.ServerID, d *decoder, req *fabric.Message) (*fabric.Message, error) {
	if err := t.g.usable(); err != nil {
		return nil, err
	}
	if !t.g.leaderGone(ctx) {
		return nil, t.g.unavailable("the group has a leader")
	}
	return t.serveStanding(ctx, from, d, req)
}

// succeed starts an election if the leader is gone and this replica is first in line.
func (g *Group) succeed() {
	before, err := g.Standing()
	if err != nil || g.usable() != nil || !hasVoter(g.configuration(), g.self) || !g.leaderGone(g.ctx) {
		return
	}
	voters := g.otherVoters()
	agreeing := g.surveyBy(g.ctx, rpc.RaftVacancy, voters)
	if 2*(len(agreeing)+1) <= len(voters)+1 {
		return
	}
	for id, s := range agreeing {
		if s.Term > before.Term || cmp.Or(s.Compare(before), cmp.Compare(id, g.self.serverID())) > 0 {
			return
		}
	}
	if g.raft.CurrentTerm() == before.Term && g.missesLeader() {
		g.log.Info("the leader is gone; starting an election")
		g.startElection()
	}
}
