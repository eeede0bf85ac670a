package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// commandGrace is how long a stopping node waits for a disk command. It outlasts a read that the
// command gives up by itself. Tests shorten it.
var commandGrace = readTimeout + 5*time.Second

var errStopping = store.Errorf(store.KindUnavailable, "change disks", "the node is stopping; check `cairn status` after it has started")

// beginCommand returns the context of a disk command, which is canceled when the node stops.
// Defer finish with the command's error.
func (ps *diskPaths) beginCommand(ctx context.Context) (_ context.Context, finish func(*error)) {
	ctx, cancel := context.WithCancel(ctx)
	unlink := context.AfterFunc(ps.life, cancel)
	return ctx, func(err *error) {
		if *err != nil && ps.life.Err() != nil {
			*err = errStopping
		}
		unlink()
		cancel()
	}
}

// lockCommand takes the turn for a disk command, unless the node is stopping.
func (ps *diskPaths) lockCommand(ctx context.Context) error {
	if err := ps.lock(ctx); err != nil {
		return err
	}
	if ps.life.Err() != nil {
		ps.unlock()
		return errStopping
	}
	return nil
}

// close cancels the disk commands and closes the disks after the running one, which may yet
// open a disk. If that command hangs, close returns and the disks are closed when it ends.
func (s *diskSet) close() error {
	s.paths.end()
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
