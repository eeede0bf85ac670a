package fsm

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyNFS(x *machine.NFS, c *change) (machine.Wirer, error) {
	if reject, ok := x.Op.(*machine.NFSReject); ok {
		return &machine.Outcome{Rejected: reject.Status}, nil
	}
	c.who = x.Op.Sender()
	if err := c.alive(c.who.Session); err != nil {
		return nil, err
	}
	out := &machine.Outcome{}
	err := runNFSOp(x, c, out)
	if err != nil && !errors.Is(err, errLent) {
		return nil, err
	}
	leased := len(c.recalls) > 0
	if leased != x.RecallOnly { // the error discards the operation's changes
		return nil, machine.Refuse(store.KindConflict, machine.ReasonRecall, "%v", x.Route())
	}
	return out, nil
}

func runNFSOp(x *machine.NFS, c *change, out *machine.Outcome) error {
	switch op := x.Op.(type) {
	case *machine.NFSCreate:
		err := nfsCreate(op, c, out)
		return reportDirectory(c, op.Dir, &out.Dir, err)
	case *machine.Link:
		_, err := applyLink(op, c)
		return reportDirectory(c, op.Dir, &out.Dir, err)
	case *machine.Remove:
		err := nfsRemove(op, c)
		return reportDirectory(c, op.Dir, &out.Dir, err)
	case *machine.Rename:
		err := nfsRename(op, c)
		err = reportDirectory(c, op.Dir, &out.Dir, err)
		return reportDirectory(c, op.ToDir, &out.ToDir, err)
	case *machine.SetAttr:
		return nfsSetAttr(op, x.State, c, out)
	case *machine.Write:
		return nfsWrite(op, x.State, c, out)
	case *machine.NFSOpen:
		return nfsOpen(op, c, out)
	case *machine.NFSRelease:
		return nfsRelease(op, x.State, c, out)
	case *machine.NFSLock:
		return nfsLock(op, x.State, c, out)
	}
	return errNoHandler
}

// reportDirectory sets a directory's versions after an operation on its entries, and passes the
// operation's result on. A removed directory is stale, so that the client looks its path up again.
func reportDirectory(c *change, dir machine.Ino, v *machine.Versions, result error) error {
	if result != nil && store.ReasonOf(result) != machine.ReasonName {
		return result
	}
	d, err := c.inode(dir)
	if err != nil {
		return err
	}
	if d.Links == 0 {
		return stale(dir)
	}
	*v = machine.Versions{Before: d.row.Version, After: d.Version}
	return result
}

func nfsCreate(x *machine.NFSCreate, c *change, out *machine.Outcome) error {
	repeated, err := repeatsCreation(x, c)
	if err != nil {
		return err
	}
	truncates := x.Truncates()
	x.Exclusive = x.Exclusive && !repeated
	made, err := applyMake(&x.Make, c)
	if err != nil {
		return err
	}
	out.Made = *made.(*machine.Made)
	if out.Existed {
		err := nfsOpen(&machine.NFSOpen{Ino: out.Ino, Opening: x.Open}, c, out)
		if err != nil || !truncates {
			return err
		}
		return nfsSetAttr(&machine.SetAttr{Caller: x.Caller, Ino: out.Ino, Set: machine.SetSize}, machine.StateID{}, c, out)
	}
	if x.Then.Set != 0 {
		x.Then.Caller, x.Then.Ino, x.Then.Opened = x.Caller, out.Ino, true
		a, err := applySetAttr(&x.Then, c)
		if err != nil {
			return err
		}
		out.Attr = *a.(*machine.Attr)
	}
	if x.Open.Access == 0 {
		return nil
	}
	states := &statesRec{}
	out.State = states.open(&x.Open)
	return putStates(c, out.Ino, states)
}

// repeatsCreation reports whether the session has created the file before, with the same verifier.
func repeatsCreation(x *machine.NFSCreate, c *change) (bool, error) {
	if x.Open.Verifier == 0 {
		return false, nil
	}
	p, err := c.place(x.Dir, x.Name)
	if err != nil || p.EntryRec == nil {
		return false, err
	}
	states, err := loadStates(c.view, p.Ino, x.Session)
	return states.first(func(s *state) bool { return s.verifier == x.Open.Verifier }) != nil, err
}

