package remote

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/qos"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

const (
	// stillEvery is how often a client is told that its call waits.
	stillEvery = 3 * time.Second
	// aliveEvery is the same for a call that the cluster is slow to answer.
	aliveEvery = protocol.Quiet / 2
)

// pace returns when the filesystem's throughput allows a call of so many metered bytes. The call has
// all of its time still before it then, in the context that is returned; end that. It is to take no
// memory of the node before. The client is told that it waits, and so does not give the node up.
func (s *Server) pace(ctx context.Context, c *call, v *session, bytes uint64, small bool) (context.Context, context.CancelFunc, error) {
	turn := s.limits.Enter(ctx, v.FS, v.Filesystem, bytes, small)
	if turn == nil {
		return ctx, func() {}, nil
	}
	life := c.request.Context()
	still := time.NewTicker(stillEvery)
	defer still.Stop()
	for {
		select {
		case err := <-turn.Come():
			if err != nil {
				return nil, nil, err
			}
			c.still()
			ctx, cancel := context.WithTimeout(life, callTime)
			return ctx, cancel, nil
		case <-still.C:
			c.still()
		case <-life.Done():
			turn.Leave()
			return nil, nil, life.Err()
		}
	}
}

// paceCommand is pace for a command, if it moves data. It counts as small: groups remember what a
// client did behind a command that waits.
func (s *Server) paceCommand(ctx context.Context, c *call, v *session) (context.Context, context.CancelFunc, error) {
	if c.left < machine.Prefix || !s.limits.Limited(ctx, v.FS, v.Filesystem) {
		return ctx, func() {}, nil
	}
	first, err := c.peek(machine.Prefix)
	if err != nil {
		return nil, nil, err
	}
	if !machine.MovesData(first) {
		return ctx, func() {}, nil
	}
	return s.pace(ctx, c, v, qos.Metered(c.left, qos.Writes), true)
}

// still tells the client that its call goes on. If it has gone, the request's context ends.
func (c *call) still() { c.tell(protocol.StatusWaiting) }

func (c *call) tell(status int) {
	if c.conn.SetWriteDeadline(time.Now().Add(protocol.TransferTime(0))) == nil {
		c.w.WriteHeader(status)
	}
}

// whileWaiting runs f, and tells the client after first, and then every aliveEvery, that its call is still
// in progress. A client that hears nothing would open connections to other nodes, which adds to their load.
// Each step that f completes restarts the client's timeout, because another node would have to repeat them all.
// f must not use the call.
func (c *call) whileWaiting(ctx context.Context, status int, first time.Duration, f func(context.Context)) {
	ctx, progress := store.WithProgress(ctx)
	stop, stopped := make(chan struct{}), make(chan struct{})
	telling := time.AfterFunc(first, func() {
		defer close(stopped)
		for {
			if progress.Take() {
				c.still()
			} else {
				c.tell(status)
			}
			select {
			case <-stop:
				return
			case <-time.After(aliveEvery):
			}
		}
	})
	f(ctx)
	if close(stop); !telling.Stop() {
		<-stopped
	}
}
