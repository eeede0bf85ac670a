package clients

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/store"
)

const (
	// LeaseTime is the lease that clients are told. Linux renews after two thirds of it, and gives a
	// silent connection up one lease later. heldTime, for which their state is really kept, outlasts both.
	LeaseTime = 20 * time.Second
	heldTime  = 60 * time.Second
	// renewEvery is how often a node passes a client's renewals on to the filesystems.
	renewEvery = 8 * time.Second
	// reapTime bounds the housekeeping that comes with a renewal. The next one continues it.
	reapTime = 2 * time.Second

	// Peer marks the filesystem sessions of NFS clients.
	Peer = "nfs"
)

// Attach returns the client's lease on an export. The first call opens it, and counts as the mount.
func (c *Client) Attach(ctx context.Context, e *export.Export, from netip.Addr, host string) (*Lease, error) {
	r, err := c.recordWith(ctx, func(r *Record) bool { return r.leaseOn(e.Key) != nil })
	if err != nil {
		return nil, err
	}
	if l := r.leaseOn(e.Key); l != nil {
		return l, nil
	}
	rows := machine.NewClient(c.registry.rows, e.Key.FS)
	opened, err := rows.OpenSession(ctx, &machine.OpenSession{
		Host: catalog.SessionHost(label(host, from), e.Key.AccessPoint), Peer: Peer, Lease: uint32(heldTime.Milliseconds()),
	})
	if err != nil {
		return nil, err
	}
	r, err = c.registry.update(ctx, c.id, func(_ *txn, r *Record) error {
		switch {
		case r.leaseOn(e.Key) != nil: // another request was faster
		case len(r.leases) == MaxLeases:
			return nfserr.NoSpc
		default:
			r.addLease(e.Key, opened.Session)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	l := r.leaseOn(e.Key)
	if l.Session == opened.Session {
		c.registry.exports.RecordMount(ctx, e, from)
	} else {
		closeSession(ctx, rows, opened.Session)
	}
	return l, nil
}

// label names a client for operators. The host is its own claim.
func label(host string, from netip.Addr) string {
	if host == "" || strings.ContainsFunc(host, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return from.String()
	}
	return fmt.Sprintf("%s (%s)", host, from)
}

// Lease returns the lease that a stateid names.
func (c *Client) Lease(ctx context.Context, number uint16) (*Lease, error) {
	r, err := c.recordWith(ctx, func(r *Record) bool { return r.leaseNumbered(number) != nil })
	if err != nil {
		return nil, err
	}
	if l := r.leaseNumbered(number); l != nil {
		return l, nil
	}
	if number == 0 || number > r.lastLease {
		return nil, nfserr.BadStateID
	}
	return nil, nfserr.Expired
}

// Detach forgets a lease whose session or export has ended.
func (c *Client) Detach(ctx context.Context, l *Lease) error {
	_, err := c.registry.update(ctx, c.id, func(_ *txn, r *Record) error {
		r.leases = slices.DeleteFunc(r.leases, func(other Lease) bool { return other == *l })
		return nil
	})
	return err
}

// RenewalDue reports whether the caller has to call [Client.Renew]. It tells only one of them.
func (c *Client) RenewalDue() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.renewed) < renewEvery {
		return false
	}
	c.renewed = time.Now()
	return true
}

// Renew extends the leases on all exports that the client may still use. After an error that is
// [nfserr.Transient], the client has to be sent to another node.
func (c *Client) Renew(ctx context.Context, from netip.Addr) error {
	now := c.registry.now()
	r, err := c.recordWith(ctx, func(*Record) bool { return true })
	if err != nil {
		return err
	}
	var renewals errgroup.Group
	for i := range r.leases {
		renewals.Go(func() error {
			if err := c.renew(ctx, &r.leases[i], from); nfserr.Transient(err) {
				return err
			}
			return nil
		})
	}
	if now.Sub(r.seen.Std()).Abs() > seenEvery {
		ctx, cancel := context.WithTimeout(ctx, refreshTime)
		defer cancel()
		_, _ = c.registry.update(ctx, c.id, func(_ *txn, r *Record) error { // the next renewal tries again
			r.seen = store.TimeOf(now)
			return nil
		})
	}
	return renewals.Wait()
}

func (c *Client) renew(ctx context.Context, l *Lease, from netip.Addr) error {
	rows := machine.NewClient(c.registry.rows, l.Export.FS)
	_, err := c.registry.exports.Open(ctx, l.Export, from)
	if c.useOf(l).revoked(err) || errors.Is(err, nfserr.Stale) {
		closeSession(ctx, rows, l.Session)
		return c.Detach(ctx, l)
	}
	if err != nil {
		return err
	}
	// Every open is recorded as it happens, so all of them count as announced.
	kept, err := rows.KeepAlive(ctx, &machine.KeepAlive{Renew: machine.Renew{Session: l.Session, Announced: math.MaxInt64}})
	if store.ReasonOf(err) == machine.ReasonSession {
		return c.Detach(ctx, l)
	}
	if err == nil && kept.Reap {
		reap(ctx, rows)
	}
	return err
}

// closeSession ends a session and passes its locks on. If that fails, the session expires.
func closeSession(ctx context.Context, rows *machine.Client, id machine.SessionID) {
	if rows.CloseSession(ctx, &machine.CloseSession{Session: id}) == nil {
		reap(ctx, rows)
	}
}

// reap frees removed files and ended sessions.
func reap(ctx context.Context, rows *machine.Client) {
	for began := time.Now(); time.Since(began) < reapTime; {
		if r, err := rows.Reap(ctx); err != nil || !r.More {
			return
		}
	}
}
