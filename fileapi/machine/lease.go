package machine

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Lease asks for leases on inodes. If one is asked for and others have leases in the
// way, these are recalled, and until they are given back the error is
// [ReasonRecall]. Of several inodes, such ones are left out, and so are those that
// are gone or have too many leases: a listing can be cached with one command.
// Nobody has to give up what he reads for a lease to write: what others have leases on is left out
// then, too, and so are directories in which a limit may refuse what the caller makes.
type Lease struct {
	Caller
	Inos  []Ino // at most MaxLeases
	Write bool
}

func (x *Lease) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.List(c, &x.Inos, MaxLeases, func(n *Ino) { wire.Uvarint(c, n) })
	c.Bool(&x.Write)
}

// Leased are the inodes on which leases were granted, as they are now.
type Leased struct{ Granted []Attr }

func (l *Leased) Wire(c *wire.Coder) {
	wire.List(c, &l.Granted, MaxLeases, func(a *Attr) { a.Wire(c) })
}

// Yield gives leases back. What was cached to be written must have been written.
type Yield struct {
	Session SessionID
	Inos    []Ino
}

func (x *Yield) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	wire.List(c, &x.Inos, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
}

// Reclaim recalls the lease to write to an inode, so that it can be looked at.
type Reclaim struct{ Ino Ino }

func (x *Reclaim) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Ino) }

// reclaim waits until nobody has the lease to write to what err is about.
func (c *Client) reclaim(ctx context.Context, err error) error {
	var lent *store.Error
	if !errors.As(err, &lent) {
		return err
	}
	n, bad := strconv.ParseUint(lent.Resource, 10, 64)
	if bad != nil {
		return err
	}
	return Insist(ctx, func() error { return c.Do(ctx, Ino(n), OpReclaim, &Reclaim{Ino(n)}, nil) })
}

// Mounts get this long to give leases back before a command is tried again, and each time twice
// as long.
const (
	FirstPause = 5 * time.Millisecond
	mostPause  = 80 * time.Millisecond
)

// Insist gives a command until no lease is in its way. That takes no longer than the lease of who
// has it.
func Insist(ctx context.Context, f func() error) error {
	for backoff := retry.Exponential(FirstPause, mostPause); ; {
		err := f()
		if store.ReasonOf(err) != ReasonRecall {
			return err
		}
		if err := backoff.Wait(ctx); err != nil {
			return err
		}
	}
}
