package remote

import (
	"context"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

// quiet is how long a call, and then its node, may say nothing before more is asked.
const quiet = time.Second

// watch ends a call when its node hangs. A process that is stopped keeps its
// connections, and a call that lasts may only be waiting for a quorum.
func (c *Client) watch(ctx context.Context, end context.CancelFunc, node string) {
	for !c.hangs(ctx, node) {
		if retry.Sleep(ctx, quiet) != nil {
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
		ctx, cancel := context.WithTimeout(context.Background(), transferTime(0))
		defer cancel()
		this := c.knock(ctx, node)
		select {
		case <-this:
			return false, nil
		case <-time.After(quiet):
		}
		select {
		case <-this:
			return false, nil
		case <-c.knock(ctx, c.others(node)...):
			return true, nil
		case <-ctx.Done():
			return false, nil
		}
	})
	select {
	case r := <-asked:
		return r.Val.(bool)
	case <-ctx.Done():
		return false
	}
}

func (c *Client) others(node string) (out []string) {
	for _, n := range c.nodes() {
		if n != node {
			out = append(out, n)
		}
	}
	return out
}

// knock asks nodes for anything, and tells when the first has answered. It has
// connections of its own: calls may use all others.
func (c *Client) knock(ctx context.Context, nodes ...string) <-chan struct{} {
	answered := make(chan struct{}, len(nodes))
	for _, node := range nodes {
		go func() {
			req, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+node+"/", nil)
			if err != nil {
				return
			}
			if resp, err := c.knocks.RoundTrip(req); err == nil {
				resp.Body.Close()
				answered <- struct{}{}
			}
		}()
	}
	return answered
}