func nfsRemove(x *machine.Remove, c *change) error {
	p, err := c.place(x.Dir, x.Name)
	if err != nil {
		return err
	}
	x.Directory = p.EntryRec != nil && p.Typ == machine.TypeDir
	_, err = applyRemove(x, c)
	return err
}

func nfsRename(x *machine.Rename, c *change) error {
	silly, err := isSillyRename(x, c)
	if err != nil {
		return err
	}
	if silly { // the open keeps the file, and the trash gets its real name
		_, err = removeName(&machine.Remove{Caller: x.Caller, Dir: x.Dir, Name: x.Name}, c, true)
		return err
	}
	_, err = applyRename(x, c)
	return err
}

// isSillyRename reports whether Linux hides an open file that a program is about to replace. The new name
// is ".nfs", the inode number in 16 digits, and a counter in 8.
func isSillyRename(x *machine.Rename, c *change) (bool, error) {
	digits, hidden := strings.CutPrefix(x.ToName, ".nfs")
	if !hidden || len(digits) != 24 || x.Dir != x.ToDir {
		return false, nil
	}
	p, err := c.place(x.Dir, x.Name)
	if err != nil || p.EntryRec == nil || digits[:16] != fmt.Sprintf("%016x", uint64(p.Ino)) {
		return false, err
	}
	states, err := loadStates(c.view, p.Ino, x.Session)
	return len(states.list) > 0, err
}

func nfsSetAttr(x *machine.SetAttr, id machine.StateID, c *change, out *machine.Outcome) error {
	x.Opened = id.Number != 0
	if _, err := writable(c, x.Ino, id); err != nil {
		return err
	}
	a, err := applySetAttr(x, c)
	if err != nil {
		return err
	}
	out.Attr = *a.(*machine.Attr)
	return nil
}

func nfsWrite(x *machine.Write, id machine.StateID, c *change, out *machine.Outcome) error {
	n, err := writable(c, x.Ino, id)
	if err != nil {
		return err
	}
	err = openable(&n.Attr)
	if err == nil && id.Number == 0 {
		err = c.may(c.who, &n.InodeRec, machine.MayWrite)
	}
	if err != nil || len(x.Slices) == 0 {
		out.Attr = n.Attr
		return err
	}
	reply, err := applyWrite(x, c)
	if err != nil {
		return err
	}
	written := reply.(*machine.Written)
	out.Attr, out.Compact = written.Attr, written.Compact
	return nil
}

// writable returns an inode that is to be changed. A state, if there is one, must allow writing.
func writable(c *change, ino machine.Ino, id machine.StateID) (*inode, error) {
	n, err := c.inode(ino)
	if err != nil {
		return nil, err
	}
	states, err := loadStates(c.view, ino, c.who.Session)
	if err != nil {
		return nil, err
	}
	if id.Number == 0 {
		return n, states.reaches(&n.Attr)
	}
	s, err := states.find(id)
	if err != nil {
		return nil, err
	}
	return n, states.allows(s, machine.MayWrite)
}

func readNFSMap(x *machine.AskNFSMap, v view) (machine.Wirer, error) {
	if err := mayReadOverNFS(x, v); err != nil {
		return nil, err
	}
	out, size := &machine.FirstMaps{}, 0
	for _, s := range x.Stretches {
		reply, err := v.answer(&machine.AskMap{Ino: x.Ino, Off: s.Off, Len: s.Len})
		if err != nil {
			return nil, err
		}
		m := reply.(*machine.Map)
		out.List = append(out.List, *m)
		size += m.Bytes()
		if size > machine.PageBytes {
			break
		}
	}
	return out, nil
}

func mayReadOverNFS(x *machine.AskNFSMap, v view) error {
	states, err := loadStates(v, x.Ino, x.Session)
	if err != nil {
		return err
	}
	if x.State.Number != 0 {
		if err := v.alive(x.Session); err != nil {
			return err
		}
		s, err := states.find(x.State)
		if err != nil || len(x.Stretches) == 0 || states.allows(s, machine.MayRead) == nil {
			return err
		}
	}
	a, err := mayOpen(v, &x.Caller, x.Ino, machine.MayRead)
	if err != nil {
		return err
	}
	return states.reaches(a)
}
