package raftgroup

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
)

// Reads without a majority. With an even number of voters, half of them overlap every majority,
// so the most advanced log in any half has every committed entry. docs/internals/quorum.md has
// the guarantee and its proof.

// outage is what a replica knows while its group has no leader.
type outage struct {
	checking, succeeding atomic.Bool
	// fellows are the voters that form a read quorum with this replica and are not ahead of it.
	// It is nil unless the last survey found that, and found no majority.
	fellows atomic.Pointer[[]raft.ServerID]
	// rehearsed is the last rehearsal of undecided entries, which all reads share.
	rehearsed atomic.Pointer[rehearsal]
}

// watchOutages checks each group that has no leader, misses it, or is led by a stalled replica here.
func (h *Host) watchOutages() {
	t := time.NewTicker(h.opts.HeartbeatTimeout / 4)
	defer t.Stop()
	for {
		select {
		case <-h.ctx.Done():
			return
		case <-t.C:
		}
		for _, g := range h.running() {
			g.yieldIfUnfit()
			g.saveCommitIfIdle()
			if _, id := g.raft.LeaderWithID(); id != "" {
				g.outage.fellows.Store(nil)
				g.outage.rehearsed.Store(nil)
				if g.missesLeader() && !g.outage.succeeding.Swap(true) {
					g.tasks.run(func() {
						defer g.outage.succeeding.Store(false)
						g.succeed()
					})
				}
			} else if !g.outage.checking.Swap(true) {
				g.tasks.run(func() {
					defer g.outage.checking.Store(false)
					g.outage.fellows.Store(g.checkOutage())
				})
			}
		}
	}
}

// fellows returns the other members of this replica's read quorum, or nil if it serves no reads.
func (g *Group) fellows() []raft.ServerID {
	if ids := g.outage.fellows.Load(); ids != nil {
		return *ids
	}
	return nil
}

// readQuorum returns how many voters, with this replica, overlap every majority without being
// one. It returns 0 if there is no such number, or if the voters may be changing.
func (g *Group) readQuorum() int { return halfOfVoters(g.configuration(), g.self) }

// halfOfVoters is [Group.readQuorum] for one configuration.
func halfOfVoters(conf raft.Configuration, self Member) int {
	voters := len(votersBut(conf))
	if announces(conf) || !hasVoter(conf, self) || voters%2 == 1 || voters < 4 {
		return 0
	}
	return voters / 2
}

// checkOutage copies or commits what a read quorum allows, and returns the quorum's other
// members if this replica has its most advanced log.
func (g *Group) checkOutage() *[]raft.ServerID {
	quorum := g.readQuorum()
	if quorum == 0 {
		return nil
	}
	others := g.survey(g.ctx, g.otherVoters())
	own, err := g.Standing()
	if len(others)+1 > quorum { // there will be an election, or this replica was removed unawares
		g.outage.fellows.Store(nil)
		retry.Sleep(g.ctx, g.h.opts.HeartbeatTimeout/2)
	}
	if err != nil || len(others)+1 != quorum {
		return nil
	}
	ctx, cancel := context.WithTimeout(g.ctx, 2*g.h.opts.WriteTimeout)
	defer cancel()
	ids := slices.Collect(maps.Keys(others))
	best := slices.MaxFunc(ids, func(a, b raft.ServerID) int { return others[a].Compare(others[b]) })
	if others[best].Compare(own) > 0 {
		if err := g.copyTail(ctx, best, own, others[best]); err != nil {
			g.log.Debug("cannot copy the log of a more advanced replica", "err", err)
		}
		return nil
	}
	if g.readQuorum() != quorum || g.advanceCommit(ctx, own, others) != nil {
		return nil
	}
	return &ids
}

// Read is [Group.ReadIndex], and also works on a replica in the role [Reads]. The snapshot may
// then lack acknowledged commands, so its rows must be read through [Snapshot.Answer].
func (g *Group) Read(ctx context.Context) (*Snapshot, error) {
	fellows := g.fellows()
	if fellows == nil || g.raft.State() == raft.Leader {
		return g.ReadIndex(ctx)
	}
	others := g.survey(ctx, fellows)
	own, err := g.Standing()
	if err != nil {
		return nil, err
	}
	snap, err := g.ReadLocal()
	if err != nil {
		return nil, err
	}
	snap.Leaderless = true
	snap.undecided, err = g.undecided(snap, own)
	// Raft takes a configuration over before it applies it, and undecided rejects one that is
	// not applied. So the voters are now at least as new as own.
	if err == nil && !g.covers(own, others) {
		err = g.notLeader()
	}
	if err != nil {
		snap.Close()
		return nil, err
	}
	return snap, nil
}

// covers reports whether this replica has the most advanced log of a read quorum.
func (g *Group) covers(own Standing, others map[raft.ServerID]Standing) bool {
	count, quorum := 1, g.readQuorum()
	for _, id := range g.otherVoters() {
		if s, ok := others[id]; ok && s.Compare(own) <= 0 {
			count++
		}
	}
	return quorum > 0 && count >= quorum
}
