package remote

import (
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/remote/protocol"
)

// silence is how long a call may hear nothing before its node is doubted. That is longer while calls are
// slow: the mounts of an overloaded cluster must not all open more connections.
type silence struct {
	usual atomic.Int64              // moving average of how long small calls hear nothing
	last  atomic.Pointer[time.Time] // when one was last answered
}

const (
	maxSilence = 5 * protocol.Quiet
	// restedAfter is a pause between calls that only the idle mounts of a crowded filesystem make.
	restedAfter = 20 * time.Second
)

func (s *silence) allowed() time.Duration {
	if last := s.last.Load(); last != nil && time.Since(*last) > restedAfter {
		return maxSilence
	}
	return min(max(protocol.Quiet, 2*time.Duration(s.usual.Load())), maxSilence)
}

func (s *silence) took(d time.Duration) {
	s.last.Store(new(time.Now()))
	s.usual.Store((s.usual.Load() + int64(min(d, maxSilence))) / 2)
}

// watch ends a call when its node hangs. A process that is stopped keeps its
// connections, and a call that lasts may only be waiting for a quorum.
func (c *Client) watch(ctx context.Context, end context.CancelFunc, node string) {
	for !c.hangs(ctx, node) {
		if retry.Sleep(ctx, c.silence.allowed()) != nil {
			return
		}
	}
	end()
}

// hangs reports whether a node says nothing while another answers that was asked later:
// if it is the line that is slow, that one is no faster. Calls that wait for the same
// node ask together.
func (c *Client) hangs(ctx context.Context, node string) bool {
	asked := c.asked.DoChan(node, func() (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), protocol.TransferTime(0))
		defer cancel()
		this := c.knock(ctx, node)
		select {
		case <-this:
			return false, nil
		case <-time.After(c.silence.allowed()):
		}
		other := make(chan struct{}, 1)
		for others := c.others(node); ; {
			var next <-chan time.Time
			if len(others) > 0 { // one after the other, as each takes a connection
				c.knockInto(ctx, others[0], other)
				others, next = others[1:], time.After(c.silence.allowed()/4)
			}
			select {
			case <-this:
				return false, nil
			case <-other:
				return true, nil
			case <-ctx.Done():
				return false, nil
			case <-next:
			}
		}
	})
	select {
	case r := <-asked:
		return r.Val.(bool)
	case <-ctx.Done():
		return false
	}
}

func (c *Client) others(node string) []string {
	return slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool { return n == node })
}

// knock asks a node for anything, and tells when it has answered. It has
// connections of its own: calls may use all others.
func (c *Client) knock(ctx context.Context, node string) <-chan struct{} {
	answered := make(chan struct{}, 1)
	c.knockInto(ctx, node, answered)
	return answered
}

func (c *Client) knockInto(ctx context.Context, node string, answered chan<- struct{}) {
	go func() {
		req, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+node+"/", nil)
		if err != nil {
			return
		}
		if resp, err := c.knocks.RoundTrip(req); err == nil {
			resp.Body.Close()
			select {
			case answered <- struct{}{}:
			default:
			}
		}
	}()
}
