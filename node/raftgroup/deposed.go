package raftgroup

import (
	"errors"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/store"
)

// hashicorp/raft does not wait for its replication goroutines when a leader steps down. They can
// then send, under the old term, the entries and the commit index of the next leader. A follower
// that is still in the old term would mix two logs, or commit entries that were replaced.

var errTermEnded = errors.New("the term of this request has ended")

// checkSendTerm must be called after a request was read from the log. Another leader changes the
// log and the commit index only after it has raised the term, so a request that passes holds
// nothing of a later term.
func (t *transport) checkSendTerm(term uint64) error {
	if t.g.stab.term.Load() != term {
		return errTermEnded
	}
	return nil
}

// checkReceivedTerms rejects an append that no leader of its term can have made. Releases before
// 0.3.0 can send one.
func checkReceivedTerms(req *raft.AppendEntriesRequest) error {
	before := req.PrevLogTerm
	for _, entry := range req.Entries {
		if entry.Term < before {
			return store.Errorf(store.KindConflict, "raft call", "entry %d of term %d follows one of term %d", entry.Index, entry.Term, before)
		}
		before = entry.Term
	}
	if before > req.Term {
		return store.Errorf(store.KindConflict, "raft call", "an append of term %d refers to an entry of term %d", req.Term, before)
	}
	return nil
}
