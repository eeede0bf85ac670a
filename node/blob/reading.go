package blob

import (
	"container/list"
	"sync"
	"time"
)

// readers are the reads that run in this process, in the order they began.
type readers struct {
	mu    sync.Mutex
	began list.List // of *read
}

// Reading implements [store.Blobs]: the node's heartbeats carry the start of its
// oldest read, and no blob is deleted that lost its last reference after the
// oldest read of the cluster began.
func (c *Client) Reading() (done func()) { return c.ReadingSince(0) }

// ReadingSince implements [store.OwnedBlobs].
func (c *Client) ReadingSince(ago time.Duration) (done func()) { return c.beginRead(ago).Done }

func (c *Client) beginRead(ago time.Duration) *read {
	r := &c.reads
	r.mu.Lock()
	defer r.mu.Unlock()
	x := &read{of: r, began: c.clock().Add(-ago), wide: time.Now().Add(-ago)}
	x.at = r.insertLocked(x)
	return x
}

// insertLocked adds a read behind those that began before it.
func (r *readers) insertLocked(x *read) *list.Element {
	for e := r.began.Back(); e != nil; e = e.Prev() {
		if !e.Value.(*read).began.After(x.began) {
			return r.began.InsertAfter(x, e)
		}
	}
	return r.began.PushFront(x)
}

// OldestRead returns when the oldest read that runs began; ok is false if none
// does.
func (c *Client) OldestRead() (began time.Time, ok bool) {
	c.reads.mu.Lock()
	defer c.reads.mu.Unlock()
	if e := c.reads.began.Front(); e != nil {
		return e.Value.(*read).began, true
	}
	return time.Time{}, false
}
