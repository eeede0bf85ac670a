package node

import (
	"errors"
	"fmt"
	"time"
)

// commandGrace is how long a stopping node waits for a disk command. Tests shorten it.
var commandGrace = 10 * time.Second

// close refuses further disk commands and closes the disks after the running one, which may yet
// open a disk. If that command hangs, close returns and the disks are closed when it ends.
func (s *diskSet) close() error {
	s.paths.closing.Store(true)
	idle := make(chan struct{})
	closed := make(chan error, 1)
	go func() {
		s.paths.turn <- struct{}{}
		defer s.paths.unlock()
		close(idle)
		closed <- s.closeDisks()
	}()
	select {
	case <-idle:
		return <-closed
	case <-time.After(commandGrace):
		return fmt.Errorf("the disks are not closed, because a disk command did not end within %v; the next start recovers them", commandGrace)
	}
}

// closeDisks releases what open has made. The caller holds the turn.
func (s *diskSet) closeDisks() error {
	defer s.paths.tables.Unref()
	for _, p := range s.paths.all {
		s.dropOpening(p)
	}
	flush := !s.killed.Load()
	journalErr := s.holders.Close(flush)
	return errors.Join(journalErr, s.data.Close(flush))
}
