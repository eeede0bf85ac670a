package mount

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// linger is how long an acknowledged operation waits for others to share its command. One that
	// a caller waits for is sent at once; the creation of a file that stays open, after maxAge.
	linger = 10 * time.Millisecond
	// batchBytes is about how many bytes of files go with one command.
	batchBytes = 256 << 10
	// maxPromises is how many may be waiting. A recall and a renewal of the session wait for all of
	// them, so they must be told in a small part of a lease.
	maxPromises = 16 * machine.MaxBatch
)

// behind is the commit queue: operations in delegated directories that are in the inode cache and
// not yet committed. See "Delegations" in the package comment. They are committed in their order,
// many with one command, and one command at a time.
type behind struct {
	fs   *FS
	poke chan struct{} // has run look at the queue again

	// See learnSplit. Only run uses these.
	layout      machine.Layout
	layoutRetry time.Time

	mu      sync.Mutex
	queue   []*promise    // promises number ended+1 to made
	made    uint64        // promises, since the mount began
	ended   uint64        // of these, those that were committed or have failed
	ending  uint64        // ended, and those whose outcome is being passed on
	wanted  uint64        // somebody waits for so many
	alone   uint64        // up to this one they are sent one by one, to find which is rejected
	suspect uint64        // up to this one they were predicted from an operation that then failed
	moved   chan struct{} // closed when ended grows
	runs    bool
	early   writeBehind
}

// promise is an operation in the commit queue.
type promise struct {
	machine.Part
	session  machine.SessionID // in which the directory was delegated
	scope    scope
	creation *promise // of the inode that a Write or SetAttr changes; nil: it was not made in the queue
	bytes    int
	ended    func(version uint64, err error) // may be nil

	// behind.mu guards these.
	seq      uint64
	queued   time.Time
	replayed bool  // it was sent in a later session
	err      error // why it failed
	result   *result
}

func (b *behind) init(fs *FS) {
	b.fs, b.moved, b.poke = fs, make(chan struct{}), make(chan struct{}, 1)
	b.early.credit = make(map[scope]time.Time)
}

// add takes a promise. The caller holds the lock of leases, so that the directory is not given
// back before.
func (b *behind) add(p *promise) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.made++
	p.seq, p.queued = b.made, time.Now()
	if b.queue = append(b.queue, p); len(b.queue) == machine.MaxBatch {
		b.wake()
	}
	if !b.runs {
		b.runs = true
		b.fs.tasks.Go(b.run)
	}
}

func (b *behind) wake() {
	select {
	case b.poke <- struct{}{}:
	default:
	}
}

// count returns how many promises were made.
func (b *behind) count() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.made
}

// room returns when another promise may be made.
func (b *behind) room(ctx context.Context) error {
	return b.wait(ctx, max(b.count(), maxPromises)-maxPromises)
}

// settle returns when the machine knows all that was done before.
func (b *behind) settle(ctx context.Context) error { return b.wait(ctx, b.count()) }

// want has the first so many promises sent without delay.
func (b *behind) want(upto uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.wantLocked(upto)
}

func (b *behind) wantLocked(upto uint64) {
	if upto > max(b.wanted, b.ended) {
		b.wanted = upto
		b.wake()
	}
}

// wait returns when the first so many promises are committed or have failed.
func (b *behind) wait(ctx context.Context, upto uint64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.wantLocked(upto); b.ended < upto; {
		moved := b.moved
		b.mu.Unlock()
		var err error
		select {
		case <-moved:
		case <-ctx.Done():
			err = ctx.Err()
		}
		b.mu.Lock()
		if err != nil {
			return err
		}
	}
	return nil
}

// outcome reports whether a promise has ended, and its error if it failed.
func (b *behind) outcome(p *promise) (ended bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return p.seq <= b.ended, p.err
}

// attach has ended called when p ends, if neither p nor an earlier promise has begun to end.
func (b *behind) attach(p, earlier *promise, ended func(uint64, error)) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if earlier.seq <= b.ending {
		return false
	}
	p.ended = ended
	return true
}

// await returns when a caller may be told the outcome of a promise: when it has ended, or at once
// under write-behind. The error is that of ctx.
func (b *behind) await(ctx context.Context, p *promise) error {
	if b.acknowledge(p) {
		return nil
	}
	return b.wait(ctx, p.seq)
}

// confirm is await for an operation that cannot be taken back or repeated, so a signal does not end
// the wait. If done is false the operation had no effect, and the caller sends it as a command of
// its own: that yields the exact error, or succeeds where only the prediction was wrong.
func (b *behind) confirm(p *promise) (done bool, err error) {
	if err := b.await(b.fs.ctx, p); err != nil {
		return true, &store.Error{Op: "commit", Kind: store.KindTimeout, Err: err, Hint: "the mount has ended"}
	}
	if _, err = b.outcome(p); err != nil && !unknown(err) {
		return false, nil
	}
	return true, err
}

// unknown reports whether a command that ended with err may have taken effect.
func unknown(err error) bool {
	return store.Is(err, store.KindTimeout) || store.Is(err, store.KindCanceled)
}

// run commits until the queue is empty.
func (b *behind) run() {
	for p := newBackoff(); b.due(); {
		if b.step() {
			p.Reset()
			continue
		}
		p.LimitNext(recallPause)
		p.Wait(b.fs.ctx)
	}
}

