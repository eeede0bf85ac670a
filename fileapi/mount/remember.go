package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// The methods in this file answer from what is known under a lease, or else ask the machine
// and remember. What they return belongs to the caller, but for what it points to.

// mapUnit is how much of a leased file is mapped at once: what is read next will be known.
const mapUnit = 16 << 20

const (
	// wholeDir is how many entries a directory may have that is remembered.
	wholeDir = 1024
	// firstCookie is the last that no entry has; see [machine.Client.Entries].
	firstCookie = 2
	// What an entry of a directory takes in memory, about.
	entryBytes = 128
)

// attr returns an inode as the machine has it.
func (fs *FS) attr(ctx context.Context, n machine.Ino) (*machine.Attr, error) {
	var a machine.Attr
	found, t := fs.leases.see(n, func(k *known) bool {
		if k.attr != nil {
			a = *k.attr
		}
		return k.attr != nil
	})
	if found {
		return &a, nil
	}
	_, promises := fs.leases.promised()
	got, err := look(ctx, fs, promises, func(ctx context.Context) (*machine.Attr, error) { return fs.rows.Attr(ctx, n) })
	if err == nil {
		a = *got
		t.learn(0, func(k *known) { k.is(&a) })
	}
	return got, err
}

// lookup returns the inode that has a name. To remember who may search a directory takes
// more than its mode, so that is done for the superuser, whom a kernel asks as.
func (fs *FS) lookup(ctx context.Context, who *machine.Caller, dir machine.Ino, name string) (*machine.Attr, error) {
	var n machine.Ino
	small := false
	found, t := fs.leases.see(dir, func(k *known) (ok bool) {
		n, ok = k.lookup(name)
		small = !k.large
		return ok && who.UID == 0
	})
	if found && n == 0 {
		return nil, &store.Error{Op: "look up", Kind: store.KindNotFound, Reason: machine.ReasonName, Resource: name}
	}
	if found {
		if a, err := fs.attr(ctx, n); store.ReasonOf(err) != machine.ReasonStale {
			return a, err
		}
	}
	promises, _ := fs.leases.promised()
	if who.UID != 0 || found { // what is known was not used
		promises = fs.behind.count()
	}
	a, err := look(ctx, fs, promises, func(ctx context.Context) (*machine.Attr, error) { return fs.rows.Lookup(ctx, who, dir, name) })
	switch {
	case err == nil:
		t.learn(entryBytes, func(k *known) { k.name(name, singly(a)) })
		a = fs.leases.newest(a)
		if p := fs.leases.pageOf(a.Ino); p != nil && t.l != nil { // it was listed without a lease: the others are next
			_, _ = fs.entries(ctx, dir, p.after, p.size, false)
			fs.leases.missed(a.Ino)
		}
	case store.ReasonOf(err) == machine.ReasonName:
		t.learn(entryBytes, func(k *known) { k.name(name, named{}) })
		if t.l != nil && small { // who makes one file will make more
			_, _ = fs.entries(ctx, dir, 0, 1, false)
		}
	}
	return a, err
}

// entries returns a page of a directory. One that is leased is remembered if it has no more
// than wholeDir entries; of a larger one, the names.
func (fs *FS) entries(ctx context.Context, dir machine.Ino, after uint64, most int, attrs bool) (*machine.Entries, error) {
	var l *machine.Entries
	n := most
	found, t := fs.leases.see(dir, func(k *known) bool {
		if l = k.entries(after, most); l == nil && after <= firstCookie && !k.large {
			n = max(n, wholeDir)
		}
		return l != nil
	})
	if found && (!attrs || fs.leases.attrs(l)) {
		return l, nil
	}
	got, err := look(ctx, fs, fs.behind.count(), func(ctx context.Context) (*machine.Entries, error) {
		return fs.rows.Entries(ctx, dir, after, n, attrs)
	})
	if err != nil {
		return nil, err
	}
	fs.leases.listed(dir, after, got)
	t.learn(len(got.List)*entryBytes, func(k *known) { k.enter(got, n >= wholeDir && after <= firstCookie) })
	return cut(got, most), nil
}

// cut returns the first entries of a page.
func cut(e *machine.Entries, most int) *machine.Entries {
	if len(e.List) <= most {
		return e
	}
	return &machine.Entries{List: e.List[:most]}
}

// xattrs returns all extended attributes of a leased inode, nil if the machine is to be
// asked. As lookup it answers the superuser.
func (fs *FS) xattrs(ctx context.Context, who *machine.Caller, n machine.Ino) (l *machine.Xattrs, err error) {
	if who.UID != 0 {
		return nil, nil
	}
	found, t := fs.leases.see(n, func(k *known) bool {
		l = k.xattrs
		return l != nil
	})
	if found || t.l == nil {
		return l, nil
	}
	l, err = look(ctx, fs, fs.behind.count(), func(ctx context.Context) (*machine.Xattrs, error) { return fs.rows.Xattrs(ctx, who, n) })
	if err != nil {
		return nil, err
	}
	size := 0
	for _, x := range l.List {
		size += len(x.Name) + len(x.Value)
	}
	t.learn(size, func(k *known) { k.xattrs = l })
	return l, nil
}

// mapOf returns where the bytes of a file are from off on, at least one. It may say more
// than was asked for.
func (fs *FS) mapOf(ctx context.Context, n machine.Ino, off, length uint64) (m *machine.Map, err error) {
	found, t := fs.leases.see(n, func(k *known) bool {
		m = k.mapped(off)
		return m != nil
	})
	if found {
		return m, nil
	}
	if off == 0 {
		if m = fs.mapAhead(ctx, n); m != nil {
			return m, nil
		}
	}
	if t.l != nil {
		from := off - off%mapUnit
		m, err = look(ctx, fs, fs.behind.count(), func(ctx context.Context) (*machine.Map, error) { return fs.rows.Map(ctx, n, from, mapUnit) })
		if err != nil {
			return nil, err
		}
		t.learn(m.Bytes(), func(k *known) { k.remap(stretch{from, m}) })
		if off < m.Next {
			return m, nil
		}
	}
	return look(ctx, fs, fs.behind.count(), func(ctx context.Context) (*machine.Map, error) { return fs.rows.Map(ctx, n, off, length) })
}
