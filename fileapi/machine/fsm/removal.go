package fsm

import (
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/sqlitefile"
	"github.com/cairn-storage/cairn/store"
)

// Cluster version 4 changes what a removal does. Replicas must agree on the first log entry that it applies
// to, so each filesystem is upgraded by a command. From then on:
//
//   - The trash records every removed name, also of a file that has others, with its [machine.Circumstances].
//   - An inode leaves all totals with its last name; see uncount.
//   - No limit rejects a command that only removes names.

// maxDelay bounds [machine.Circumstances.Delay], which a mount with a wrong clock would inflate.
const maxDelay = 5 * time.Second

func (c *change) circumstances(p *place, at store.Time) (*machine.Circumstances, error) {
	delay := int64(at) - time.Duration(c.now).Milliseconds()
	delay = min(max(delay, 0), maxDelay.Milliseconds())
	locked, err := c.holdsDatabaseOf(p)
	return &machine.Circumstances{Session: c.who.Session, Remover: p.remover, Delay: uint32(delay), DirMtime: p.dirMtime, Replaced: p.replaced, Locked: locked}, err
}

// holdsDatabaseOf returns [machine.Circumstances.Locked] for a name.
func (c *change) holdsDatabaseOf(p *place) (bool, error) {
	name := sqlitefile.Database(p.name)
	if name == "" {
		return false, nil
	}
	database, err := c.entry(p.dir.Ino, name)
	if err != nil || database == nil {
		return false, err
	}
	r, err := c.locks(database.Ino)
	return slices.ContainsFunc(r.held, func(l machine.Lock) bool { return l.Write && l.Session == c.who.Session }), err
}

// uncount takes an inode without a name out of all totals, which frees its quota before it frees its space.
func (c *change) uncount(x *inode) error {
	t, err := c.trashTime()
	if err != nil || !t.upgraded || !x.Counted() {
		return err
	}
	s, err := c.snapshots()
	if err != nil || s.replica { // its totals are those of the source
		return err
	}
	c.charge(x.Parent, -int64(x.Mapped), -1)
	c.chargeUser(x.UID, -int64(x.Mapped), -1)
	x.Flags |= machine.FlagUncounted
	x.changed = true
	return nil
}

// recount undoes uncount.
func (c *change) recount(x *inode) {
	if x.Counted() {
		return
	}
	c.charge(x.Parent, int64(x.Mapped), 1)
	c.chargeUser(x.UID, int64(x.Mapped), 1)
	x.Flags &^= machine.FlagUncounted
	x.changed = true
}

// recountGrown counts the removed files that the command has made larger, until they are closed.
// Otherwise a program could write without limit to a file that it has unlinked.
func (c *change) recountGrown() {
	for _, x := range c.inodes {
		if !x.ended && x.row != nil && !x.row.Counted() && x.Mapped > x.row.Mapped {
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
	case *machine.Remove, *machine.Drop:
		return true
	case *machine.Rename:
		return x.Dir == x.ToDir
	case *machine.NFS:
		return onlyRemoves(x.Op)
	case *machine.Commit:
		return onlyRemoves(&x.Batch)
	case *machine.Batch:
		return !slices.ContainsFunc(x.Parts, func(p machine.Part) bool { return !onlyRemoves(p.Command) })
	}
	return false
}

func applyUpgradeRemovals(_ *machine.UpgradeRemovals, c *change) (machine.Wirer, error) {
	return nil, c.setTrash(func(t *trashTimeRec) { t.upgraded = true })
}

func readUpgraded(_ *machine.AskUpgraded, v view) (machine.Wirer, error) {
	t, err := v.trashTime()
	return &machine.Upgraded{Is: t.upgraded}, err
}
