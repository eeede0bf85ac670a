package remote

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/remote/protocol"
)

// reads are the reads that run in this process.
type reads struct {
	mu    sync.Mutex
	began map[*time.Time]struct{}
}

// Reading implements [store.Blobs]. Nothing is deleted within 15 minutes, so that a
// read is told of only if it lasts; see server/remote.
func (c *Client) Reading() (done func()) {
	began := time.Now()
	r := &c.reads
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.began == nil {
		r.began = map[*time.Time]struct{}{}
	}
	r.began[&began] = struct{}{}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.began, &began)
	}
}

// oldest returns how long ago the oldest read began, 0 if none runs.
func (r *reads) oldest() (ago time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for began := range r.began {
		ago = max(ago, time.Since(*began))
	}
	return ago
}

// announce tells two nodes of the oldest read again and again, so that one of them
// may die. What fails is tried again the next time, long before it matters.
func (c *Client) announce(life context.Context) {
	for retry.Sleep(life, protocol.AnnounceEvery) == nil {
		if ago := c.reads.oldest(); ago > 0 {
			c.tell(life, ago)
		}
	}
}

func (c *Client) tell(ctx context.Context, ago time.Duration) {
	all := c.Nodes()
	know, nodes, at := 0, uint64(len(all)), c.at.Load()
	for i := uint64(0); i < nodes && know < 2; i++ {
		q := &request{path: protocol.PathReading, head: &pb.RemoteReading{AgoMs: ago.Milliseconds()}, reply: &pb.RemoteDone{}}
		if c.attempt(ctx, all[(at+i)%nodes], q, false) == nil {
			know++
		}
	}
}
