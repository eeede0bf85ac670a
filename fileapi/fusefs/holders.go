package fusefs

import (
	"context"
	"errors"
	"sync"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/vfs"
	"github.com/cairn-storage/cairn/store"
)

// holders records which open file took which locks, so that the release of a file removes only its own.
//
// The kernel names the owner of a flock or an open file description lock by the address of the open file.
// The next open may get the same address while the RELEASE of the last one is still under way, so
// two open files can have one owner. They cannot be given separate owners, because the record locks
// of a process look the same and must be shared by all its open files.
//
// A release therefore unlocks all of the owner's bytes except those granted through other open files.
// No lock request of that owner runs at the same time.
type holders struct {
	locks vfs.Locks

	mu     sync.Mutex
	inodes map[machine.Ino]*lockedInode
}

// lockedInode exists while an inode has locks or calls for them.
type lockedInode struct {
	granted  map[holder]spans
	requests map[*lockCall]struct{}
	releases map[*lockCall]struct{}
	released int // counts the releases that have ended
}

// holder is an owner that locks through an open file.
type holder struct {
	file *handle
	owner
}

// lockCall is a lock request or a release in progress.
type lockCall struct {
	owner
	cancel context.CancelFunc // of a request
	done   chan struct{}
}

var wholeFile = span{0, machine.LockEnd}

func spanOf(l *machine.Lock) span { return span{l.Start, l.End} }

func ownerOf(l *machine.Lock) owner { return owner{l.Owner, l.Kind} }

// update calls f with the state of an inode, under the mutex.
func (t *holders) update(no machine.Ino, f func(*lockedInode)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.inodes[no]
	if n == nil {
		n = &lockedInode{granted: map[holder]spans{}, requests: map[*lockCall]struct{}{}, releases: map[*lockCall]struct{}{}}
		t.inodes[no] = n
	}
	f(n)
	if len(n.granted)+len(n.requests)+len(n.releases) == 0 {
		delete(t.inodes, no)
	}
}

// inherit records the owners of a file that another process had open. Any byte may be theirs.
func (t *holders) inherit(h *handle) {
	for _, o := range h.owners {
		t.update(h.ino, func(n *lockedInode) { n.granted[holder{h, o}] = spans{wholeFile} })
	}
}

// lock takes a lock through an open file.
func (t *holders) lock(ctx context.Context, h *handle, x *machine.SetLock) error {
	retried := false
	for {
		a := t.attempt(ctx, h, x)
		refused := store.Is(a.err, store.KindConflict)
		switch {
		case a.err == nil || ctx.Err() != nil:
			return a.err
		case a.preempted:
		case refused && a.raced && !retried: // close(2) may have returned for the file that was in the way
			retried = true
		default:
			return a.err
		}
		for _, r := range a.releases {
			select {
			case <-r.done:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}

// lockAttempt is the outcome of one request for a lock.
type lockAttempt struct {
	err       error
	preempted bool        // by a release of the same owner
	raced     bool        // with any release
	releases  []*lockCall // still in progress
}

func (t *holders) attempt(ctx context.Context, h *handle, x *machine.SetLock) (a lockAttempt) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request := &lockCall{owner: ownerOf(&x.Lock), cancel: cancel, done: make(chan struct{})}
	defer close(request.done)
	released := 0
	t.update(h.ino, func(n *lockedInode) {
		n.requests[request] = struct{}{}
		released = n.released
		for r := range n.releases {
			if r.owner == request.owner {
				cancel()
			}
		}
	})
	a.err = ctx.Err()
	if a.err == nil {
		a.err = t.locks.SetLock(ctx, x)
	}
	t.update(h.ino, func(n *lockedInode) {
		delete(n.requests, request)
		if a.err == nil {
			by := holder{h, request.owner}
			n.granted[by] = n.granted[by].with(spanOf(&x.Lock))
		}
		for r := range n.releases {
			a.releases = append(a.releases, r)
		}
		a.preempted = ctx.Err() != nil
		a.raced = n.released != released || len(a.releases) > 0
	})
	return a
}

// unlock unlocks a range, whichever open file the owner locked it through.
func (t *holders) unlock(ctx context.Context, x *machine.SetLock) error {
	if err := t.locks.SetLock(ctx, x); err != nil {
		return err
	}
	t.update(x.Ino, func(n *lockedInode) {
		for by, s := range n.granted {
			if by.owner == ownerOf(&x.Lock) {
				n.granted[by] = s.without(spanOf(&x.Lock))
			}
		}
	})
	return nil
}

// weakens reports whether a request may let others in where the owner has a lock. A flock is
// given up before it is converted, in either direction.
func (t *holders) weakens(x *machine.SetLock) (weakens bool) {
	if !x.Unlock && x.Lock.Write && x.Lock.Kind != machine.LockFlock {
		return false
	}
	t.update(x.Ino, func(n *lockedInode) {
		for by, s := range n.granted {
			if by.owner == ownerOf(&x.Lock) && (x.Unlock || s.overlap(spanOf(&x.Lock))) {
				weakens = true
			}
		}
	})
	return weakens
}

// forget records that an owner holds nothing through an open file any more.
func (t *holders) forget(h *handle, o owner) {
	t.update(h.ino, func(n *lockedInode) { delete(n.granted, holder{h, o}) })
}

// release unlocks what an owner holds through a file that has ended.
func (t *holders) release(h *handle, o owner) error {
	release := &lockCall{owner: o, done: make(chan struct{})}
	defer close(release.done)
	var preempted []*lockCall
	t.update(h.ino, func(n *lockedInode) {
		n.releases[release] = struct{}{}
		for r := range n.requests {
			if r.owner == o {
				r.cancel()
				preempted = append(preempted, r)
			}
		}
	})
	for _, r := range preempted {
		<-r.done
	}
	var own spans
	t.update(h.ino, func(n *lockedInode) {
		delete(n.granted, holder{h, o})
		own = n.unclaimed(o)
	})
	var err error
	for _, s := range own {
		x := &machine.SetLock{Ino: h.ino, Unlock: true, Lock: machine.Lock{Owner: o.ID, Kind: o.Kind, Start: s.start, End: s.end}}
		err = errors.Join(err, t.locks.SetLock(context.Background(), x))
	}
	t.update(h.ino, func(n *lockedInode) {
		delete(n.releases, release)
		n.released++
	})
	return err
}

// unclaimed returns the bytes that an owner was not granted through any open file.
func (n *lockedInode) unclaimed(o owner) spans {
	rest := spans{wholeFile}
	for by, granted := range n.granted {
		if by.owner != o {
			continue
		}
		for _, s := range granted {
			rest = rest.without(s)
		}
	}
	return rest
}
