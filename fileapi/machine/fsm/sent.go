package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func readBelow(x *machine.AskBelow, v view) (machine.Wirer, error) {
	out := &machine.Below{}
	for _, n := range x.Inos {
		a, ok, err := v.attrBelow(n, x.Dir)
		if store.ReasonOf(err) == machine.ReasonStale {
			continue
		}
		if err == nil && !ok {
			err = machine.Refuse(store.KindDenied, machine.ReasonAccess, "%v", n)
		}
		if err != nil {
			return nil, err
		}
		out.List = append(out.List, *a)
	}
	return out, nil
}

// attrBelow returns an inode, and whether it is below a directory. One of a snapshot must have
// been there then.
func (v view) attrBelow(n, dir machine.Ino) (*machine.Attr, bool, error) {
	if !n.Past() {
		r, err := v.inode(n)
		if err != nil {
			return nil, false, err
		}
		ok, err := v.below(r, dir)
		return &r.Attr, ok, err
	}
	if n&machine.ListBit != 0 {
		a, ok, err := v.attrBelow(n&^(machine.PastBit|machine.ListBit), dir)
		if err == nil {
			a.Ino = n
		}
		return a, ok, err
	}
	e, was, err := v.era(n)
	if err != nil {
		return nil, false, err
	}
	a, ok, err := v.as(e.id).attrBelow(was, dir)
	if err == nil {
		e.attr(a)
	}
	return a, ok, err
}

// below reports whether an inode is a directory or has a name below it. What has no name any
// more is where it was made.
func (v view) below(r *machine.InodeRec, dir machine.Ino) (ok bool, err error) {
	switch {
	case dir == machine.Root:
		return true, nil
	case r.Type == machine.TypeDir:
		return v.dirBelow(r.Ino, dir)
	case r.Links == 0:
		return v.dirBelow(r.Ino.Home(), dir)
	}
	if ok, err = v.dirBelow(r.Parent, dir); ok || err != nil || r.Links == 1 {
		return ok, err
	}
	err = v.walk(machine.ColParent, r.Ino, nil, func(suffix, _ []byte) (bool, error) {
		var err error
		ok, err = v.dirBelow(machine.InoOf(suffix), dir)
		return ok, err
	})
	return ok, err
}

func (v view) dirBelow(at, dir machine.Ino) (bool, error) {
	for at != dir && at != machine.Root {
		r, err := v.inode(at)
		if store.ReasonOf(err) == machine.ReasonStale {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if r.Links == 0 { // and so its parent is said to be the root
			return false, nil
		}
		at = r.Parent
	}
	return at == dir, nil
}
