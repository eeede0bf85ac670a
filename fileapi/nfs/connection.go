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
}

// note records a request, and reports whether it may be a retransmission.
func (c *connection) note(s *session) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session != s.id {
		c.session = s.id
		clear(c.sequences[:])
	}
	previous := c.sequences[s.slot]
	c.sequences[s.slot] = s.sequence
	return previous == 0 || previous >= s.sequence
}
