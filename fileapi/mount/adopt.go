package mount

import "github.com/cairn-storage/cairn/fileapi/machine"

// expect is called before an inode is made in a directory. It returns 0 if that is to be
// without a lease, else what adopt wants to know.
func (l *leases) expect(dir machine.Ino) (era uint64) {
	l.Lock()
	defer l.Unlock()
	s, _ := l.fs.session.lease()
	if l.restsLocked(dir) || len(l.known) >= maxKnown || s == l.doubted {
		return 0
	}
	return l.era
}

// adopt notes an inode that was made with a lease. Others may have found it before its maker
// heard of it, and changed it: then it was touched.
func (l *leases) adopt(era uint64, r *machine.Created) {
	l.Lock()
	defer l.Unlock()
	a := r.Attr
	if _, ok := l.touched[a.Ino]; ok || era != l.era || l.busy[a.Ino] > 0 || l.known[a.Ino] != nil {
		l.returnLaterLocked(a.Ino)
		return
	}
	k := &known{granted: true, used: l.useLocked(), whole: a.Type == machine.TypeDir}
	k.is(&a)
	l.known[a.Ino] = k
	if len(l.known) == 1 {
		l.fs.listener.wake()
	}
}

// touchLocked notes an inode of which nothing is known, and that was recalled or changed. A
// number is never used twice, so that counts for good.
func (l *leases) touchLocked(n machine.Ino) {
	if len(l.touched) >= maxKnown {
		clear(l.touched)
		l.era++
	}
	l.touched[n] = struct{}{}
}
