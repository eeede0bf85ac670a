package raftgroup

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/placement"
)

// A replica whose rows are wrong or unreadable is quarantined: it serves no reads, applies
// no entries, sends no snapshots and does not campaign. Its log and its vote are sound, so
// it keeps storing entries and voting, and the group's majority is not reduced.

var errQuarantined = errors.New("this replica's metadata is damaged and is being replaced")

// quarantine takes the rows out of service, durably, until they are replaced by those of
// one of the sources. Without sources, any member will do.
func (g *Group) quarantine(why string, sources []placement.NodeID) error {
	was := false
	err := g.updateScrub(func(r *scrubRecord) {
		was = g.scrub.quarantined.Load()
		r.quarantine, r.sources = shorten(why), sources
	})
	if err == nil && !was {
		g.log.Error("the replica is damaged; copying its metadata from another replica", "why", why)
		g.resumeQuarantine()
	}
	return err
}

// quarantineUnreadable is [Group.quarantine] for rows that cannot be read. It waits for no disk, and is
// not durable: such damage shows again, and if all replicas fail alike, a restart must get them back.
func (g *Group) quarantineUnreadable(why string) {
	s := &g.scrub
	s.mu.Lock()
	was := s.quarantined.Swap(true)
	if !was {
		s.unreadable, s.since, s.replaceErr = shorten(why), time.Now(), nil
	}
	s.mu.Unlock()
	if !was {
		g.log.Error("the replica is damaged; copying its metadata from another replica", "why", why)
		g.resumeQuarantine()
	}
}

// resumeQuarantine starts the work that ends a quarantine, if there is one.
func (g *Group) resumeQuarantine() {
	if !g.scrub.quarantined.Load() {
		return
	}
	if c := g.scrub.checkpoint.Load(); c != nil {
		c.cancel()
	}
	g.tasks.run(g.yieldWhileQuarantined)
	signal(g.h.scrub.quarantined)
}

// yieldWhileQuarantined hands the leadership over, also one that is won in an election
// that began before the quarantine.
func (g *Group) yieldWhileQuarantined() {
	for try := 0; g.scrub.quarantined.Load(); try++ {
		voters := slices.DeleteFunc(g.sources(), func(m Member) bool { return !m.Voter })
		if g.raft.State() == raft.Leader && len(voters) > 0 {
			id := voters[try%len(voters)].serverID()
			err := g.transferTo(g.ctx, id)
			g.log.Warn("a damaged replica is transferring leadership", "to", id, "err", err)
		}
		if retry.Sleep(g.ctx, g.h.opts.HeartbeatTimeout/2) != nil {
			return
		}
	}
}

// sources returns the members whose rows were found good, or all other members if none of
// those is in the group.
func (g *Group) sources() []Member {
	g.scrub.mu.Lock()
	good := g.scrub.record.sources
	g.scrub.mu.Unlock()
	others := slices.DeleteFunc(g.Members(), func(m Member) bool { return m.Node == g.self.Node })
	verified := slices.DeleteFunc(slices.Clone(others), func(m Member) bool { return !slices.Contains(good, m.Node) })
	if len(verified) > 0 {
		return verified
	}
	return others
}

// pinRows keeps the rows from being replaced until unpinRows. Replacing them takes them out
// of open Pebble snapshots too, where they would then look deleted.
func (g *Group) pinRows() error {
	g.scrub.readers.Add(1)
	if g.scrub.quarantined.Load() {
		g.unpinRows()
		return g.unavailable(errQuarantined.Error())
	}
	return nil
}

func (g *Group) unpinRows() { g.scrub.readers.Add(-1) }
