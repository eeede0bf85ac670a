// Package sequence numbers the commands of a client, which may be a node or a mount.
package sequence

import (
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// Session names the commands of one client, so that each takes effect once
// however often it is sent, and tells the groups which replies the client still
// waits for. It may be used concurrently.
type Session struct {
	client uint64

	mu   sync.Mutex
	next uint64
	open map[uint64]struct{} // named, outcome not known
	low  uint64              // all seqs below have ended
}

// NewSession starts the session of a client number that nobody used before and
// that is not 0.
func NewSession(client uint64) *Session {
	return &Session{client: client, next: 1, low: 1, open: map[uint64]struct{}{}}
}

// Begin names a command. The caller sends it as often
// as it takes, and calls End.
func (s *Session) Begin() store.CommandName {
	s.mu.Lock()
	defer s.mu.Unlock()
	seq := s.next
	s.next++
	s.open[seq] = struct{}{}
	return store.CommandName{Client: s.client, Seq: seq, Low: s.low}
}

// End tells that the command will not be sent any more. Its reply is forgotten
// when a later command takes effect.
func (s *Session) End(seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, seq)
	for s.low < s.next {
		if _, waits := s.open[s.low]; waits {
			return
		}
		s.low++
	}
}

// ahead is how many more commands a session can name that is to be continued by another.
const ahead = 1 << 32

// Beyond returns a seq that the session does not reach.
func (s *Session) Beyond() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.next + ahead
}

// Continue goes on, from a seq that another process got from Beyond, with the session of the same
// client there. What that still sends takes effect before the first command here, or not at all.
func (s *Session) Continue(beyond uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next, s.low = beyond, beyond
}
