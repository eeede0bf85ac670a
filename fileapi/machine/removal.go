package machine

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/sqlitefile"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Cluster version 4 changes what a removal does. Replicas must agree on the first log entry that it applies
// to, so each filesystem is upgraded by a command. From then on:
//
//   - The trash records every removed name, also of a file that has others, with its [Circumstances].
//   - An inode leaves all totals with its last name; see uncount.
//   - No limit rejects a command that only removes names.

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

func (r *Remover) wire(c *wire.Coder) {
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

func (h *Circumstances) wire(c *wire.Coder) {
	wire.Uvarint(c, &h.Session)
	h.Remover.wire(c)
	wire.Uvarint(c, &h.Delay)
	wire.U64(c, &h.DirMtime)
	c.Bools(&h.Replaced, &h.Locked)
}

// maxDelay bounds [Circumstances.Delay], which a mount with a wrong clock would inflate.
const maxDelay = 5 * time.Second

func (c *change) circumstances(p *place, at store.Time) (*Circumstances, error) {
	delay := int64(at) - time.Duration(c.now).Milliseconds()
	delay = min(max(delay, 0), maxDelay.Milliseconds())
	locked, err := c.holdsDatabaseOf(p)
	return &Circumstances{Session: c.who.Session, Remover: p.remover, Delay: uint32(delay), DirMtime: p.dirMtime, Replaced: p.replaced, Locked: locked}, err
}

// holdsDatabaseOf returns [Circumstances.Locked] for a name.
func (c *change) holdsDatabaseOf(p *place) (bool, error) {
	name := sqlitefile.Database(p.name)
	if name == "" {
		return false, nil
	}
	database, err := c.entry(p.dir.Ino, name)
	if err != nil || database == nil {
		return false, err
	}
	r, err := c.locks(database.ino)
	return slices.ContainsFunc(r.held, func(l Lock) bool { return l.Write && l.Session == c.who.Session }), err
}

// counted reports whether an inode is in the totals of its directories and its owner.
func (r *inodeRec) counted() bool { return r.flags&flagUncounted == 0 }

// uncount takes an inode without a name out of all totals, which frees its quota before it frees its space.
func (c *change) uncount(x *inode) error {
	t, err := c.trashTime()
	if err != nil || !t.upgraded || !x.counted() {
		return err
	}
	s, err := c.snapshots()
	if err != nil || s.replica { // its totals are those of the source
		return err
	}
	c.charge(x.Parent, -int64(x.Mapped), -1)
	c.chargeUser(x.UID, -int64(x.Mapped), -1)
	x.flags |= flagUncounted
	x.changed = true
	return nil
}

// recount undoes uncount.
func (c *change) recount(x *inode) {
	if x.counted() {
		return
	}
	c.charge(x.Parent, int64(x.Mapped), 1)
	c.chargeUser(x.UID, int64(x.Mapped), 1)
	x.flags &^= flagUncounted
	x.changed = true
}

// recountGrown counts the removed files that the command has made larger, until they are closed.
// Otherwise a program could write without limit to a file that it has unlinked.
func (c *change) recountGrown() {
	for _, x := range c.inodes {
		if !x.ended && x.row != nil && !x.row.counted() && x.Mapped > x.row.Mapped {
			c.recount(x)
		}
	}
}

// unlessRemoving returns the error of an exceeded limit, unless the command only removes names. Removing
// a hard link can move the file's usage to a directory that is full.
func (c *change) unlessRemoving(exceeded error) error {
	if !onlyRemoves(c.cmd) {
		return exceeded
	}
	t, err := c.trashTime()
	if err != nil || t.upgraded {
		return err
	}
	return exceeded
}

func onlyRemoves(cmd any) bool {
	switch x := cmd.(type) {
	case *Remove, *Drop:
		return true
	case *Rename:
		return x.Dir == x.ToDir
	case *Commit:
		return onlyRemoves(&x.Batch)
	case *Batch:
		return !slices.ContainsFunc(x.Parts, func(p Part) bool { return !onlyRemoves(p.Command) })
	}
	return false
}

// needsUpgradedRemovals reports whether a command is one of those that cluster version 4 adds for
// removals, or has a [Remover].
func needsUpgradedRemovals(cmd []byte) bool {
	switch c, op := open(cmd); op {
	case opUpgradeRemovals, opRestoreName, opCopyDirectory:
		return true
	case opRemove, opBatch, opCommit:
		_, x, err := commands.Read(c, op)
		return err == nil && hasRemover(x)
	}
	return false
}

func hasRemover(cmd any) bool {
	switch x := cmd.(type) {
	case *Remove:
		return x.Remover.Process != 0
	case *Commit:
		return hasRemover(&x.Batch)
	case *Batch:
		return slices.ContainsFunc(x.Parts, func(p Part) bool { return hasRemover(p.Command) })
	}
	return false
}

type upgradeRemovals struct{}

func (*upgradeRemovals) wire(*wire.Coder) {}

func (*upgradeRemovals) apply(c *change) (wirer, error) {
	return nil, c.setTrash(func(t *trashTimeRec) { t.upgraded = true })
}

type askUpgraded struct{}

func (*askUpgraded) wire(*wire.Coder) {}

type upgraded struct{ is bool }

func (u *upgraded) wire(c *wire.Coder) { c.Bool(&u.is) }

func (*askUpgraded) read(v view) (wirer, error) {
	t, err := v.trashTime()
	return &upgraded{t.upgraded}, err
}

// UpgradeRemovals switches the filesystem to the removals of cluster version 4. It may be repeated.
func (c *Client) UpgradeRemovals(ctx context.Context) error {
	return c.do(ctx, Root, opUpgradeRemovals, &upgradeRemovals{}, nil)
}

// RemovalsUpgraded reports whether [Client.UpgradeRemovals] was called.
func (c *Client) RemovalsUpgraded(ctx context.Context) (bool, error) {
	var u upgraded
	err := c.ask(ctx, Root, queryUpgraded, &askUpgraded{}, &u)
	if store.Is(err, store.KindUnknownFormat) { // a node of an older release
		return false, nil
	}
	return u.is, err
}
