package raftgroup

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/store"
)

// Raft's invariants are checked before each write to its stores. A write that would break one is
// not made, and the replica halts. Its stored state is then still sound.

// violated halts the replica and returns the reason. The transport stops first, so nothing that
// Raft decides from now on reaches another replica.
func (g *Group) violated(format string, args ...any) error {
	err := &store.Error{
		Op: "check Raft invariants", Kind: store.KindInternal, Resource: fmt.Sprintf("group %d", g.id),
		Err:  fmt.Errorf(format, args...),
		Hint: "the change was not stored; restart this node, and report the error with the output of `cairn support-bundle`",
	}
	g.trans.cancel()
	g.fsm.halt(err)
	return err
}

// checkedVotes is the raft.StableStore of a replica. Only Raft's main loop uses it.
type checkedVotes struct {
	*stableStore
	g *Group

	// voteTerm is the term of the vote that is being cast. Raft sets the term and the candidate
	// in two calls, and the second one stores both.
	voteTerm uint64
}

// SetUint64 implements raft.StableStore. The stored term never falls.
func (s *checkedVotes) SetUint64(key []byte, value uint64) error {
	if string(key) == keyVoteTerm {
		s.voteTerm = value
		return nil
	}
	if stored := s.term.Load(); string(key) == keyCurrentTerm && value < stored {
		_ = s.g.violated("the term would fall from %d to %d", stored, value)
		return nil // Raft panics on an error, which would stop all groups
	}
	return s.stableStore.SetUint64(key, value)
}

// Set implements raft.StableStore. A replica votes only in its current term, and only once.
func (s *checkedVotes) Set(key, value []byte) error {
	if string(key) != keyVoteCand {
		return s.stableStore.Set(key, value)
	}
	if current := s.term.Load(); s.voteTerm != current {
		return s.g.violated("a vote in term %d would be cast in term %d", s.voteTerm, current)
	}
	term, candidate, err := s.vote()
	if err != nil {
		return err
	}
	if term == s.voteTerm && candidate != "" && candidate != string(value) {
		return s.g.violated("a second vote in term %d would go to %s after %s", term, value, candidate)
	}
	return s.setVote(s.voteTerm, string(value))
}

// createdHere reports whether Raft made an entry as the leader. The wire format has no
// AppendedAt, so received entries lack it.
func createdHere(l *raft.Log) bool { return !l.AppendedAt.IsZero() }

// checkEntries checks entries that are about to be stored.
func (g *Group) checkEntries(logs []*raft.Log) error {
	first, last := logs[0], logs[len(logs)-1]
	end, _ := g.logs.end()
	end = max(end, g.fsm.pos.Load().index)
	if first.Index > end+1 {
		return g.violated("entry %d would follow entry %d", first.Index, end)
	}
	for i, l := range logs[1:] {
		if before := logs[i]; l.Index != before.Index+1 || l.Term < before.Term {
			return g.violated("entry %d of term %d would follow entry %d of term %d", l.Index, l.Term, before.Index, before.Term)
		}
	}
	current := g.stab.term.Load()
	if last.Term > current {
		return g.violated("entry %d of term %d would be stored in term %d", last.Index, last.Term, current)
	}
	if !createdHere(first) {
		return nil
	}
	// The leader of a term has voted for itself in it.
	term, candidate, err := g.stab.vote()
	if err != nil {
		return err
	}
	if first.Term != current || term != current || candidate != string(g.trans.self) {
		return g.violated("entry %d of term %d would be created by a replica that does not lead that term", first.Index, first.Term)
	}
	return nil
}

// raiseTerm brings the stored term up to that of the last vote and the last entry. Releases
// before 0.3.0 could leave it lower.
func (g *Group) raiseTerm() error {
	voted, _, err := g.stab.vote()
	if err != nil {
		return err
	}
	if term := max(voted, g.opened.term); term > g.stab.term.Load() {
		return g.stab.Set([]byte(keyCurrentTerm), encodeUint64(term))
	}
	return nil
}
