package raftgroup

import (
	"sync"

	"github.com/cairn-storage/cairn/internal/sequence"
)

// Session names the commands of one client with one group.
type Session struct{ *sequence.Session }

// NewSession is [sequence.NewSession].
func NewSession(client uint64) *Session { return &Session{sequence.NewSession(client)} }

// Begin names a command. The caller fills in Data and Freeing.
func (s *Session) Begin() Command {
	name := s.Session.Begin()
	return Command{Client: name.Client, Seq: name.Seq, Low: name.Low}
}

// Sessions are those of one writer with all groups. Each group knows it as another
// client: what one group cannot answer keeps none of the others from forgetting the
// replies that they gave.
type Sessions struct {
	writer uint32

	mu     sync.Mutex
	groups map[GroupID]*Session
}

// NewSessions starts the sessions of a writer number that nobody used before.
func NewSessions(writer uint32) *Sessions {
	return &Sessions{writer: writer, groups: map[GroupID]*Session{}}
}

// With returns the session with a group.
func (s *Sessions) With(group GroupID) *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.groups[group] == nil {
		s.groups[group] = NewSession(uint64(group)<<32 | uint64(s.writer))
	}
	return s.groups[group]
}
