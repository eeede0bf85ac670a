package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// borrowAfter is after how many changes of its names a directory is lent.
const borrowAfter = 2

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

// toBorrow returns a directory that is to be lent, if there is one.
func (l *leases) toBorrow(s machine.SessionID) (borrowing, bool) {
	l.Lock()
	defer l.Unlock()
	for n, who := range l.borrow {
		delete(l.borrow, n)
		if k := l.known[n]; k != nil && k.granted && !k.lent && s != l.doubted && !l.restsLocked(n) && !l.confined {
			return borrowing{ticket{l, n, k, k.changes}, who}, true
		}
	}
	return borrowing{}, false
}

// borrowed notes that a directory is lent, unless it was recalled since.
func (l *leases) borrowed(t ticket, r *machine.Delegated) {
	l.Lock()
	defer l.Unlock()
	if l.known[t.n] != t.k {
		return
	}
	t.k.files, t.k.drew = r.Files, machine.FirstFiles
	if t.k.lent = true; t.validLocked() {
		t.k.is(&r.Dir)
	}
}

// reserveFiles draws more numbers for files if a delegated directory has used up its own, twice as
// many each time, or waits for the caller that does. It reports whether there may be some now. If
// not, the next file is made by a command, which meets the same error.
func (fs *FS) reserveFiles(ctx context.Context, dir machine.Ino) bool {
	l := &fs.leases
	l.Lock()
	k := l.lentLocked(dir)
	if k == nil || k.files.Count > 0 {
		l.Unlock()
		return k != nil
	}
	if drawn := k.drawing; drawn != nil {
		l.Unlock()
		select {
		case <-drawn:
		case <-ctx.Done():
		}
		return ctx.Err() == nil
	}
	k.drawing = make(chan struct{})
	x := &machine.ReserveFiles{Dir: dir, Count: min(2*k.drew, machine.MaxFiles)}
	l.Unlock()
	r, err := do(ctx, fs, false, func(ctx context.Context, s machine.SessionID) (*machine.Numbers, error) {
		x.Session = s
		return fs.rows.ReserveFiles(ctx, x)
	})
	l.Lock()
	defer l.Unlock()
	close(k.drawing)
	if k.drawing = nil; err == nil {
		k.files, k.drew = *r, x.Count
	}
	return k.files.Count > 0
}

// unlendable notes that nothing is ever lent to this mount.
func (l *leases) unlendable() {
	l.Lock()
	defer l.Unlock()
	l.confined = true
}
