package mount

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// So much is committed without waiting for its time.
	manyBytes  = 16 << 20
	manyPieces = 128
	// A command has at most so many pieces with blobs of their own, and bytes.
	maxLarge = 32
	maxBatch = 64 << 20
)

// sync returns when all that was written before is committed, or was dropped with an
// error: see failed.
func (n *inode) sync(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	want := n.mu.added
	n.wantLocked(want)
	for n.mu.done < want {
		moved := n.mu.moved
		n.mu.Unlock()
		var err error
		select {
		case <-moved:
		case <-ctx.Done():
			err = ctx.Err()
		}
		n.mu.Lock()
		if err != nil {
			return err
		}
	}
	return nil
}

// urge has everything committed if the oldest is of that age.
func (n *inode) urge(age time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.mu.pieces) > 0 && time.Since(n.mu.began) >= age {
		n.wantLocked(n.mu.added)
	}
}

// wantLocked has the first so many pieces committed.
func (n *inode) wantLocked(upto uint64) {
	n.mu.wanted = max(n.mu.wanted, upto)
	if n.mu.told > 0 {
		n.fs.behind.want(n.mu.last.seq)
	}
	if n.mu.committing || n.mu.wanted <= n.mu.done {
		return
	}
	n.mu.committing = true
	n.fs.tasks.Go(n.commitAll)
}

// commitAll commits what is wanted, in the order of writing. One runs at a time.
func (n *inode) commitAll() {
	for batch, a := n.batch(); batch != nil; batch, a = n.batch() {
		w, err := n.commit(batch, a)
		n.finish(batch, w, err)
	}
}

// batch returns the pieces of the next command, and what goes along with them, if anything.
// After nil, nobody commits any more.
func (n *inode) batch() ([]*piece, *along) {
	n.mu.Lock()
	defer n.mu.Unlock()
	most := int(min(n.mu.wanted-min(n.mu.done, n.mu.wanted), machine.MaxSlices))
	if most == 0 {
		n.mu.committing = false
		return nil, nil
	}
	large, size := 0, 0
	for i, p := range n.mu.pieces[:most] {
		if i > 0 && (p.atEnd != n.mu.pieces[0].atEnd || p.era != n.mu.pieces[0].era || large == maxLarge || size+p.size > maxBatch) {
			most = i
			break
		}
		n.sealLocked(p, true)
		if size += p.size; p.size >= packBelow {
			large++
		}
	}
	a := n.mu.along
	if a != nil && n.mu.done+uint64(most) < a.last {
		a = nil
	} else {
		n.mu.along = nil
	}
	return append([]*piece(nil), n.mu.pieces[:most]...), a
}

// finish forgets pieces that were committed, or could not be.
func (n *inode) finish(batch []*piece, w *machine.Written, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mu.failing = err != nil; err != nil {
		n.mu.err = err
		n.mu.errs++
	} else {
		n.mu.data = max(n.mu.data, w.Data)
		n.mu.own.add(w.Data)
	}
	n.mu.commit = n.fs.commits.Add(1)
	n.mu.pieces = append([]*piece(nil), n.mu.pieces[len(batch):]...)
	n.mu.done += uint64(len(batch))
	n.recordLocked()
	n.mu.told = max(0, n.mu.told-len(batch))
	n.mu.began = time.Now()
	for _, p := range batch {
		n.mu.full -= p.size
		p.release(n.fs)
	}
	close(n.mu.moved)
	n.mu.moved = make(chan struct{})
}

// commit stores pieces and gives the command that names them.
//
// A blob is named by one command only. If the outcome of that stays unknown, the data is
// stored again, and what the first command named goes when the second takes its place. An
// append is not repeated: it could be there twice.
func (n *inode) commit(batch []*piece, a *along) (*machine.Written, error) {
	for {
		x := &machine.Write{Ino: n.no, Append: batch[0].atEnd}
		if err := n.store(x, batch); err != nil {
			n.discard(x.Blobs, err)
			return nil, err
		}
		w, err := n.send(x, batch[0].era, a)
		n.discard(x.Blobs, err)
		switch {
		case err == nil:
			if a != nil {
				a.attr = &w.Attr
			}
			for _, c := range w.Compact {
				n.fs.compactSoon(machine.Place{Ino: n.no, Chunk: c})
			}
			return w, nil
		case store.ReasonOf(err) == machine.ReasonExtents:
			if err := n.compactAll(x); err != nil {
				return nil, err
			}
		case store.Is(err, store.KindTooOld), store.Is(err, store.KindTimeout) && !x.Append && n.fs.ctx.Err() == nil:
		case a != nil && !store.Is(err, store.KindTimeout):
			a = nil // the bytes may be kept without it
		default:
			return nil, err
		}
		for _, p := range batch {
			p.up = nil
		}
	}
}

// discard frees the blobs of a command that was rejected with err, which no other command will name.
// If that fails they are orphans, and collected after a day.
func (n *inode) discard(blobs []store.Placed, err error) {
	if err == nil || unknown(err) || store.Is(err, store.KindTooOld) {
		return
	}
	blobs = slices.DeleteFunc(slices.Clone(blobs), func(b store.Placed) bool { return b.Len == 0 })
	if len(blobs) > 0 {
		n.fs.tasks.Go(func() { _ = n.fs.rows.Discard(n.fs.ctx, n.no, blobs...) })
	}
}

// send gives the command. What was written under locks that are lost is not written any
// more: the era has changed before there is another session.
func (n *inode) send(x *machine.Write, era int, a *along) (*machine.Written, error) {
	n.mu.Lock()
	x.Caller, x.Mtime = n.mu.who, n.mu.mtime
	n.mu.Unlock()
	c := n.fs.leases.change(n.no, data)
	var began time.Time
	w, err := do(n.fs.ctx, n.fs, !x.Append && len(x.Blobs) == 0, func(ctx context.Context, s machine.SessionID) (*machine.Written, error) {
		if n.era() != era {
			return nil, lostLocks(n.no)
		}
		x.Session = s
		began = time.Now()
		if a != nil {
			return n.fs.rows.WriteAttr(ctx, &machine.WriteAttr{Write: *x, Then: a.set})
		}
		return n.fs.rows.Write(ctx, x)
	})
	if err != nil {
		c.end(nil)
		return nil, err
	}
	if w.Size <= mapUnit {
		c.wrote = written(x, w)
	}
	c.end(&w.Attr)
	n.fs.session.clock.observe(began, w.Ctime)
	n.fs.session.clock.await(x.Mtime)
	return w, nil
}
