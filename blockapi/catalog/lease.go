package catalog

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// Lease is a note that says that one caller of all processes is at something.
type Lease struct {
	Until time.Time // from when others may take it
	entry store.Name
}

// leaseFormat is the first byte of the note: u64 milliseconds of its end follow, 0 if it was
// released. The note stays, so that its generations never begin anew.
const leaseFormat = 1

// leasePoll is about how often a caller that waits for a lease looks.
const leasePoll = 20 * time.Millisecond

// Lease waits until the lease of a name is free or over, by the clock now, and takes it for
// some time.
func (c *Catalog) Lease(ctx context.Context, owner, name string, length time.Duration, now func() time.Time) (*Lease, error) {
	for {
		l, err := c.tryLease(ctx, owner, name, length, now)
		if l != nil || err != nil {
			return l, err
		}
		if retry.Sleep(ctx, leasePoll/2+rand.N(leasePoll)) != nil {
			return nil, ctx.Err()
		}
	}
}

// tryLease returns nil if another has the lease.
func (c *Catalog) tryLease(ctx context.Context, owner, name string, length time.Duration, now func() time.Time) (*Lease, error) {
	n, err := c.names.ReadName(ctx, store.NameBlock, name)
	write := c.names.UpdateName
	switch {
	case store.Is(err, store.KindNotFound):
		n, write = store.Name{Kind: store.NameBlock, Name: name, Owner: owner}, c.names.CreateName
	case err != nil:
		return nil, err
	case len(n.Attrs) != 9 || n.Attrs[0] != leaseFormat:
		return nil, &store.Error{Op: "read lease", Kind: store.KindUnknownFormat, Resource: name, Hint: "it was written by a newer version; upgrade this node"}
	case now().UnixMilli() < int64(binary.BigEndian.Uint64(n.Attrs[1:])):
		return nil, nil
	}
	until := now().Add(length)
	n.Attrs = binary.BigEndian.AppendUint64([]byte{leaseFormat}, uint64(until.UnixMilli()))
	// A lease that is taken for a caller who does not hear of it keeps all others waiting.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), length)
	defer cancel()
	switch n, err = write(ctx, n); {
	case lost(err), store.Is(err, store.KindExists):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return &Lease{until, n}, nil
}

// Release frees a lease, unless it is over and another has it.
func (c *Catalog) Release(ctx context.Context, l *Lease) error {
	n := l.entry
	n.Attrs = binary.BigEndian.AppendUint64([]byte{leaseFormat}, 0)
	if _, err := c.names.UpdateName(ctx, n); !lost(err) {
		return err
	}
	return nil
}
