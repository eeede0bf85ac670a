package fsm

import (
	"errors"
	"slices"
	"strconv"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Who has the lease to write to a directory may have done things there that the machine has not
// heard of; see [machine.Batch]. Everybody else has to recall it before he looks: queries are refused with
// [machine.ReasonLent], which [machine.Client] sees to, and commands recall by themselves.

// nobodys is a session that nobody has. It holds, in ColHeld, all directories and files that are
// lent to be written to, so that they are found.
const nobodys machine.SessionID = 0

// errLent ends a command that looks at what is lent. Its recalls are made.
var errLent = errors.New("lent")

// settled checks that nobody but a session may know more of an inode than the machine.
func (v view) settled(r *machine.InodeRec, s machine.SessionID) error {
	if _, past := v.rd.(*moment); past || r.Flags&machine.FlagWriter == 0 || store.Leaderless(v.rd) {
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
	return &store.Error{Kind: store.KindConflict, Reason: machine.ReasonLent, Resource: strconv.FormatUint(uint64(r.Ino), 10)}
}

// settled is that for a command.
func (c *change) settled(x *inode) error {
	if x.Flags&machine.FlagWriter == 0 {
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
	err := c.eachHeld(nobodys, heldLease, func(_ heldKind, n machine.Ino) (bool, error) {
		x, err := c.inode(n)
		if err == nil {
			err = c.want(x, false)
		}
		return len(c.recalls) == machine.MaxPage, err
	})
	if err == nil && len(c.recalls) > 0 {
		err = errLent
	}
	return err
}

// lendable reports whether nothing limits what the caller makes in a directory. Else his programs
// would be told that it is there, and hear too late that it could not be.
func (c *change) lendable(n *inode) (bool, error) {
	if n.Type != machine.TypeDir {
		return true, nil
	}
	limit, err := c.anyLimit(n.Ino, c.who.UID)
	return limit == machine.Usage{}, err
}

func applyReclaim(x *machine.Reclaim, c *change) (machine.Wirer, error) {
	n, err := c.inode(x.Ino)
	if store.ReasonOf(err) == machine.ReasonStale {
		return nil, nil
	}
	if err == nil {
		err = c.settled(n)
	}
	return nil, err
}
