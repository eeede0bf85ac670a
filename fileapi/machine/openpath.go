package machine

import "github.com/cairn-storage/cairn/internal/wire"

// File is what a path leads to, with all that a reader of it asks for.
type File struct {
	Attr
	Implied bool // see [Path]
	Untold  bool // who reads the file is to tell of it, see [Used]
	Tag     string
	Xattrs  []Xattr
	Map     Map // of the stretch that was asked for
}

func (f *File) wire(c *wire.Coder) {
	f.Attr.wire(c)
	c.Bools(&f.Implied, &f.Untold)
	c.Str(&f.Tag, MaxTag)
	wireXattrs(c, &f.Xattrs)
	f.Map.wire(c)
}

// OpenPath opens what a path leads to for reading, and asks for the map of a stretch.
type OpenPath struct {
	By
	Path
	Off uint64
	Len uint64
	// Suffix, if it is not 0, is how many bytes before the end of the file are wanted instead.
	Suffix uint64
}

type askFile struct{ OpenPath }

func (x *askFile) wire(c *wire.Coder) {
	x.By.wire(c)
	x.Path.wire(c)
	wire.Uvarint(c, &x.Off)
	wire.Uvarint(c, &x.Len)
	wire.Uvarint(c, &x.Suffix)
}

func (x *askFile) read(v view) (wirer, error) {
	r, err := v.follow(x.user(), &x.Path)
	if err != nil {
		return nil, err
	}
	out := &File{Attr: r.Attr, Implied: r.flags&flagImplied != 0, Tag: r.tag}
	if r.Type != TypeFile {
		return out, nil
	}
	if err := v.may(x.user(), r, MayRead); err != nil {
		return nil, err
	}
	l, err := (&askXattrs{Ino: r.Ino, Caller: *x.user()}).read(v)
	if err != nil {
		return nil, err
	}
	out.Xattrs = l.(*Xattrs).List
	off, n := min(x.Off, r.Size), x.Len
	if x.Suffix > 0 {
		off = r.Size - min(x.Suffix, r.Size)
		n = r.Size - off
	}
	m, err := (&askMap{r.Ino, off, min(n, r.Size-off)}).read(v)
	if err != nil {
		return nil, err
	}
	out.Map = *m.(*Map)
	out.Untold, err = v.untold(r)
	return out, err
}
