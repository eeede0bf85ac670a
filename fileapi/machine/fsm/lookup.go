package fsm

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

func readLookup(x *machine.AskLookup, v view) (machine.Wirer, error) {
	if err := machine.CheckName(x.Name); err != nil {
		return nil, err
	}
	d, err := v.inode(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := d.Directory(); err != nil {
		return nil, err
	}
	if err := v.settled(d, x.Session); err != nil {
		return nil, err
	}
	if err := v.may(x.Sender(), d, machine.MayExec); err != nil {
		return nil, err
	}
	e, err := v.entry(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, noEntry(x.Dir, x.Name)
	}
	r, err := v.inode(e.Ino)
	if err == nil {
		err = v.settled(r, x.Session)
	}
	if err != nil {
		return nil, err
	}
	return &r.Attr, nil
}

func readAttr(x *machine.AskAttr, v view) (machine.Wirer, error) {
	r, err := v.inode(x.Ino)
	if err == nil {
		err = v.settled(r, x.Session)
	}
	if err != nil {
		return nil, err
	}
	return &r.Attr, v.may(x.Sender(), r, x.Want)
}

func readEntries(x *machine.AskEntries, v view) (machine.Wirer, error) {
	d, err := v.inode(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := d.Directory(); err != nil {
		return nil, err
	}
	if err := v.settled(d, x.Session); err != nil {
		return nil, err
	}
	out := &machine.Entries{List: make([]machine.Entry, 0, min(uint64(x.Max), d.Size)), End: true}
	size := 0
	if x.After == ^uint64(0) {
		return out, nil
	}
	err = v.walk(machine.ColOrder, x.Dir, machine.BE64(x.After+1), func(suffix, value []byte) (bool, error) {
		if len(out.List) == int(x.Max) || size > machine.PageBytes {
			out.End = false
			return true, nil
		}
		var o machine.OrderRec
		if err := machine.DecodeRow(value, &o, "order row"); err != nil {
			return true, err
		}
		e := machine.Entry{Cookie: binary.BigEndian.Uint64(suffix), Ino: o.Ino, Type: o.Typ, Name: o.Name}
		size += len(o.Name) + 16
		if x.Attrs {
			r, err := v.inode(o.Ino)
			if err != nil {
				return true, err
			}
			if v.settled(r, x.Session) == nil { // else who wants them asks for that one
				e.Attr = &r.Attr
			}
			size += 64 + len(r.Target)
		}
		out.List = append(out.List, e)
		return false, nil
	})
	return out, err
}
