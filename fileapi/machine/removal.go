package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
)

// Remover identifies the process that removes a name, so that a restore can tell the deletions of
// one `rm -r` from those before it. The zero value means unknown.
type Remover struct {
	Process uint32 // on the mount's host
	// Step orders the removals and directory listings of one mount.
	Step uint64
	// Listed is the step at which the process began to list the directory; 0: it is not known to have.
	Listed uint64
	// Creates says that the process has created a file in the directory since it last listed it, as a
	// program does that cleans up its own temporary files.
	Creates bool
}

// HiddenProcess stands for all the processes that a mount cannot tell apart, as those outside its PID
// namespace. Listed is then the last listing by any of them, and Creates is false.
const HiddenProcess = 1<<32 - 1

func (r *Remover) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Process)
	wire.Uvarint(c, &r.Step)
	wire.Uvarint(c, &r.Listed)
	c.Bool(&r.Creates)
}

// Circumstances say how a name came into the trash.
//
// Format: uvarint session, process, step, listed | u8 creates | uvarint delay | i64 the directory's mtime | u8 replaced, locked.
type Circumstances struct {
	Session SessionID // 0: there was none, as for S3
	Remover
	Delay    uint32 // for how many milliseconds the mount had queued the removal
	DirMtime int64  // of the directory, before the removal
	Replaced bool   // by a rename or an upload
	// Locked says that the name is that of a SQLite recovery file, and that the session had a write lock on
	// its database. SQLite has one whenever it deletes such a file, unless it is told to use no locks.
	Locked bool
}

func (h *Circumstances) Wire(c *wire.Coder) {
	wire.Uvarint(c, &h.Session)
	h.Remover.Wire(c)
	wire.Uvarint(c, &h.Delay)
	wire.U64(c, &h.DirMtime)
	c.Bools(&h.Replaced, &h.Locked)
}

// Counted reports whether an inode is in the totals of its directories and its owner.
func (r *InodeRec) Counted() bool { return r.Flags&FlagUncounted == 0 }

type UpgradeRemovals struct{}

func (*UpgradeRemovals) Wire(*wire.Coder) {}

type AskUpgraded struct{}

func (*AskUpgraded) Wire(*wire.Coder) {}

type Upgraded struct{ Is bool }

func (u *Upgraded) Wire(c *wire.Coder) { c.Bool(&u.Is) }

// UpgradeRemovals switches the filesystem to the removals of cluster version 4. It may be repeated.
func (c *Client) UpgradeRemovals(ctx context.Context) error {
	return c.Do(ctx, Root, OpUpgradeRemovals, &UpgradeRemovals{}, nil)
}

// RemovalsUpgraded reports whether [Client.UpgradeRemovals] was called.
func (c *Client) RemovalsUpgraded(ctx context.Context) (bool, error) {
	var u Upgraded
	err := c.ask(ctx, Root, QueryUpgraded, &AskUpgraded{}, &u)
	return u.Is, err
}
