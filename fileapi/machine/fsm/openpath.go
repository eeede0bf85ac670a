package fsm

import "github.com/cairn-storage/cairn/fileapi/machine"

func readFile(x *machine.AskFile, v view) (machine.Wirer, error) {
	r, err := v.follow(x.User(), &x.Path)
	if err != nil {
		return nil, err
	}
	out := &machine.File{Attr: r.Attr, Implied: r.Flags&machine.FlagImplied != 0, Tag: r.Tag}
	if r.Type != machine.TypeFile {
		return out, nil
	}
	if err := v.may(x.User(), r, machine.MayRead); err != nil {
		return nil, err
	}
	l, err := readXattrs(&machine.AskXattrs{Ino: r.Ino, Caller: *x.User()}, v)
	if err != nil {
		return nil, err
	}
	out.Xattrs = l.(*machine.Xattrs).List
	off, n := min(x.Off, r.Size), x.Len
	if x.Suffix > 0 {
		off = r.Size - min(x.Suffix, r.Size)
		n = r.Size - off
	}
	m, err := readMap(&machine.AskMap{Ino: r.Ino, Off: off, Len: min(n, r.Size-off)}, v)
	if err != nil {
		return nil, err
	}
	out.Map = *m.(*machine.Map)
	out.Untold, err = v.untold(r)
	return out, err
}
