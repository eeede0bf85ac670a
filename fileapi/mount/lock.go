package mount

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/store"
)

// lockOwner is who has locks on an inode: flocks and the others do not know each other.
type lockOwner struct {
	owner uint64
	flock bool
}

func ownerOf(l *machine.Lock) lockOwner { return lockOwner{l.Owner, l.Kind == machine.LockFlock} }

// locks knows who may have locks here, so that closing a file without any costs no
// command, and those who wait for one.
type locks struct {
	fs *FS
	sync.Mutex
	held    map[machine.Ino]map[lockOwner]uint64 // when it was noted, last
	noted   uint64                               // counts that
	waiting int
	granted map[machine.Ino]chan struct{} // closed when a notice came
}

func (l *locks) init(fs *FS) {
	l.fs, l.held, l.granted = fs, make(map[machine.Ino]map[lockOwner]uint64), make(map[machine.Ino]chan struct{})
}

// add notes that an owner may have locks, and returns when.
func (l *locks) add(n machine.Ino, o lockOwner) uint64 {
	defer l.fs.session.stir()
	l.Lock()
	defer l.Unlock()
	if l.held[n] == nil {
		l.held[n] = make(map[lockOwner]uint64)
	}
	l.fs.cfg.StateTable.Set(o.key(n), handover.Value{})
	l.noted++
	l.held[n][o] = l.noted
	return l.noted
}

// remove notes that an owner has no locks, unless one was noted since.
func (l *locks) remove(n machine.Ino, o lockOwner, since uint64) {
	l.Lock()
	defer l.Unlock()
	if l.held[n][o] > since {
		return
	}
	l.fs.cfg.StateTable.Delete(o.key(n))
	if delete(l.held[n], o); len(l.held[n]) == 0 {
		delete(l.held, n)
	}
}

func (l *locks) has(n machine.Ino, o lockOwner) bool {
	l.Lock()
	defer l.Unlock()
	_, ok := l.held[n][o]
	return ok
}

func (l *locks) any(n machine.Ino) bool {
	l.Lock()
	defer l.Unlock()
	return len(l.held[n]) > 0
}

// forget forgets all locks, and returns which inodes had any.
func (l *locks) forget() func(machine.Ino) bool {
	l.Lock()
	defer l.Unlock()
	was := l.held
	l.held = make(map[machine.Ino]map[lockOwner]uint64)
	return func(n machine.Ino) bool { return was[n] != nil }
}

// SetLock takes a lock on a file that is open here, changes it, or gives it back. Without
// Wait, a lock that cannot be had is refused with [ReasonLocked]; with it, SetLock waits
// until ctx ends. A mount that was silent for longer than its lease may lose its locks: the
// files fail from then on. In a snapshot there is nothing to guard, and every lock is granted.
func (fs *FS) SetLock(ctx context.Context, x *machine.SetLock) error {
	if x.Ino.Past() {
		return nil
	}
	if x.Unlock {
		return fs.unlock(ctx, x)
	}
	if x.Wait {
		defer fs.recordWait(x)()
	}
	// A conversion lets others in, like an unlock.
	if (!x.Lock.Write || x.Lock.Kind == machine.LockFlock) && fs.locks.has(x.Ino, ownerOf(&x.Lock)) {
		if err := fs.commitWrites(ctx, x.Ino); err != nil {
			return err
		}
	}
	for queued := false; ; queued = true {
		r, err := fs.setLock(ctx, x)
		switch {
		case err != nil && queued:
			return fs.leaveQueue(x, err)
		case err != nil || r.Granted:
			return err
		case !x.Wait:
			return &store.Error{Op: "lock file", Kind: store.KindConflict, Reason: ReasonLocked, Resource: x.Ino.String()}
		case !fs.locks.wait(ctx, x.Ino):
			return fs.leaveQueue(x, ctx.Err())
		}
	}
}

