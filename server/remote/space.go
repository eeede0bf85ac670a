package remote

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// limitSpace lowers the limit in the reply to a usage query to what the cluster can
// still store, so that df on a mount of any version shows it. Other replies are unchanged.
func (s *Server) limitSpace(ctx context.Context, fs store.NS, query, reply []byte) ([]byte, error) {
	if !machine.AsksSpace(query) {
		return reply, nil
	}
	room := capacity.Of(ctx, s.cfg.Store, fs, capacity.Recent)
	if !room.Known {
		return reply, nil
	}
	return machine.LimitSpace(reply, room.Writable)
}

// whileWaiting runs f, which may wait for space to be reclaimed, and tells the client
// meanwhile that its call is still in progress. f must not use the call.
func (c *call) whileWaiting(f func()) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	first := time.AfterFunc(stillEvery, func() {
		defer close(stopped)
		for {
			c.still()
			select {
			case <-stop:
				return
			case <-time.After(stillEvery):
			}
		}
	})
	f()
	if close(stop); !first.Stop() {
		<-stopped
	}
}
