package blob

import (
	"container/list"
	"time"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// read is a running read. Its fields are guarded by readers.mu.
type read struct {
	of    *readers
	at    *list.Element
	began time.Time         // on the node's clock, for the heartbeat
	wide  time.Time         // monotonic; since when it keeps all blobs, zero while it is narrowed
	blobs [2][]store.BlobID // of the last two calls of Narrow
}

// BeginRead implements [capacity.Reader].
func (c *Client) BeginRead() capacity.Read { return c.beginRead(0) }

// Narrow implements [capacity.Read].
func (r *read) Narrow(blobs []store.BlobID) {
	r.of.mu.Lock()
	defer r.of.mu.Unlock()
	r.wide = time.Time{}
	r.blobs = [2][]store.BlobID{blobs, r.blobs[0]}
}

// Widen implements [capacity.Read].
func (r *read) Widen() {
	r.of.mu.Lock()
	defer r.of.mu.Unlock()
	if r.wide.IsZero() {
		r.wide = time.Now()
	}
}

// Done implements [capacity.Read].
func (r *read) Done() {
	r.of.mu.Lock()
	defer r.of.mu.Unlock()
	r.of.began.Remove(r.at) // does nothing the second time
}

// Reads returns how long the oldest wide read has run, and the blobs that reads have named.
func (c *Client) Reads() (oldest time.Duration, blobs []store.BlobID) {
	c.reads.mu.Lock()
	defer c.reads.mu.Unlock()
	for e := c.reads.began.Front(); e != nil; e = e.Next() {
		r := e.Value.(*read)
		if !r.wide.IsZero() {
			oldest = max(oldest, time.Since(r.wide))
		}
		blobs = append(append(blobs, r.blobs[0]...), r.blobs[1]...)
	}
	for i, b := range blobs {
		blobs[i] = b.Stored()
	}
	return oldest, blobs
}
