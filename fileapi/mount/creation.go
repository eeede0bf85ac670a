package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// A file that is created in a delegated directory goes to the cluster when it is closed, in one
// command with its first bytes and the attributes that were set while it was open.

// created notes that the creation of a file that is being opened is in the commit queue.
func (t *inodes) created(n *inode, dir machine.Ino, p *promise) {
	t.Lock()
	defer t.Unlock()
	n.dir = dir
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.creation, n.mu.creating = p, true
	n.queuedLocked(p)
}

// queuedLocked notes a promise that the next Flush has to wait for.
func (n *inode) queuedLocked(p *promise) {
	if n.mu.last == nil || n.mu.last.seq < p.seq {
		n.mu.last = p
		n.recordLocked()
	}
}

// defers reports whether a promise to set attributes may wait for the close of the file, and if so
// makes it part of that. This holds only while the file itself is not committed.
func (n *inode) defers(p *promise) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.mu.creating || !n.fs.behind.attach(p, n.mu.creation, n.failIfRejected) {
		return false
	}
	n.queuedLocked(p)
	return true
}

// failIfRejected ends a deferred promise: the next Flush or Sync reports its error.
func (n *inode) failIfRejected(_ uint64, err error) {
	if err == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.err = err
	n.mu.errs++
	n.recordLocked()
}

// uncreated returns an error if the creation of the file has failed. That is for good: the inode
// does not exist, and its number is never used.
func (n *inode) uncreated() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mu.creation == nil {
		return nil
	}
	if _, err := n.fs.behind.outcome(n.mu.creation); err != nil {
		return notKept(n.no.String()+" was not created", err, "create it again")
	}
	return nil
}

// flush returns when all that was done to the file is committed or has failed. With early set, it
// returns as soon as write-behind allows.
func (n *inode) flush(ctx context.Context, early bool) error {
	n.mu.Lock()
	n.mu.creating = false
	n.mu.Unlock()
	staged, err := n.stage(ctx)
	if err == nil && !staged {
		err = n.sync(ctx)
	}
	n.mu.Lock()
	last := n.mu.last
	n.mu.Unlock()
	switch {
	case err != nil || last == nil:
		return err
	case early:
		return n.fs.behind.await(ctx, last)
	}
	return n.fs.behind.wait(ctx, last.seq)
}

// stage puts what was written into the commit queue, if these are the first bytes of a file that no
// other mount can see, and they fit into the command or into one blob. It returns false if they
// need a command of their own.
func (n *inode) stage(ctx context.Context) (bool, error) {
	if err := n.fs.behind.room(ctx); err != nil {
		return false, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		if len(n.mu.pieces) == n.mu.told {
			return true, nil
		}
		// What was written under a lock must not be replayed in another session.
		if n.mu.committing || len(n.mu.pieces) > machine.MaxSlices || n.fs.locks.any(n.no) || !n.fs.leases.blank(n.no) {
			return false, nil
		}
		size := 0
		for _, p := range n.mu.pieces {
			size += n.fs.blobs.SmallSize(p.size)
			if p.atEnd || p.era != n.mu.era {
				return false, nil
			}
		}
		if size > machine.MaxInline && len(n.mu.pieces) > 1 {
			return false, nil
		}
		last := n.mu.pieces[len(n.mu.pieces)-1]
		if n.sealLocked(last, true); n.mu.committing {
			return false, nil
		}
		x := &machine.Write{Caller: n.mu.who, Ino: n.no, Mtime: n.mu.mtime}
		if size <= machine.MaxInline {
			for _, p := range n.mu.pieces {
				x.Slices = append(x.Slices, n.small(p))
			}
			return n.queueLocked(x, size), nil
		}
		if last.up == nil {
			n.uploadLocked(last)
		}
		up := last.up
		select {
		case <-up.done:
			x.Slices = []machine.Slice{{Off: last.off, Len: uint32(last.size)}}
			x.Blobs = append(x.Blobs, up.placed)
			return up.err == nil && n.queueLocked(x, 0), nil
		default:
		}
		n.mu.Unlock()
		select {
		case <-up.done:
		case <-ctx.Done():
		}
		n.mu.Lock()
		if err := ctx.Err(); err != nil {
			return false, err
		}
	}
}

// queueLocked puts a Write of all pieces into the commit queue, if the delegation still holds.
func (n *inode) queueLocked(x *machine.Write, bytes int) bool {
	batch := append([]*piece(nil), n.mu.pieces...)
	p := n.fs.leases.write(x, bytes, func(version uint64, err error) {
		n.discard(x.Blobs, err)
		n.finish(batch, &machine.Written{Attr: machine.Attr{Data: version}}, err)
		n.mu.Lock()
		defer n.mu.Unlock()
		n.mu.committing = false
		n.wantLocked(n.mu.wanted)
	})
	if p != nil {
		n.mu.told, n.mu.committing = len(batch), true
		n.mu.commit = n.fs.commits.Add(1) // attributes from before lack these pieces
		n.queuedLocked(p)
	}
	return p != nil
}
