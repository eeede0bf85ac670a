package nbd

import (
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/sockio"
	"github.com/cairn-storage/cairn/store"
)

const (
	// beat is how often a process with clients notes that it runs.
	beat = 250 * time.Millisecond
	// stallTime without a note means that it was stopped, or its machine was.
	stallTime = time.Second
)

// errGaveUp ends the connection of a client that hung up during a stall.
var errGaveUp = &store.Error{Op: "serve nbd", Kind: store.KindCanceled, Hint: "the client hung up while this process was paused"}

// pulse notices that the process did not run for a while. Clients may have given
// up meanwhile, had their requests answered by another process, and written over
// them. What such a client had sent before lies in buffers still, and must not be
// carried out: it would come back over what is newer.
//
// A beat that follows a stall cuts these connections before it is noted. So a
// request that comes in either finds the connection cut, or sees the stall and
// looks itself.
type pulse struct {
	start time.Time
	last  atomic.Int64 // beat, in nanoseconds since start
	timer *time.Timer  // runs while there are connections
}

func (p *pulse) note() { p.last.Store(int64(time.Since(p.start))) }

// stalled reports whether the process has only just begun to run again.
func (p *pulse) stalled() bool {
	return time.Since(p.start)-time.Duration(p.last.Load()) > stallTime
}

// beat looks after all connections.
func (s *Server) beat() {
	s.mu.Lock()
	defer s.mu.Unlock()
	stalled := s.pulse.stalled()
	for _, c := range s.mu.conns {
		if stalled {
			c.leaveIfHungUp()
		}
		c.leaveIfSilent()
	}
	s.pulse.note()
	if len(s.mu.conns) > 0 {
		s.pulse.timer.Reset(beat)
	}
}

func (c *connection) leaveIfHungUp() {
	if sockio.HungUp(c.raw) {
		c.cut(errGaveUp)
	}
}
