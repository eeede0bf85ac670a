package machine

import "github.com/cairn-storage/cairn/store"

// list answers a query about the directory n of a directory's snapshots. Whoever may do
// something with the directory may do the same with this one, but for writing.
func (v view) list(x query, n Ino) (wirer, error) {
	dir := n &^ (pastBit | listBit)
	r, err := v.inode(dir)
	if err != nil {
		return nil, err
	}
	switch x := x.(type) {
	case *askAttr:
		a := r.Attr
		a.Ino, a.Parent, a.Mode, a.Links, a.Lent = n, dir, a.Mode&^0o222, 2, false
		return &a, v.may(x.caller(), r, x.Want)
	case *askLookup:
		if err := v.may(x.caller(), r, MayExec); err != nil {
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
	case *askEntries:
		return v.listSnapshots(x, dir)
	case *askXattrs:
		if x.Name != "" {
			return nil, noXattr(n, x.Name)
		}
		return &Xattrs{}, nil
	}
	return nil, refuse(store.KindInvalid, ReasonIsDir, "%v", n)
}

// dirOf returns a directory as a snapshot has it, nil if it has not.
func (v view) dirOf(dir Ino, slot uint32, s *snapshotRec) (*Attr, error) {
	r, err := v.as(s.id).inode(dir)
	if store.ReasonOf(err) == ReasonStale || err == nil && r.Links == 0 {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	(&era{s.id, slot}).attr(&r.Attr)
	return &r.Attr, nil
}

// listSnapshots lists the snapshots that have a directory. Cookies are their slots.
func (v view) listSnapshots(x *askEntries, dir Ino) (wirer, error) {
	out := &Entries{End: true}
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
		e := Entry{Cookie: cookie, Ino: a.Ino, Type: a.Type, Name: s.name}
		if x.Attrs {
			e.Attr = a
		}
		out.List = append(out.List, e)
		return false, nil
	})
}
