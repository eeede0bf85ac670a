package raftgroup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// stableStore is Raft's term and vote, kept in the node's Raft log beside the
// group's entries. A value is durable when Set returns.
//
// A write waits for the disk however long it takes, because Raft panics on an
// error. On a host that was given up it does nothing and reports success: such
// a host answers nobody, so no promise is made that was not kept.
type stableStore struct {
	h  *Host
	id GroupID

	term atomic.Uint64 // the current term, from before it is durable

	mu     sync.Mutex
	values map[string][]byte // what was set here, the lazily written included
}

var _ raft.StableStore = (*stableStore)(nil)

// Names that hashicorp/raft uses.
const (
	keyCurrentTerm = "CurrentTerm"
	keyVoteTerm    = "LastVoteTerm"
	keyVoteCand    = "LastVoteCand"
)

// Names of our own beside them.
const (
	keyMuted      = "cairn.muted"      // the replica lost a tail of its log, at or below an index
	keyInstalling = "cairn.installing" // a snapshot is being installed
	keyCommitted  = "cairn.committed"  // the index and term of a committed entry; see commits.go
	keyDestroying = "cairn.destroying" // the replica is being destroyed
)

func openStableStore(h *Host, id GroupID) *stableStore {
	s := &stableStore{h: h, id: id, values: map[string][]byte{}}
	s.noteTerm(h.rlog.Value(uint32(id), keyCurrentTerm))
	return s
}

func (s *stableStore) noteTerm(value []byte) {
	if len(value) == 8 {
		s.term.Store(binary.BigEndian.Uint64(value))
	}
}

// Set implements raft.StableStore.
func (s *stableStore) Set(key, val []byte) error {
	name := string(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	if old, ok := s.values[name]; ok && string(old) == string(val) {
		return nil
	}
	if name == keyCurrentTerm {
		s.noteTerm(val)
	}
	if err := s.h.logged(s.h.rlog.Set(uint32(s.id), name, val)); err != nil && !errors.Is(err, errGivenUp) {
		return fmt.Errorf("write raft state: %w", err)
	}
	s.values[name] = append([]byte(nil), val...)
	return nil
}

// setVote stores a vote in the current term, with one sync. The candidate is written first: a
// crash in between then leaves it with an earlier term, in which no vote is granted any more. In
// the other order the previous candidate would get this term's vote, whatever its log lacks.
func (s *stableStore) setVote(term uint64, candidate string) error {
	s.h.opts.Killpoint.At("leader/voting")
	defer s.h.opts.Killpoint.At("leader/voted")
	s.mu.Lock()
	defer s.mu.Unlock()
	s.h.rlog.SetLazily(uint32(s.id), keyVoteCand, []byte(candidate))
	err := s.h.logged(s.h.rlog.Set(uint32(s.id), keyVoteTerm, encodeUint64(term)))
	if err != nil && !errors.Is(err, errGivenUp) {
		return fmt.Errorf("write raft state: %w", err)
	}
	s.values[keyVoteCand], s.values[keyVoteTerm] = []byte(candidate), encodeUint64(term)
	return nil
}

// vote returns the last vote.
func (s *stableStore) vote() (term uint64, candidate string, err error) {
	if term, err = s.GetUint64([]byte(keyVoteTerm)); err != nil {
		return 0, "", err
	}
	name, err := s.Get([]byte(keyVoteCand))
	return term, string(name), err
}

func encodeUint64(v uint64) []byte { return binary.BigEndian.AppendUint64(nil, v) }

// Get implements raft.StableStore.
func (s *stableStore) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v, ok := s.values[string(key)]; ok {
		return v, nil
	}
	return s.h.rlog.Value(uint32(s.id), string(key)), nil
}

// SetUint64 implements raft.StableStore.
func (s *stableStore) SetUint64(key []byte, val uint64) error {
	// Raft also stores the term it has when it starts, under the locks of who starts it.
	if old, _ := s.GetUint64(key); string(key) == keyCurrentTerm && val > old {
		defer s.h.opts.Killpoint.At("leader/term-stored")
	}
	if err := s.Set(key, encodeUint64(val)); err != nil {
		return err
	}
	if string(key) == keyCurrentTerm {
		s.h.marks.update(s.id, func(m *mark) { m.current = val })
	}
	return nil
}

// GetUint64 implements raft.StableStore.
func (s *stableStore) GetUint64(key []byte) (uint64, error) {
	v, err := s.Get(key)
	if err != nil || len(v) == 0 {
		return 0, err
	}
	if len(v) != 8 {
		return 0, fmt.Errorf("read raft state: %s has %d bytes", key, len(v))
	}
	return binary.BigEndian.Uint64(v), nil
}

// forget drops a name of our own, synced.
func (s *stableStore) forget(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.values, name)
	return s.h.logged(s.h.rlog.Set(uint32(s.id), name, nil))
}
