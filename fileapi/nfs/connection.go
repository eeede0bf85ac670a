package nfs

import (
	"sync"

	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
)

// connection is what a connection has carried of its latest session. Replies are lost only with their
// connection, so a new one must assume that any earlier reply was.
type connection struct {
	mu        sync.Mutex
	session   clients.SessionID
	sequences [clients.MaxSlots]uint32 // the newest of each slot; 0: none
	lost      uint16                   // the lost leases that the client was told of
}

// note records a request. It reports whether that may be a retransmission, and whether its reply has to
// say that the client has lost a lease.
func (c *connection) note(s *session, lost uint16) (resent, tell bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session != s.id {
		c.session = s.id
		c.lost = 0
		clear(c.sequences[:])
	}
	previous := c.sequences[s.slot]
	c.sequences[s.slot] = s.sequence
	tell = c.lost != lost
	c.lost = lost
	return previous == 0 || previous >= s.sequence, tell
}
