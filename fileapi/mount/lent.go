package mount

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// The methods in this file answer for the machine, in directories that are lent to this mount. Each
// returns nothing if it cannot tell what the machine would say, or if that would be an error: then
// the machine is asked. What is known has the change in it from then on, and the commit queue has
// the promise that they return.

// lentLocked returns what is known of an inode if nobody else can see it or change it.
func (l *leases) lentLocked(n machine.Ino) *known {
	k := l.atLocked(n)
	if k == nil || !k.alone() || k.attr == nil || l.busy[n] > 0 || !l.trustedLocked() {
		return nil
	}
	return k
}

// newest returns what the machine has said of an inode, with what was promised since.
func (l *leases) newest(a *machine.Attr) *machine.Attr {
	l.Lock()
	defer l.Unlock()
	if k := l.lentLocked(a.Ino); k != nil {
		return new(*k.attr)
	}
	return a
}

// lacksAttr reports whether only its attributes are missing to answer for an inode.
func (l *leases) lacksAttr(n machine.Ino) bool {
	l.Lock()
	defer l.Unlock()
	k := l.atLocked(n)
	return k != nil && k.alone() && k.attr == nil && l.busy[n] == 0
}

// atLocked returns what is known of an inode. What was made in a lent directory is forgotten with that.
func (l *leases) atLocked(n machine.Ino) *known {
	k := l.known[n]
	if k != nil && k.home != nil && !k.alone() {
		l.removeLocked(n)
		return nil
	}
	return k
}

// alone reports whether an inode is in a directory that is lent to this mount, or below one, and
// has been made there since; or is it.
func (k *known) alone() bool {
	for ; k.home != nil; k = k.home {
		if k.gone {
			return false
		}
	}
	return k.lent && !k.gone
}

// exposeLocked forgets an inode that has no lease of its own, and all below it, and has the kernel
// do so: others may reach it from now on, and would recall nothing.
func (l *leases) exposeLocked(n machine.Ino) {
	k := l.known[n]
	if k == nil || k.home == nil {
		return
	}
	if l.removeLocked(n); k.shown {
		l.fs.changes.add(Change{Ino: n})
	}
	for _, x := range k.names {
		l.exposeLocked(x.no)
	}
}

func (l *leases) removeLocked(n machine.Ino) {
	l.known[n].gone = true
	delete(l.known, n)
	l.forgot = l.fs.behind.count()
}

// promiseLocked puts an operation on k, or on a name in k, into the commit queue. It is charged to
// the user uid.
func (l *leases) promiseLocked(k *known, uid uint32, p *promise) *promise {
	p.session, _ = l.fs.session.lease()
	p.creation = k.creation
	for k.home != nil {
		k = k.home
	}
	p.scope = scope{k, uid}
	l.fs.behind.add(p)
	return p
}

// kept returns who asks, to be remembered longer than the request.
func kept(who machine.Caller) machine.Caller {
	who.Groups = slices.Clone(who.Groups)
	return who
}

// now returns a time for a change that is behind that of the last one.
func (l *leases) now(a *machine.Attr) int64 { return max(l.fs.session.clock.now(), a.Ctime) }

// make reports dry if only a number for the inode is missing.
func (l *leases) make(x *machine.Make) (_ *machine.Made, _ *promise, dry bool) {
	l.Lock()
	defer l.Unlock()
	d := l.lentLocked(x.Dir)
	if d == nil {
		return nil, nil, false
	}
	if n, ok := d.lookup(x.Name); !ok || n != 0 {
		return nil, nil, false
	}
	var no machine.Ino
	var pool *dirPool
	if x.Type == machine.TypeDir {
		if pool, _ = l.dirs.pool(d.attr, x.Name); len(pool.numbers) > 0 {
			no = pool.numbers[0]
		}
	} else if d.files.Count > 0 {
		no = d.files.First
	}
	dir := *d.attr
	at := l.now(&dir)
	if no == 0 {
		return nil, nil, true
	}
	a := x.Expect(&dir, no, at)
	if a == nil {
		return nil, nil, false
	}
	k := &known{granted: true, used: l.useLocked(), home: d}
	if x.Type == machine.TypeDir {
		pool.numbers = pool.numbers[1:]
		k.whole, k.files, k.drew = true, machine.Numbers{First: no + 1, Count: machine.FirstFiles}, machine.FirstFiles
	} else {
		d.files.First, d.files.Count = no+1, d.files.Count-1
	}
	c := *x
	c.Caller = kept(x.Caller)
	k.creation = l.promiseLocked(d, a.UID, &promise{Part: machine.Part{At: at, Ino: no, Command: &c}, bytes: len(x.Name)})
	d.changedLocked(&dir)
	d.name(x.Name, named{no: no})
	k.is(a)
	l.known[no] = k
	l.learnedLocked(2 * entryBytes)
	return &machine.Made{Attr: *a}, k.creation, false
}

// changedLocked notes attributes as a promise leaves them. What the machine was asked before is no
// news any more.
func (k *known) changedLocked(a *machine.Attr) {
	c := *a
	k.attr, k.list, k.changes = &c, nil, k.changes+1
}

// set answers for the command that f returns for the inode as it is, which may be nil.
func (l *leases) set(n machine.Ino, f func(*machine.Attr) *machine.SetAttr) (*machine.Attr, *promise) {
	l.Lock()
	defer l.Unlock()
	k := l.lentLocked(n)
	if k == nil {
		return nil, nil
	}
	a := *k.attr
	at, x := l.now(&a), f(&a)
	if x == nil || !x.Expect(&a, at) {
		return nil, nil
	}
	k.changedLocked(&a)
	c := *x
	c.Caller = kept(x.Caller)
	return &a, l.promiseLocked(k, a.UID, &promise{Part: machine.Part{At: at, Command: &c}})
}

