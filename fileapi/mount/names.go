package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// The methods in this file are those of [machine.Client], in the session of the mount:
// whatever a Caller says of a session is replaced. They wait while the metadata are away,
// until ctx ends; a command that was sent is waited for.

// Lookup returns the inode that has a name in a directory.
func (fs *FS) Lookup(ctx context.Context, who *machine.Caller, dir machine.Ino, name string) (*machine.Attr, error) {
	since := fs.commits.Load()
	a, err := fs.lookup(ctx, who, dir, name)
	if err != nil {
		return nil, err
	}
	return fs.current(ctx, a, since)
}

// Attr returns an inode, with what was written here and is not committed.
func (fs *FS) Attr(ctx context.Context, n machine.Ino) (*machine.Attr, error) {
	since := fs.commits.Load()
	a, err := fs.attr(ctx, n)
	if err != nil {
		return nil, err
	}
	return fs.current(ctx, a, since)
}

// Access checks what access(2) does. Attributes alone allow nothing without a lease: there is
// none on what nobody may change, in snapshots and replicas.
func (fs *FS) Access(ctx context.Context, who *machine.Caller, n machine.Ino, want machine.Access) error {
	allowed, t := fs.leases.see(n, func(k *known) bool { return k.attr != nil && who.MayBy(k.attr, want) })
	if allowed {
		return nil
	}
	a, err := look(ctx, fs, fs.behind.count(), func(ctx context.Context) (*machine.Attr, error) { return fs.rows.Access(ctx, who, n, want) })
	if err == nil {
		t.learn(0, func(k *known) { k.is(a) })
	}
	return err
}

// SetAttr sets attributes. What was written before comes first, or with the same command.
func (fs *FS) SetAttr(ctx context.Context, x *machine.SetAttr) (*machine.Attr, error) {
	if a, err := fs.setBehind(ctx, x.Ino, func(*machine.Attr) *machine.SetAttr { return x }); a != nil || err != nil {
		return a, err
	}
	if n := fs.inodes.get(x.Ino); n != nil {
		if a, err := n.syncWith(ctx, x); a != nil || err != nil {
			return a, err
		}
		defer n.committed()
	}
	p := parts(0)
	if x.Set&machine.SetSize != 0 {
		p = data
	}
	c := fs.leases.change(x.Ino, p)
	a, err := do(ctx, fs, true, func(ctx context.Context, s machine.SessionID) (*machine.Attr, error) {
		x.Session = s
		return fs.rows.SetAttr(ctx, x)
	})
	c.end(valid(a, err))
	return a, err
}

// setBehind sets attributes through the commit queue, after what was written. It returns nil if
// that takes a command of its own.
func (fs *FS) setBehind(ctx context.Context, no machine.Ino, f func(*machine.Attr) *machine.SetAttr) (*machine.Attr, error) {
	if err := fs.behind.room(ctx); err != nil {
		return nil, err
	}
	n := fs.inodes.get(no)
	if n != nil {
		if staged, err := n.stage(ctx); !staged {
			return nil, err
		}
	}
	a, p := fs.leases.set(no, f)
	if p == nil {
		return nil, nil
	}
	if n != nil && n.defers(p) {
		return a, nil
	}
	if done, err := fs.behind.confirm(p); !done || err != nil {
		return nil, err
	}
	return a, nil
}

// Make makes an inode with a name. For a file that is to be opened there is
// [FS.Create].
func (fs *FS) Make(ctx context.Context, x *machine.Make) (*machine.Made, error) {
	m, p, err := fs.makeBehind(ctx, x)
	if err != nil {
		return nil, err
	}
	if p != nil {
		if done, err := fs.behind.confirm(p); err != nil {
			return nil, err
		} else if done {
			return m, nil
		}
	}
	return fs.makeNow(ctx, x)
}

// makeBehind puts a Make into the commit queue. It returns no promise if it takes a command of
// its own.
func (fs *FS) makeBehind(ctx context.Context, x *machine.Make) (*machine.Made, *promise, error) {
	if err := fs.prepare(ctx, x.Dir); err != nil {
		return nil, nil, err
	}
	// One caller that falls back to a command makes all others in the directory do so, for as long
	// as their commands overlap. Running out of numbers is no reason for that.
	for {
		m, p, dry := fs.leases.make(x)
		if !dry || x.Type == machine.TypeDir && !fs.reserveDirs(ctx, x) || x.Type != machine.TypeDir && !fs.reserveFiles(ctx, x.Dir) {
			return m, p, nil
		}
	}
}

