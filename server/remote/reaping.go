package remote

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/rounds"
	"github.com/cairn-storage/cairn/store"
)

// reaping lets the mounts of a filesystem share their reap commands. Each of those reads all sessions, and
// every mount that renews while one is due sends one, so the cost would be the square of their number.
type reaping struct {
	rows store.Rows

	mu sync.Mutex
	by map[store.NS]*sharedReap
}

type sharedReap struct {
	rounds  *rounds.Rounds
	reply   atomic.Pointer[[]byte] // of the last command that succeeded
	callers int                    // guarded by reaping.mu
}

// do returns the reply to a reap command that began after the call.
func (r *reaping) do(ctx context.Context, ns store.NS, cmd []byte) ([]byte, error) {
	s := r.enter(ns, cmd)
	defer r.leave(ns, s)
	if err := s.rounds.Do(ctx); err != nil {
		return nil, err
	}
	return *s.reply.Load(), nil
}

func (r *reaping) enter(ns store.NS, cmd []byte) *sharedReap {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.by[ns]
	if s == nil {
		s = &sharedReap{}
		s.rounds = rounds.New(func() error {
			ctx, cancel := context.WithTimeout(context.Background(), callTime)
			defer cancel()
			reply, err := r.rows.Do(ctx, ns, machine.Root.Key(), cmd)
			if err == nil {
				s.reply.Store(&reply)
			}
			return err
		})
		r.by[ns] = s
	}
	s.callers++
	return s
}

func (r *reaping) leave(ns store.NS, s *sharedReap) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s.callers--
	if s.callers == 0 {
		delete(r.by, ns)
	}
}
