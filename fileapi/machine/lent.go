package machine

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Who has the lease to write to a directory may have done things there that the machine has not
// heard of; see [Batch]. Everybody else has to recall it before he looks: queries are refused with
// [ReasonLent], which [Client] sees to, and commands recall by themselves.

// nobodys is a session that nobody has. It holds, in colHeld, all directories and files that are
// lent to be written to, so that they are found.
const nobodys SessionID = 0

// errLent ends a command that looks at what is lent. Its recalls are made.
var errLent = errors.New("lent")

// settled checks that nobody but a session may know more of an inode than the machine.
func (v view) settled(r *inodeRec, s SessionID) error {
	if _, past := v.rd.(*moment); past || r.flags&flagWriter == 0 || store.Leaderless(v.rd) {
		return nil
	}
	l, err := v.leases(r.Ino)
	if err != nil || l.of(s) >= 0 {
		return err
	}
	writer := slices.IndexFunc(l.leases, func(l lease) bool { return l.write })
	if writer < 0 {
		return nil
	}
	if over, err := v.isOver(l.leases[writer].session); over || err != nil {
		return err
	}
	return &store.Error{Kind: store.KindConflict, Reason: ReasonLent, Resource: strconv.FormatUint(uint64(r.Ino), 10)}
}

// settled is that for a command.
func (c *change) settled(x *inode) error {
	if x.flags&flagWriter == 0 {
		return nil
	}
	before := len(c.recalls)
	err := c.want(x, false)
	if err == nil && len(c.recalls) > before {
		err = errLent
	}
	return err
}

// settleAll is settled for the whole filesystem, but for sessions that are too many.
func (c *change) settleAll() error {
	err := c.eachHeld(nobodys, heldLease, func(_ heldKind, n Ino) (bool, error) {
		x, err := c.inode(n)
		if err == nil {
			err = c.want(x, false)
		}
		return len(c.recalls) == MaxPage, err
	})
	if err == nil && len(c.recalls) > 0 {
		err = errLent
	}
	return err
}

// lendable reports whether nothing limits what the caller makes in a directory. Else his programs
// would be told that it is there, and hear too late that it could not be.
func (c *change) lendable(n *inode) (bool, error) {
	if n.Type != TypeDir {
		return true, nil
	}
	limit, err := c.anyLimit(n.Ino, c.who.UID)
	return limit == Usage{}, err
}

// reclaim recalls the lease to write to an inode, so that it can be looked at.
type reclaim struct{ Ino Ino }

func (x *reclaim) wire(c *wire.Coder) { wire.Uvarint(c, &x.Ino) }

func (x *reclaim) apply(c *change) (wirer, error) {
	n, err := c.inode(x.Ino)
	if store.ReasonOf(err) == ReasonStale {
		return nil, nil
	}
	if err == nil {
		err = c.settled(n)
	}
	return nil, err
}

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
	return Insist(ctx, func() error { return c.do(ctx, Ino(n), opReclaim, &reclaim{Ino(n)}, nil) })
}

// Mounts get this long to give leases back before a command is tried again, and each time twice
// as long.
const (
	firstPause = 5 * time.Millisecond
	mostPause  = 80 * time.Millisecond
)

// Insist gives a command until no lease is in its way. That takes no longer than the lease of who
// has it.
func Insist(ctx context.Context, f func() error) error {
	for backoff := retry.Exponential(firstPause, mostPause); ; {
		err := f()
		if store.ReasonOf(err) != ReasonRecall {
			return err
		}
		if err := backoff.Wait(ctx); err != nil {
			return err
		}
	}
}
