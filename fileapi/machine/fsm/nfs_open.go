package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func nfsOpen(x *machine.NFSOpen, c *change, out *machine.Outcome) error {
	if !x.Ino.Past() {
		if err := useFile(c, x.Ino, x.Tiered); err != nil {
			return err
		}
	}
	a, err := mayOpen(c.view, c.who, x.Ino, x.Access)
	if err != nil {
		return err
	}
	states, err := loadStates(c.view, x.Ino, c.who.Session)
	if err != nil {
		return err
	}
	// A client opens the file that it has cached under a name, and looks the name up again only if that is stale.
	// If it has removed the name itself, it means this very file, as in /proc/self/fd.
	if a.Links == 0 && !states.removed {
		return stale(x.Ino)
	}
	states.removed = a.Links == 0 // it may have been restored
	out.Attr = *a
	out.State = states.open(&x.Opening)
	return putStates(c, x.Ino, states)
}

// useFile recalls a write lease on a file that is being opened, and with tiered records its use.
func useFile(c *change, ino machine.Ino, tiered bool) error {
	n, err := c.inode(ino)
	if err != nil {
		return err
	}
	s, err := c.snapshots()
	if err != nil {
		return err
	}
	if tiered && !s.replica {
		n.markUsed(c.at)
	}
	return c.settled(n)
}

// mayOpen returns a regular file, which may be in a snapshot, if the caller has the permission. To
// execute a file, a client has to read it.
func mayOpen(v view, who *machine.Caller, n machine.Ino, want machine.Access) (*machine.Attr, error) {
	reply, err := v.answer(&machine.AskAttr{Caller: *who, Ino: n, Want: want})
	if want == machine.MayRead && store.ReasonOf(err) == machine.ReasonAccess {
		reply, err = v.answer(&machine.AskAttr{Caller: *who, Ino: n, Want: machine.MayExec})
	}
	if err != nil {
		return nil, err
	}
	a := reply.(*machine.Attr)
	return a, openable(a)
}

func openable(a *machine.Attr) error {
	if a.Type == machine.TypeSymlink {
		return machine.Refuse(store.KindInvalid, machine.ReasonSymlink, "%v", a.Ino)
	}
	return (&machine.InodeRec{Attr: *a}).Regular()
}

// markRemovedOverNFS records that an NFS client removes the last name of an inode that it has open, and reports
// whether that is so. A mount says so in its command.
func markRemovedOverNFS(c *change, n machine.Ino) (bool, error) {
	if _, nfs := c.cmd.(*machine.NFS); !nfs {
		return false, nil
	}
	states, err := loadStates(c.view, n, c.who.Session)
	if err != nil || len(states.list) == 0 {
		return false, err
	}
	states.removed = true
	return true, putStates(c, n, states)
}

func nfsRelease(x *machine.NFSRelease, id machine.StateID, c *change, out *machine.Outcome) error {
	states, err := loadStates(c.view, x.Ino, x.Session)
	if err != nil {
		return err
	}
	s, err := states.find(id)
	switch {
	case err != nil:
		return err
	case x.Unused && s.isOpen():
		return refuseState(machine.ReasonLocksHeld, id)
	case !x.Unused && !s.isOpen():
		return refuseState(machine.ReasonState, id)
	case x.Keep&^s.access != 0:
		return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "more access to %v than it was opened with", x.Ino)
	case x.Keep != 0:
		s.access = x.Keep
		out.State = s.advance()
		return putStates(c, x.Ino, states)
	}
	noLockOwners := len(states.list) == 1
	states.remove(s.Number)
	if noLockOwners {
		return putStates(c, x.Ino, states)
	}
	released, err := releaseOwnerless(c, x.Ino, states)
	if err != nil {
		return err
	}
	if released && x.Unused {
		return refuseState(machine.ReasonLocksHeld, id)
	}
	return putStates(c, x.Ino, states)
}