// leaveQueue ends the wait for a lock and returns cause, or nil if the lock came at the last moment.
func (fs *FS) leaveQueue(x *machine.SetLock, cause error) error {
	leave := *x
	leave.Unlock = true
	r, err := fs.setLock(fs.ctx, &leave)
	if err != nil || r.Left {
		return cause
	}
	// That it was not in the queue proves no grant: threads that wait for the same lock share one entry.
	try := *x
	try.Wait = false
	r, err = fs.setLock(fs.ctx, &try)
	if err != nil || !r.Granted {
		return cause
	}
	return nil
}

// setLock gives one command.
func (fs *FS) setLock(ctx context.Context, x *machine.SetLock) (*machine.Locked, error) {
	o, noted := ownerOf(&x.Lock), uint64(0)
	if err := fs.behind.settle(ctx); err != nil {
		return nil, err
	}
	r, err := give(ctx, fs, true, func(ctx context.Context, s machine.SessionID) (*machine.Locked, error) {
		noted = fs.locks.add(x.Ino, o)
		c := *x
		c.Lock.Session = s
		return fs.rows.SetLock(ctx, &c)
	})
	switch {
	case err != nil:
	case !x.Unlock:
		fs.locks.add(x.Ino, o) // another thread may have unlocked before, and hear of it only now
	case !x.Wait && (o.flock || x.Lock.Start == 0 && x.Lock.End == machine.LockEnd):
		fs.locks.remove(x.Ino, o, noted)
	}
	return r, err
}

func (fs *FS) unlock(ctx context.Context, x *machine.SetLock) error {
	if !fs.locks.has(x.Ino, ownerOf(&x.Lock)) {
		return nil
	}
	if err := fs.commitWrites(ctx, x.Ino); err != nil {
		return err
	}
	c := *x
	c.Wait = false
	_, err := fs.setLock(ctx, &c)
	return err
}

// commitWrites commits what was written under a lock, so that its next holder sees it.
func (fs *FS) commitWrites(ctx context.Context, no machine.Ino) error {
	n := fs.inodes.get(no)
	if n == nil {
		return nil
	}
	return n.sync(ctx)
}

// TestLock tells whether a lock could be had, and else who has one in its way.
func (fs *FS) TestLock(ctx context.Context, n machine.Ino, l machine.Lock) (*machine.Locked, error) {
	return look(ctx, fs, fs.behind.count(), func(ctx context.Context) (*machine.Locked, error) {
		l.Session = fs.session.id()
		return fs.rows.TestLock(ctx, n, l)
	})
}

// wait waits until a lock on the inode may have been granted, or a third of a lease: who
// asks again makes a silent holder lose his. It reports whether ctx goes on.
func (l *locks) wait(ctx context.Context, n machine.Ino) bool {
	l.Lock()
	ch := l.granted[n]
	if ch == nil {
		ch = make(chan struct{})
		l.granted[n] = ch
	}
	l.waiting++
	l.Unlock()
	l.fs.listener.wake()
	t := time.NewTimer(l.fs.cfg.Lease / 3)
	defer t.Stop()
	select {
	case <-ch:
	case <-t.C:
	case <-ctx.Done():
	}
	l.Lock()
	defer l.Unlock()
	l.waiting--
	return ctx.Err() == nil
}

// waits reports whether anybody waits for a lock.
func (l *locks) waits() bool {
	l.Lock()
	defer l.Unlock()
	return l.waiting > 0
}

// grant wakes those who may have their locks now, and reports whether there are any. A notice
// stays until they have asked.
func (l *locks) grant(inos []machine.Ino) (woken bool) {
	l.Lock()
	defer l.Unlock()
	for _, n := range inos {
		if ch := l.granted[n]; ch != nil {
			close(ch)
			delete(l.granted, n)
			woken = true
		}
	}
	if l.waiting == 0 {
		clear(l.granted)
	}
	return woken
}
