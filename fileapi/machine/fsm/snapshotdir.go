package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// list answers a query about the directory n of a directory's snapshots. Whoever may do
// something with the directory may do the same with this one, but for writing.
func (v view) list(x machine.Query, n machine.Ino) (machine.Wirer, error) {
	dir := n &^ (machine.PastBit | machine.ListBit)
	r, err := v.inode(dir)
	if err != nil {
		return nil, err
	}
	switch x := x.(type) {
	case *machine.AskAttr:
		a := r.Attr
		a.Ino, a.Parent, a.Mode, a.Links, a.Lent = n, dir, a.Mode&^0o222, 2, false
		return &a, v.may(x.Sender(), r, x.Want)
	case *machine.AskLookup:
		if err := v.may(x.Sender(), r, machine.MayExec); err != nil {
			return nil, err
		}
		slot, s, err := v.snapshotNamed(x.Name)
		if err != nil {
			return nil, err
		}
		if s == nil {
			return nil, noEntry(n, x.Name)
		}
		a, err := v.dirOf(dir, slot, s)
		if err == nil && a == nil {
			err = noEntry(n, x.Name)
		}
		return a, err
	case *machine.AskEntries:
		return v.listSnapshots(x, dir)
	case *machine.AskXattrs:
		if x.Name != "" {
			return nil, machine.NoXattr(n, x.Name)
		}
		return &machine.Xattrs{}, nil
	}
	return nil, machine.Refuse(store.KindInvalid, machine.ReasonIsDir, "%v", n)
}

// dirOf returns a directory as a snapshot has it, nil if it has not.
func (v view) dirOf(dir machine.Ino, slot uint32, s *snapshotRec) (*machine.Attr, error) {
	r, err := v.as(s.id).inode(dir)
	if store.ReasonOf(err) == machine.ReasonStale || err == nil && r.Links == 0 {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	(&era{s.id, slot}).attr(&r.Attr)
	return &r.Attr, nil
}

// listSnapshots lists the snapshots that have a directory. Cookies are their slots.
func (v view) listSnapshots(x *machine.AskEntries, dir machine.Ino) (machine.Wirer, error) {
	out := &machine.Entries{End: true}
	return out, v.eachSnapshot(func(slot uint32, s *snapshotRec) (bool, error) {
		cookie := uint64(slot) + firstCookie
		if !s.listed() || cookie <= x.After {
			return false, nil
		}
		if len(out.List) == int(x.Max) {
			out.End = false
			return true, nil
		}
		a, err := v.dirOf(dir, slot, s)
		if err != nil || a == nil {
			return err != nil, err
		}
		e := machine.Entry{Cookie: cookie, Ino: a.Ino, Type: a.Type, Name: s.name}
		if x.Attrs {
			e.Attr = a
		}
		out.List = append(out.List, e)
		return false, nil
	})
}
