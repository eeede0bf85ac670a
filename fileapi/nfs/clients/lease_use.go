package clients

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/store"
)

const (
	// MaxHeld bounds the open files of a lease. One with locks counts twice.
	MaxHeld = machine.MaxHoldings
	// CountEvery is after how many opens and locks a node counts them, so each node may let that many
	// more through. An exact count would be a row that all ranges of a filesystem write to.
	CountEvery = 1024
	// recountTime is how long a lease that is at its limit is refused without a new count.
	recountTime = time.Second

	// revokeTime is how long a client that is denied access keeps its lease, so that a rule can be replaced.
	revokeTime = 10 * time.Second
)

// leaseUse is what a node has seen of a lease.
type leaseUse struct {
	mu       sync.Mutex
	acquired int       // opens and locks since the last count began
	counted  time.Time // when that was
	full     bool      // its result
	denied   time.Time // since when renewals are; zero: the last was not
}

func (c *Client) useOf(l *Lease) *leaseUse {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.uses[l.Number] == nil {
		c.uses[l.Number] = &leaseUse{}
	}
	return c.uses[l.Number]
}

// Acquire precedes each open and lock, and refuses it if the lease has [MaxHeld].
func (c *Client) Acquire(ctx context.Context, l *Lease) error {
	u := c.useOf(l)
	full, due := u.acquire()
	if due {
		ctx, cancel := context.WithTimeout(ctx, refreshTime)
		defer cancel()
		held, err := machine.NewClient(c.registry.rows, l.Export.FS).Holdings(ctx, l.Session)
		if err == nil { // else the last count stands: the range that is away may not be this file's
			full = held.Open+held.Locked+held.Waiting >= MaxHeld
			u.setFull(full)
		}
	}
	if full {
		return nfserr.NoSpc
	}
	return nil
}

// acquire returns the result of the last count, and whether the caller has to count again.
func (u *leaseUse) acquire() (full, due bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.acquired++
	due = u.acquired >= CountEvery
	if u.full {
		due = time.Since(u.counted) >= recountTime
	}
	if due {
		u.acquired = 0
		u.counted = time.Now()
	}
	return u.full, due
}

func (u *leaseUse) setFull(full bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.full = full
}

// revoked takes the access decision of a renewal, and reports whether all were denials for revokeTime.
func (u *leaseUse) revoked(decision error) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !store.Is(decision, store.KindDenied) {
		u.denied = time.Time{}
		return false
	}
	if u.denied.IsZero() {
		u.denied = time.Now()
	}
	return time.Since(u.denied) >= revokeTime
}