// makeNow sends a Make as a command of its own.
func (fs *FS) makeNow(ctx context.Context, x *machine.Make) (*machine.Made, error) {
	c := fs.leases.change(0, 0, place{x.Dir, x.Name})
	era := uint64(0)
	r, err := do(ctx, fs, !x.Exclusive && x.Type == machine.TypeFile, func(ctx context.Context, s machine.SessionID) (*machine.Created, error) {
		x.Session = s
		if era = fs.leases.expect(x.Dir); era == 0 {
			m, err := fs.rows.Make(ctx, x)
			return &machine.Created{Made: *m}, err
		}
		return fs.rows.Create(ctx, &machine.Create{Make: *x})
	})
	if err != nil {
		c.end(nil)
		return nil, err
	}
	if era > 0 && !r.Existed {
		fs.leases.adopt(era, r)
	}
	if !r.Existed {
		c.count(x.UID)
	}
	c.end(&r.Dir, r.Ino)
	return &r.Made, nil
}

// Link gives an inode a further name.
func (fs *FS) Link(ctx context.Context, x *machine.Link) (*machine.Attr, error) {
	if err := fs.flushBeforeNaming(ctx, x.Ino); err != nil {
		return nil, err
	}
	link, err := fs.linker(ctx, x.Ino)
	if err != nil {
		return nil, err
	}
	since := fs.commits.Load()
	c := fs.leases.change(x.Ino, 0, place{x.Dir, x.Name})
	a, err := do(ctx, fs, false, func(ctx context.Context, s machine.SessionID) (*machine.Attr, error) {
		x.Session = s
		return link(ctx, x)
	})
	if err != nil {
		c.end(nil)
		return nil, err
	}
	c.end(a, x.Ino)
	return fs.latest(ctx, a, since), nil
}

// prepare makes it possible to promise a change in some directories, if they are lent. A command that
// removes or moves a name leaves their attributes unknown, so the next would be a command again.
func (fs *FS) prepare(ctx context.Context, dirs ...machine.Ino) error {
	for _, dir := range dirs {
		if fs.leases.lacksAttr(dir) {
			_, _ = fs.attr(ctx, dir) // the command will meet the same error
		}
	}
	return fs.behind.room(ctx)
}

// Remove removes a name. An inode that is open here stays until it is closed.
func (fs *FS) Remove(ctx context.Context, x *machine.Remove) (*machine.Removed, error) {
	if err := fs.prepare(ctx, x.Dir); err != nil {
		return nil, err
	}
	x.Open = !x.Directory
	used := fs.inodes.get(fs.leases.named(x.Dir, x.Name)) != nil
	if r, p := fs.leases.remove(x, used); p != nil {
		if done, err := fs.behind.confirm(p); err != nil {
			return nil, err
		} else if done {
			if x.Open {
				fs.inodes.unnamed(r)
			}
			return r, nil
		}
	}
	c := fs.leases.change(0, 0, place{x.Dir, x.Name})
	r, err := do(ctx, fs, false, func(ctx context.Context, s machine.SessionID) (*machine.Removed, error) {
		x.Session = s
		return fs.rows.Remove(ctx, x)
	})
	if err != nil {
		c.end(nil)
		return r, err
	}
	c.found(r.Ino)
	c.count(x.UID)
	c.end(nil, 0)
	if x.Open {
		fs.inodes.unnamed(r)
	}
	return r, nil
}

// Rename moves a name. What it replaces stays while it is open here.
func (fs *FS) Rename(ctx context.Context, x *machine.Rename) (*machine.Renamed, error) {
	if err := fs.flushBeforeRename(ctx, x); err != nil {
		return nil, err
	}
	if err := fs.prepare(ctx, x.Dir, x.ToDir); err != nil {
		return nil, err
	}
	x.Open = true
	if r, p := fs.leases.rename(x); p != nil {
		if done, err := fs.behind.confirm(p); err != nil {
			return nil, err
		} else if done {
			fs.inodes.unnamed(&r.Other)
			return r, nil
		}
	}
	c := fs.leases.change(0, 0, place{x.ToDir, x.ToName}, place{x.Dir, x.Name})
	r, err := do(ctx, fs, false, func(ctx context.Context, s machine.SessionID) (*machine.Renamed, error) {
		x.Session = s
		return fs.rows.Rename(ctx, x)
	})
	if err != nil {
		c.end(nil)
		return r, err
	}
	c.count(x.UID)
	c.found(r.Moved)
	c.found(r.Other.Ino)
	c.end(nil, r.Moved) // the old name may have stayed
	fs.inodes.unnamed(&r.Other)
	return r, nil
}

