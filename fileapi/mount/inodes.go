package mount

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// inodes are the files that are open here, and those that were a moment ago: attributes
// that were asked for before a file was committed and closed are not to be believed.
type inodes struct {
	fs *FS
	sync.Mutex
	all map[machine.Ino]*inode
	// closed were announced to be open, and are not.
	closed map[machine.Ino]struct{}
	// leaving is what the machine is being told so of. Who opens one of them waits until
	// left is closed: else the machine would take it for closed afterwards.
	leaving []machine.Ino
	left    chan struct{}
	// ragged are chunks that are being compacted; true: they must be again.
	ragged map[machine.Place]bool
	// dropped is an error of a forgotten inode that no program was told.
	dropped error
}

func (t *inodes) init(fs *FS) {
	t.fs, t.all, t.closed = fs, make(map[machine.Ino]*inode), make(map[machine.Ino]struct{})
	t.left, t.ragged = make(chan struct{}), make(map[machine.Place]bool)
}

// get returns an inode, nil if it is not open here.
func (t *inodes) get(no machine.Ino) *inode {
	t.Lock()
	defer t.Unlock()
	return t.all[no]
}

// open notes that a file is being opened, before the machine is asked for it.
func (t *inodes) open(ctx context.Context, no machine.Ino) (*inode, error) {
	t.Lock()
	defer t.Unlock()
	for slices.Contains(t.leaving, no) {
		left := t.left
		t.Unlock()
		select {
		case <-left:
		case <-ctx.Done():
		}
		t.Lock()
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	n := t.all[no]
	if n == nil {
		n = t.addLocked(no)
	}
	if _, ok := t.closed[no]; ok {
		delete(t.closed, no)
		n.announced = true
	}
	n.opens++
	n.retired = false
	return n, nil
}

func (t *inodes) addLocked(no machine.Ino) *inode {
	n := &inode{fs: t.fs, no: no}
	n.mu.moved = make(chan struct{})
	t.all[no] = n
	return n
}

// close takes back one open.
func (t *inodes) close(n *inode) {
	t.Lock()
	defer t.Unlock()
	if n.opens--; n.opens > 0 {
		return
	}
	if n.announced {
		n.announced = false
		t.closedLocked(n.no)
	}
}

// unnamed notes that a name was removed, of an inode of which the machine was told that it
// is open here.
func (t *inodes) unnamed(r *machine.Removed) {
	if r.Ino == 0 || r.Links > 0 {
		return
	}
	t.Lock()
	defer t.Unlock()
	if n := t.all[r.Ino]; n != nil && n.opens > 0 {
		n.announced = true
	} else {
		t.closedLocked(r.Ino)
	}
}

// census returns what is to be announced: inodes that are open and were not, and the
// other way round. Those of snapshots stay as long as these.
func (t *inodes) census() (open, closed []machine.Ino) {
	t.Lock()
	defer t.Unlock()
	for no, n := range t.all {
		if len(open) < machine.MaxPage && n.opens > 0 && !n.announced && !no.Past() {
			n.announced = true
			open = append(open, no)
		}
	}
	for no := range t.closed {
		if len(closed) < machine.MaxPage {
			delete(t.closed, no)
			closed = append(closed, no)
		}
	}
	t.leaving = closed
	return open, closed
}

// said notes that the machine has heard of a census.
func (t *inodes) said() {
	t.Lock()
	defer t.Unlock()
	for _, no := range t.leaving {
		t.fs.cfg.StateTable.Delete(inodeKey(recordClosed, no))
	}
	t.leaving = nil
	close(t.left)
	t.left = make(chan struct{})
}

// unannounce has open inodes announced again, because that has failed.
func (t *inodes) unannounce(open []machine.Ino) {
	t.Lock()
	defer t.Unlock()
	for _, no := range open {
		if n := t.all[no]; n != nil {
			n.announced = false
		}
	}
}

// forget begins again: a new session has announced nothing. Files on which the old one
// had locks are lost.
func (t *inodes) forget(locked func(machine.Ino) bool) {
	t.Lock()
	defer t.Unlock()
	for no := range t.closed {
		t.fs.cfg.StateTable.Delete(inodeKey(recordClosed, no))
	}
	clear(t.closed)
	for no, n := range t.all {
		n.announced = false
		if locked(no) {
			n.lose()
		}
	}
}

// list returns all inodes.
func (t *inodes) list() (all []*inode) {
	t.Lock()
	defer t.Unlock()
	for _, n := range t.all {
		all = append(all, n)
	}
	return all
}

// urge has everything committed that is in memory.
func (t *inodes) urge() {
	for _, n := range t.list() {
		n.urge(0)
	}
}

// run commits what has been in memory for long, and forgets files that are closed.
func (t *inodes) run(life context.Context) {
	tick := time.NewTicker(maxAge / 3)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-life.Done():
			return
		}
		for _, n := range t.list() {
			n.urge(maxAge)
		}
		t.retire()
	}
}

// retire forgets files that were closed before the last call, and marks the others.
func (t *inodes) retire() {
	t.Lock()
	defer t.Unlock()
	for no, n := range t.all {
		if n.opens > 0 || n.pending() {
			continue
		}
		if n.retired {
			t.dropped = cmp.Or(t.dropped, n.unreported())
			t.recordDroppedLocked()
			t.fs.cfg.StateTable.Delete(inodeKey(recordInode, no))
			delete(t.all, no)
		}
		n.retired = true
	}
}

// sync commits everything.
func (t *inodes) sync(ctx context.Context) error {
	for _, n := range t.list() {
		if err := n.sync(ctx); err != nil {
			return err
		}
	}
	return nil
}

// drop gives the memory back of what was not committed. Nothing runs any more.
func (t *inodes) drop() {
	for _, n := range t.list() {
		n.mu.Lock()
		for _, p := range n.mu.pieces {
			p.release(t.fs)
		}
		n.mu.pieces = nil
		n.mu.Unlock()
	}
}
