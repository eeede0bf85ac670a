package mount

import "cairn/fileapi/machine"

// borrowAfter is after how many changes of its names a directory is lent.
const borrowAfter = 2

// made notes what was made, and what number the next file in the directory has.
func (c *change) made(who uint32, r *machine.Created) {
	if r.Existed {
		return
	}
	c.l.Lock()
	if k := c.l.known[c.names[0].dir]; k != nil && r.Type != machine.TypeDir {
		k.number = max(k.number, r.Ino.Next()) // also by a command that began before it was lent
		k.numbered = (k.numbered || c.alone && k == c.dirs[0]) && r.Ino.Next() != 0
	}
	c.l.Unlock()
	c.count(who)
}

// count notes a change of a directory's names that the machine was asked for. Who makes several is
// lent the directory: then they cost next to nothing.
func (c *change) count(who uint32) {
	c.l.Lock()
	defer c.l.Unlock()
	k := c.dirs[0]
	if k == nil || k.gone || !k.granted || k.alone() || c.l.confined {
		return
	}
	if k.made++; k.made >= borrowAfter {
		c.l.borrow[c.names[0].dir] = who
		c.l.fs.listener.wake()
	}
}

// borrowing is a directory that is to be lent for a user.
type borrowing struct {
	ticket
	who uint32
}

// toBorrow returns the directories that are to be lent.
func (l *leases) toBorrow(s machine.SessionID) (all []borrowing) {
	l.Lock()
	defer l.Unlock()
	for n, who := range l.borrow {
		if k := l.known[n]; k != nil && k.granted && s != l.doubted && !l.restsLocked(n) {
			all = append(all, borrowing{ticket{l, n, k, k.changes}, who})
		}
	}
	clear(l.borrow)
	return all
}

// borrowed notes that a directory is lent, unless it was recalled since.
func (l *leases) borrowed(t ticket, a *machine.Attr) {
	l.Lock()
	defer l.Unlock()
	if l.known[t.n] != t.k {
		return
	}
	if t.k.lent = true; t.validLocked() {
		t.k.is(a)
	}
	l.draw = len(l.drawn) < machine.ReservedDirs/2
}

// unlendable notes that nothing is ever lent to this mount.
func (l *leases) unlendable() {
	l.Lock()
	defer l.Unlock()
	l.confined = true
}

func (l *leases) wantsDrawn() bool {
	l.Lock()
	defer l.Unlock()
	return l.draw
}

func (l *leases) draws(all []machine.Ino) {
	l.Lock()
	defer l.Unlock()
	l.drawn, l.draw = append(l.drawn, all...), false
}