// named returns what has a name in a lent directory, 0 if that is not known.
func (l *leases) named(dir machine.Ino, name string) (n machine.Ino) {
	l.Lock()
	defer l.Unlock()
	if d := l.lentLocked(dir); d != nil {
		n, _ = d.lookup(name)
	}
	return n
}

// blank reports whether an inode is an empty file that no other mount can see.
func (l *leases) blank(n machine.Ino) bool {
	l.Lock()
	defer l.Unlock()
	return l.blankLocked(n) != nil
}

func (l *leases) blankLocked(n machine.Ino) *known {
	if k := l.lentLocked(n); k != nil && k.attr.Type == machine.TypeFile && k.attr.Size == 0 {
		return k
	}
	return nil
}

// write puts the first bytes into a file. The slices stay as they are until ended is called.
func (l *leases) write(x *machine.Write, bytes int, ended func(uint64, error)) *promise {
	l.Lock()
	defer l.Unlock()
	k := l.blankLocked(x.Ino)
	if k == nil {
		return nil
	}
	a := *k.attr
	for i := range x.Slices {
		a.Mapped += uint64(x.Slices[i].Len)
		a.Size = max(a.Size, x.Slices[i].Off+uint64(x.Slices[i].Len))
	}
	m := written(x, &machine.Written{Attr: a})
	if m == nil {
		return nil
	}
	at := max(x.Mtime, a.Ctime)
	if a.Mtime, a.Ctime = max(x.Mtime, a.Btime), at; x.UID != 0 {
		a.DropSetID(&x.Caller)
	}
	x.Caller = kept(x.Caller)
	p := l.promiseLocked(k, a.UID, &promise{Part: machine.Part{At: at, Command: x}, bytes: bytes, ended: ended})
	k.changedLocked(&a)
	k.maps = nil
	k.remap(stretch{0, m})
	l.learnedLocked(m.Bytes())
	return p
}

// remove answers for files that others may know as well: they hear of it when they want to change
// the file. used says that what has the name may be open here.
func (l *leases) remove(x *machine.Remove, used bool) (*machine.Removed, *promise) {
	l.Lock()
	defer l.Unlock()
	d := l.lentLocked(x.Dir)
	if d == nil {
		return nil, nil
	}
	no, sure := d.lookup(x.Name)
	a := l.shownLocked(no)
	if a == nil && !used && d.names[x.Name].single && (x.UID == 0 || d.attr.Mode&machine.ModeSticky == 0) {
		a = &machine.Attr{Ino: no, Type: machine.TypeFile, Links: 1}
	}
	if !sure || a == nil || a.Type == machine.TypeDir && l.lentLocked(no) == nil {
		return nil, nil
	}
	dir := *d.attr
	at := l.now(&dir)
	if !x.Expect(&dir, a, at) {
		return nil, nil
	}
	c := *x
	c.Caller = kept(x.Caller)
	p := l.promiseLocked(d, x.UID, &promise{Part: machine.Part{At: at, Command: &c}, bytes: len(x.Name)})
	d.changedLocked(&dir)
	d.name(x.Name, named{})
	l.dropOneLocked(no)
	return &machine.Removed{Ino: no}, p
}

// shownLocked returns a copy of the attributes of an inode that others may know too, nil if they
// are not known, or being changed.
func (l *leases) shownLocked(n machine.Ino) *machine.Attr {
	k := l.atLocked(n)
	if n == 0 || k == nil || !k.granted || k.attr == nil || l.busy[n] > 0 {
		return nil
	}
	a := *k.attr
	return &a
}

// dropOneLocked forgets an inode that has lost its name. Its lease stays while it is open or in the trash.
func (l *leases) dropOneLocked(n machine.Ino) {
	if k := l.known[n]; k != nil {
		k.gone = true
		delete(l.known, n)
		if k.home == nil {
			l.returnLaterLocked(n)
		}
	}
	if l.removed = l.fs.behind.count(); n == n.Home() { // names may be looked up in it
		l.forgot = l.removed
	}
}

func (l *leases) rename(x *machine.Rename) (*machine.Renamed, *promise) {
	l.Lock()
	defer l.Unlock()
	from, to := l.lentLocked(x.Dir), l.lentLocked(x.ToDir)
	if from == nil || to == nil {
		return nil, nil
	}
	no, sure := from.lookup(x.Name)
	replaced, certain := to.lookup(x.ToName)
	a, other := l.shownLocked(no), l.shownLocked(replaced)
	if !sure || !certain || a == nil || replaced == no || replaced != 0 && other == nil {
		return nil, nil
	}
	dir := *from.attr
	target := &dir
	if to != from {
		c := *to.attr
		target = &c
	}
	at := max(l.now(&dir), target.Ctime, a.Ctime)
	if !x.Expect(&dir, target, a, other, at) {
		return nil, nil
	}
	c := *x
	c.Caller = kept(x.Caller)
	p := l.promiseLocked(to, x.UID, &promise{Part: machine.Part{At: at, Command: &c}, bytes: len(x.Name) + len(x.ToName)})
	from.changedLocked(&dir)
	to.changedLocked(target)
	k := l.known[no]
	if k.changedLocked(a); k.home != nil {
		k.home = to
	}
	was := from.names[x.Name]
	from.name(x.Name, named{})
	to.name(x.ToName, named{no: no, single: was.single})
	if other != nil {
		l.dropOneLocked(replaced)
	}
	return &machine.Renamed{Moved: no, Other: machine.Removed{Ino: replaced}}, p
}