// due waits until the head of the queue is to be sent. It returns false if there is none.
func (b *behind) due() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.queue) > 0 {
		delay := maxAge
		if b.early.acknowledged > b.ended {
			delay = linger
		}
		delay -= time.Since(b.queue[0].queued)
		if delay <= 0 || b.queue[0].result != nil || max(b.wanted, b.alone) > b.ended || len(b.queue) >= machine.MaxBatch || b.fs.ctx.Err() != nil {
			return true
		}
		b.mu.Unlock()
		t := time.NewTimer(delay)
		select {
		case <-b.poke:
		case <-t.C:
		case <-b.fs.ctx.Done():
		}
		t.Stop()
		b.mu.Lock()
	}
	b.runs = false
	return false
}

// step sends the head of the queue once. It returns false if that is to be repeated after a pause.
func (b *behind) step() bool {
	fs := b.fs
	if b.endKnown() {
		return true
	}
	batch, x, err := b.next(fs.session.id())
	if err != nil {
		b.fail(batch, err)
		return true
	}
	if b.commitRegions(batch, x) {
		return true
	}
	sent := time.Now()
	r, err := fs.rows.Commit(fs.ctx, x)
	switch {
	case err == nil:
		b.earn(batch, sent, r.Limited)
		b.end(batch, r.Versions, nil)
	case unknown(err):
		fs.leases.doubt(x.Session)
		b.fail(batch, err)
	case absent(err):
		b.suspend(0)
		return false
	case store.ReasonOf(err) == machine.ReasonSession:
		b.suspend(0)
		if err := fs.session.replace(fs.ctx, x.Session); err != nil {
			b.fail(batch[:1], err)
		}
	case b.learnSplit(err):
	case len(batch) > 1:
		b.mu.Lock()
		defer b.mu.Unlock()
		b.alone = batch[len(batch)-1].seq
	case store.ReasonOf(err) == machine.ReasonRecall && (x.Acknowledged || !batch[0].byName()):
		return false
	default:
		b.fail(batch, err)
	}
	return true
}

// next returns the promises of the next command, and the command. With an error, it returns those
// that must fail without being sent.
func (b *behind) next(s machine.SessionID) ([]*promise, *machine.Commit, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.early.lost != nil {
		return b.queue, nil, b.early.lost
	}
	if err := b.fs.ctx.Err(); err != nil {
		return b.queue, nil, err
	}
	x := &machine.Commit{Batch: machine.Batch{Session: s}, Acknowledged: b.early.acknowledged > b.ended}
	size, blobs := 0, 0
	for i, p := range b.queue {
		if w, ok := p.Command.(*machine.Write); ok {
			blobs += len(w.Blobs)
		}
		size += p.bytes
		if i > 0 && (i == machine.MaxBatch || size > batchBytes || blobs > machine.MaxBlobs || b.alone > b.ended || !b.joins(p, b.queue[0])) || !b.sendableLocked(p, s) {
			break
		}
		if p.session != s {
			p.replayed, p.At = true, 0 // its time has passed for others
		}
		x.Parts = append(x.Parts, p.Part)
	}
	if len(x.Parts) == 0 {
		return b.queue[:1], nil, &store.Error{
			Op: b.queue[0].String(), Kind: store.KindPrecondition, Reason: machine.ReasonSession,
			Hint: "the mount was disconnected for longer than its lease, and other mounts may have used the directory",
		}
	}
	return b.queue[:len(x.Parts)], x, nil
}

// sendableLocked reports whether a promise may be sent in a session. After its own session has
// ended, others may have changed the directory. It is then replayed only if it cannot undo their
// work: a Make is exclusive and has a number of its own, and nobody has seen what a replayed Make
// creates. A Write or SetAttr that was not acknowledged simply takes effect now.
func (b *behind) sendableLocked(p *promise, s machine.SessionID) bool {
	acknowledged := p.seq <= b.early.acknowledged
	if p.byName() {
		return p.session == s && (acknowledged || p.seq > b.suspect)
	}
	_, makes := p.Command.(*machine.Make)
	return p.session == s || makes || !acknowledged || p.creation != nil && p.creation.replayed
}

// byName reports whether the operation acts on whatever has a name when it is applied.
func (p *promise) byName() bool {
	switch p.Command.(type) {
	case *machine.Remove, *machine.Rename:
		return true
	}
	return false
}

// fail ends promises at the head of the queue with an error. The inode cache had them in it, and
// is discarded. If one was acknowledged, the mount stops: see writeBehind.lost.
func (b *behind) fail(batch []*promise, err error) {
	b.mu.Lock()
	clear(b.early.credit)
	if b.early.acknowledged > b.ended {
		b.loseLocked(err)
		err = b.early.lost
	}
	for _, p := range batch {
		p.err = err
	}
	lost := b.early.lost != nil
	b.mu.Unlock()
	b.fs.leases.discard(lost)
	b.mu.Lock()
	b.suspect = b.made
	b.mu.Unlock()
	b.end(batch, make([]uint64, len(batch)), err)
}

// end takes promises from the head of the queue, and wakes those who wait for them.
func (b *behind) end(batch []*promise, versions []uint64, err error) {
	for _, p := range batch {
		b.fs.session.awaitQueued(p.At)
	}
	b.mu.Lock()
	b.ending += uint64(len(batch))
	b.mu.Unlock()
	for i, p := range batch {
		if p.ended != nil {
			p.ended(versions[i], err)
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range batch {
		p.Command, p.ended, p.creation = nil, nil, nil // inodes keep the promise for its outcome
	}
	b.queue = b.queue[len(batch):]
	b.ended += uint64(len(batch))
	b.recordLocked()
	close(b.moved)
	b.moved = make(chan struct{})
}