// ReadLink returns the target of a symbolic link.
func (fs *FS) ReadLink(ctx context.Context, n machine.Ino) (string, error) {
	a, err := fs.Attr(ctx, n)
	if err != nil {
		return "", err
	}
	return a.Target, nil
}

// Entries returns a page of a directory; see [machine.Client.Entries].
func (fs *FS) Entries(ctx context.Context, dir machine.Ino, after uint64, max int, attrs bool) (*machine.Entries, error) {
	since := fs.commits.Load()
	l, err := fs.entries(ctx, dir, after, max, attrs)
	if err != nil {
		return nil, err
	}
	for i := range l.List {
		e := &l.List[i]
		if e.Attr == nil {
			continue
		}
		a, err := fs.current(ctx, e.Attr, since)
		switch {
		case err == nil:
			e.Attr = a
		case store.KindOf(err) != store.KindNotFound: // a size without the buffered writes would look like a truncation
			return nil, err
		}
	}
	return l, nil
}

// SetXattr sets or removes an extended attribute.
func (fs *FS) SetXattr(ctx context.Context, x *machine.SetXattr) (*machine.Attr, error) {
	if a, err := fs.setBehind(ctx, x.Ino, x.AsChmod); a != nil || err != nil {
		return a, err
	}
	since := fs.commits.Load()
	c := fs.leases.change(x.Ino, newXattr)
	a, err := do(ctx, fs, !x.Create && !x.Remove, func(ctx context.Context, s machine.SessionID) (*machine.Attr, error) {
		x.Session = s
		return fs.rows.SetXattr(ctx, x)
	})
	c.end(valid(a, err))
	if err != nil {
		return nil, err
	}
	return fs.latest(ctx, a, since), nil
}

// Xattr returns the value of an extended attribute.
func (fs *FS) Xattr(ctx context.Context, who *machine.Caller, n machine.Ino, name string) ([]byte, error) {
	if l, err := fs.xattrs(ctx, who, n); l != nil || err != nil {
		return valueOf(l, n, name, err)
	}
	return look(ctx, fs, fs.behind.count(), func(ctx context.Context) ([]byte, error) { return fs.rows.Xattr(ctx, who, n, name) })
}

// Xattrs returns the extended attributes of an inode.
func (fs *FS) Xattrs(ctx context.Context, who *machine.Caller, n machine.Ino) (*machine.Xattrs, error) {
	if l, err := fs.xattrs(ctx, who, n); l != nil || err != nil {
		return l, err
	}
	return look(ctx, fs, fs.behind.count(), func(ctx context.Context) (*machine.Xattrs, error) { return fs.rows.Xattrs(ctx, who, n) })
}

// current adds to attributes what was written here. since is what fs.commits was before
// they were asked for: if the inode's data were committed later, they are asked for again.
func (fs *FS) current(ctx context.Context, a *machine.Attr, since uint64) (*machine.Attr, error) {
	n := fs.inodes.get(a.Ino)
	if n == nil {
		return a, nil
	}
	defer func() { n.told(a) }()
	if !n.wrote(since) {
		return a, nil
	}
	w, err := n.placed(ctx)
	if err != nil {
		return nil, err
	}
	a, err = fs.attr(ctx, a.Ino)
	if err != nil {
		return nil, err
	}
	a.Size = max(a.Size, w.end)
	a.Mtime, a.Ctime = max(a.Mtime, w.mtime), max(a.Ctime, w.mtime)
	if w.who.UID != 0 {
		a.DropSetID(&w.who)
	}
	return a, nil
}

// latest is current for a call that has done its work, and does not fail any more.
func (fs *FS) latest(ctx context.Context, a *machine.Attr, since uint64) *machine.Attr {
	if b, err := fs.current(ctx, a, since); err == nil {
		return b
	}
	return a
}

// valid returns attributes that a command returned, nil if it failed.
func valid(a *machine.Attr, err error) *machine.Attr {
	if err != nil {
		return nil
	}
	return a
}

func valueOf(l *machine.Xattrs, n machine.Ino, name string, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	for _, x := range l.List {
		if x.Name == name {
			return x.Value, nil
		}
	}
	return nil, &store.Error{Op: "read extended attribute", Kind: store.KindNotFound, Reason: machine.ReasonXattr, Resource: name + " of " + n.String()}
}
