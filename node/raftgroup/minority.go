package raftgroup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// Reads without a majority. With an even number of voters, half of them overlap every majority,
// so the most advanced log in any half has every committed entry. docs/internals/quorum.md has
// the guarantee and its proof.

// maxUndecided bounds the entries that a read inspects. A restarted replica can have many more
// unapplied, until it has compared its log with the others.
const maxUndecided = 1024

// outage is what a replica knows while its group has no leader.
type outage struct {
	checking, succeeding atomic.Bool
	// fellows are the voters that form a read quorum with this replica and are not ahead of it.
	// It is nil unless the last survey found that, and found no majority.
	fellows atomic.Pointer[[]raft.ServerID]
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
			if _, id := g.raft.LeaderWithID(); id != "" {
				g.outage.fellows.Store(nil)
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
	if commit := certain(own, others); commit > own.Commit && g.readQuorum() == quorum {
		err = g.appendLocally(ctx, &raft.AppendEntriesRequest{
			Term: own.Term, PrevLogEntry: own.LastIndex, PrevLogTerm: own.LastTerm, LeaderCommitIndex: commit,
		})
	}
	if err != nil {
		return nil
	}
	return &ids
}

// certain returns the index up to which every future leader has the most advanced log of a read
// quorum.
//
// That is the whole log if all members stored its last entry, of term T, in term T or T+1. A
// leader of a later term needs the vote of a member that has the entry. A leader of T+1 either
// needed such a vote or sent the entry itself.
func certain(best Standing, others map[raft.ServerID]Standing) uint64 {
	commit := best.Commit
	whole := best.StoredIn <= best.LastTerm+1
	for _, s := range others {
		commit = max(commit, s.Commit)
		whole = whole && s.Compare(best) == 0 && s.StoredIn <= best.LastTerm+1
	}
	if whole {
		return best.LastIndex
	}
	return min(commit, best.LastIndex)
}

// Read is [Group.ReadIndex], and also works on a replica in the role [Reads]. The snapshot then
// has every acknowledged command, either in its rows or in [Snapshot.Undecided].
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
	snap.Undecided, err = g.undecided(snap, own.LastIndex)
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

// undecided returns the commands of the entries that follow the snapshot, up to last.
func (g *Group) undecided(snap *Snapshot, last uint64) (commands [][]byte, err error) {
	pos, _, err := readPosition(snap.r, g.id)
	if err != nil {
		return nil, err
	}
	if last > pos.index+maxUndecided {
		return nil, Undecided(g.id)
	}
	entries, err := g.entries(pos.index, last)
	if err != nil {
		return nil, Undecided(g.id)
	}
	for _, l := range entries {
		if l.Type == raft.LogConfiguration || l.Type == raft.LogCommand && isRewind(l.Data) {
			return nil, Undecided(g.id)
		}
		if l.Type != raft.LogCommand {
			continue
		}
		_, cmds, err := decodeEntry(l.Data)
		if err != nil {
			return nil, err
		}
		for _, c := range cmds {
			commands = append(commands, c.Data)
		}
	}
	return commands, nil
}

// Undecided is the error of a read whose result depends on [Snapshot.Undecided].
func Undecided(id GroupID) error {
	return &store.Error{
		Op: "read", Kind: store.KindUnavailable, Reason: store.ReasonNoQuorum, Resource: fmt.Sprintf("group %d", id),
		Err: errors.New("the outcome of a recent write is unknown until the group has a quorum again"),
	}
}
