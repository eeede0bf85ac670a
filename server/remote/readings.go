package remote

import (
	"sync"
	"time"

	"github.com/cairn-storage/cairn/remote/protocol"
)

const (
	// maxReading is how long a read may keep blobs: see store.Blobs.
	maxReading = 24 * time.Hour
	// readingLease is how long a node believes a client that told of its oldest read.
	readingLease = 4 * protocol.AnnounceEvery
)

// readings are the reads of clients that this node knows of, one a client.
type readings struct {
	mu     sync.Mutex
	closed bool
	by     map[uint64]*reading
}

type reading struct {
	done func()
	end  *time.Timer
}

// hold ends a client's earlier read and lets this one last for a lease.
func (r *readings) hold(client uint64, done func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		done()
		return
	}
	if old := r.by[client]; old != nil {
		old.end.Stop()
		old.done()
	}
	if r.by == nil {
		r.by = map[uint64]*reading{}
	}
	x := &reading{done: done}
	x.end = time.AfterFunc(readingLease, func() { r.lapse(client, x) })
	r.by[client] = x
}

// lapse ends x, whose client has been silent.
func (r *readings) lapse(client uint64, x *reading) {
	x.done()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.by[client] == x {
		delete(r.by, client)
	}
}

func (r *readings) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	for _, x := range r.by {
		x.end.Stop()
		x.done()
	}
	r.by = nil
}
