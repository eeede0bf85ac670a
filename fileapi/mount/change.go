package mount

import "github.com/cairn-storage/cairn/fileapi/machine"

// change is a command of this mount that is under way. The machine recalls the leases of
// others for it, and not our own: what is known of the inodes is forgotten before the
// command is sent, and nothing is learned of them until it has ended.
type change struct {
	l     *leases
	inos  []machine.Ino
	names []place
	dirs  []*known     // of names, when the command began
	wrote *machine.Map // of the file as the command has left it; nil: not known
}

// place is where a name is.
type place struct {
	dir  machine.Ino
	name string
}

// change begins a command that changes parts of an inode, or what has some names. Call end.
func (l *leases) change(n machine.Ino, p parts, names ...place) *change {
	l.Lock()
	defer l.Unlock()
	c := &change{l: l, names: names}
	if n != 0 {
		c.addLocked(n, p)
		if len(names) > 0 { // it gets one more
			l.exposeLocked(n)
		}
	}
	for _, p := range names {
		k := l.atLocked(p.dir)
		if c.dirs = append(c.dirs, k); k != nil {
			if n, ok := k.lookup(p.name); ok && n != 0 {
				c.addLocked(n, 0)
				l.exposeLocked(n)
			}
			x := k.names[p.name]
			k.name(p.name, named{busy: x.busy + 1, unsure: x.busy > 0 || !k.granted})
		}
		c.addLocked(p.dir, 0)
	}
	return c
}

func (c *change) addLocked(n machine.Ino, p parts) {
	c.inos = append(c.inos, n)
	c.l.busy[n]++
	k := c.l.known[n]
	if k == nil {
		return
	}
	k.forget(p)
	c.l.forgot = c.l.fs.behind.count()
	if c.l.busy[n] == 1 {
		k.next, k.blind = nil, false
	}
	k.blind = k.blind || !k.granted
}

// found notes an inode that turned out to have had one of the names.
func (c *change) found(n machine.Ino) {
	c.l.Lock()
	defer c.l.Unlock()
	if n != 0 {
		c.addLocked(n, 0)
		c.l.exposeLocked(n)
	}
}

// end ends the command. a is what it returned of the inode, nil if it did not; has are the
// inodes that have the names now, and none if that is not known.
func (c *change) end(a *machine.Attr, has ...machine.Ino) {
	c.l.Lock()
	defer c.l.Unlock()
	for i, p := range c.names {
		k := c.l.known[p.dir]
		if k == nil {
			continue
		}
		x := k.names[p.name]
		if k != c.dirs[i] {
			x.unsure = true // others may have changed it since, before we had the lease
		} else if x.busy--; x.busy == 0 && !x.unsure && i < len(has) {
			x.no = has[i]
		} else {
			x.unsure = true
		}
		k.name(p.name, x)
	}
	for _, n := range c.inos {
		c.endLocked(n, a)
	}
	c.l.learnedLocked(len(c.names) * entryBytes)
}

func (c *change) endLocked(n machine.Ino, a *machine.Attr) {
	l := c.l
	last := l.busy[n] == 1
	if l.busy[n]--; last {
		delete(l.busy, n)
	}
	k := l.known[n]
	if k == nil {
		l.touchLocked(n)
		return
	}
	k.changes++
	switch {
	case a == nil || a.Ino != n:
		k.blind = true
	case k.next == nil || k.next.Version < a.Version:
		next := *a
		k.next = &next
	}
	if !last || k.blind {
		return
	}
	if k.is(k.next); c.wrote != nil && k.next.Version == a.Version {
		k.remap(stretch{0, c.wrote})
		l.learnedLocked(c.wrote.Bytes())
	}
}
