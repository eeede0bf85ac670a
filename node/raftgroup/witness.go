package raftgroup

import (
	"context"

	"github.com/hashicorp/raft"
)

// Reads in one round trip. Half of an even number of voters overlap every majority, so if none of
// them has left the leader's term, no later leader was elected. The caller's own replica is one of
// them: its term comes with the request. docs/internals/quorum.md has the proof.

// Witness says that a replica was in a term at some time after a read began.
type Witness struct {
	Member
	Term uint64 // 0: there is no witness
}

// Witness returns what this node's replica of a group confirms now. It is valid only for reads
// that have begun before the call.
func (h *Host) Witness(id GroupID) Witness {
	g := h.Group(id)
	if g == nil || !g.started.Load() {
		return Witness{}
	}
	term := g.answerConfirm(0).term
	if h.dead() {
		return Witness{}
	}
	return Witness{Member: g.self, Term: term}
}

// ReadWitnessed is [Group.Read] for a read that began before w was taken. The snapshot has every
// command that was acknowledged, or seen by another read, before that beginning.
func (g *Group) ReadWitnessed(ctx context.Context, w Witness) (*Snapshot, error) {
	if w.Term == 0 || w.Term != g.lead.ready.Load() || !g.appliedAll() {
		return g.Read(ctx)
	}
	rs, ok := g.witnessed.Load(w.Member)
	if !ok {
		rs, _ = g.witnessed.LoadOrStore(w.Member, &reads{witness: w.serverID()})
	}
	return g.readIn(ctx, rs.(*reads))
}

// appliedAll reports whether the rows have every command of the log. If they lack one, the other
// half of the voters may have lost this leader and have committed that command: see commits.go.
func (g *Group) appliedAll() bool {
	unapplied, err := g.lastCommand(g.raft.LastIndex())
	return err == nil && unapplied == 0
}

// confirmers returns the voters that can confirm a round of reads, and how many of them must.
func (g *Group) confirmers(witness raft.ServerID) (voters []raft.ServerID, need int) {
	conf := g.configuration()
	half := halfOfVoters(conf, g.self)
	if witness == "" || half == 0 {
		voters = votersBut(conf, g.self.serverID())
		return voters, (len(voters) + 1) / 2 // a majority with this replica
	}
	// All but half must confirm. This replica has, and so has the witness if it is a voter.
	voters = votersBut(conf, g.self.serverID(), witness)
	return voters, len(voters) - half
}
