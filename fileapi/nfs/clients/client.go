package clients

import (
	"context"
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
)

const (
	// trustRecord is how long a node uses its copy of a record.
	trustRecord = 5 * time.Second
	// refreshTime is how long it waits for a newer one.
	refreshTime = 2 * time.Second
	// lastSequence is the highest sequence number of a slot. Commands are named after these numbers, so
	// the client has to create a new session before they wrap.
	lastSequence = math.MaxUint32 - 1<<16
)

// Client is a node's cache of one client. Its methods may be called concurrently.
type Client struct {
	// LockRequests counts those that run on this node.
	LockRequests atomic.Int32

	id       ID
	registry *Registry

	mu      sync.Mutex
	record  *Record                // immutable
	read    time.Time              // when reading it began; zero: it is outdated
	changes uint64                 // counts the invalidations
	slots   map[SessionID][]uint32 // the newest sequence numbers that this node has seen
	renewed time.Time              // when the last renewal began
	uses    map[uint16]*leaseUse   // by the number of the lease
}

// Find returns a session with its client.
func (g *Registry) Find(ctx context.Context, id SessionID) (*Client, *Session, error) {
	c := g.cache.get(id.Client())
	if c == nil {
		c = &Client{id: id.Client(), registry: g, slots: map[SessionID][]uint32{}, uses: map[uint16]*leaseUse{}}
	}
	r, err := c.recordWith(ctx, func(r *Record) bool { return r.session(id) != nil })
	if err != nil {
		return nil, nil, ofSession(err)
	}
	s := r.session(id)
	if s == nil {
		return nil, nil, nfserr.BadSession
	}
	return g.cache.keep(c), s, nil
}

// recordWith returns the cached record if it is recent and has what the caller needs, and else the current one.
// While the table does not respond, an old record that has it will do: the filesystems fence ended leases themselves.
func (c *Client) recordWith(ctx context.Context, has func(*Record) bool) (*Record, error) {
	c.mu.Lock()
	cached, read, changes := c.record, c.read, c.changes
	c.mu.Unlock()
	now := time.Now()
	usable := cached != nil && has(cached)
	if usable && now.Sub(read) < trustRecord {
		return cached, nil
	}
	if usable {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, refreshTime)
		defer cancel()
	}
	r, err := (&txn{table: c.registry.table}).byID(ctx, c.id)
	if usable && nfserr.Transient(err) {
		r, err = cached, nil
	}
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changes == changes {
		c.record, c.read = r, now
		maps.DeleteFunc(c.slots, func(id SessionID, _ []uint32) bool { return r.session(id) == nil })
		maps.DeleteFunc(c.uses, func(n uint16, _ *leaseUse) bool { return r.leaseNumbered(n) == nil })
	}
	return r, nil
}

func (c *Client) invalidate() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read = time.Time{}
	c.changes++
}

// Sequence checks a request's place in its slot. It accepts a repetition and, unlike RFC 8881, any step
// forward, because other nodes may have served the requests in between.
func (c *Client) Sequence(s *Session, slot, sequence uint32) error {
	if slot >= s.Slots {
		return nfserr.BadSlot
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.slots[s.ID] == nil {
		c.slots[s.ID] = make([]uint32, s.Slots)
	}
	newest := &c.slots[s.ID][slot]
	switch {
	case sequence == 0 || sequence < *newest:
		return nfserr.SeqMisordered
	case sequence > lastSequence:
		return nfserr.BadSession
	}
	*newest = sequence
	return nil
}

// Abandoned reports whether the client has gone on to a later request in a slot.
func (c *Client) Abandoned(id SessionID, slot, sequence uint32) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.slots[id] != nil && c.slots[id][slot] > sequence
}
