package mount

import (
	"context"
	"sync"
	"time"

	"cairn/fileapi/machine"
	"cairn/store"
)

const (
	// linger is how long a change waits for others, to be told with them.
	linger = 10 * time.Millisecond
	// batchBytes is about how many bytes of files go with one command.
	batchBytes = 256 << 10
	// maxPromises is how many may be waiting. A recall and a renewal of the session wait for all of
	// them, so they must be told in a small part of a lease.
	maxPromises = 16 * machine.MaxBatch
)

// behind are the changes in lent directories of which the machine is still to be told: see
// "Writing behind" in the package comment. They are told in their order, many with one command, and
// one command after the other.
type behind struct {
	fs *FS

	mu    sync.Mutex
	queue []promise
	began time.Time // when the first of queue was made
	made  uint64    // promises, since the mount began
	ended uint64    // of these, those that were kept, or are lost
	moved chan struct{}
	hurry chan struct{} // somebody waits, or there are many
	runs  bool
	lost  int   // promises
	err   error // the last reason
	told  int   // of lost, those that a Sync has told
}

// promise is a change that programs were told is done.
type promise struct {
	machine.Part
	session machine.SessionID // in which the directory was lent
	bytes   int
	ended   func(version uint64, err error) // may be nil
}

func (b *behind) init(fs *FS) {
	b.fs, b.moved, b.hurry = fs, make(chan struct{}), make(chan struct{}, 1)
}

// add takes a promise. The caller holds the lock of leases, so that the directory is not given
// back before.
func (b *behind) add(p promise) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.queue) == 0 {
		b.began = time.Now()
	}
	b.queue = append(b.queue, p)
	b.made++
	if len(b.queue) >= machine.MaxBatch {
		b.hurryLocked()
	}
	if !b.runs {
		b.runs = true
		b.fs.tasks.Go(b.run)
	}
}

func (b *behind) hurryLocked() {
	select {
	case b.hurry <- struct{}{}:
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

// wait returns when the machine knows the first so many changes, as far as they are not lost.
func (b *behind) wait(ctx context.Context, upto uint64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.ended < upto {
		b.hurryLocked()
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

// run tells the machine until there is nothing left to tell.
func (b *behind) run() {
	for batch := b.take(); batch != nil; batch = b.take() {
		b.keep(batch)
		b.mu.Lock()
		b.ended += uint64(len(batch))
		close(b.moved)
		b.moved = make(chan struct{})
		b.mu.Unlock()
	}
}

// take returns what is to go with the next command, once it has waited for more.
func (b *behind) take() []promise {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.queue) == 0 {
		b.runs = false
		return nil
	}
	t := time.NewTimer(time.Until(b.began.Add(linger)))
	b.mu.Unlock()
	select {
	case <-b.hurry:
	case <-t.C:
	}
	t.Stop()
	b.mu.Lock()
	n, size := 0, 0
	for n < min(len(b.queue), machine.MaxBatch) && b.queue[n].session == b.queue[0].session && (n == 0 || size+b.queue[n].bytes <= batchBytes) {
		size += b.queue[n].bytes
		n++
	}
	batch := b.queue[:n:n]
	b.queue = b.queue[n:]
	return batch
}

// keep has a batch done. If that cannot be, its parts are done one by one.
func (b *behind) keep(batch []promise) {
	versions, err := b.send(batch)
	if err != nil && len(batch) > 1 && store.ReasonOf(err) != machine.ReasonSession && b.fs.ctx.Err() == nil {
		for i := range batch {
			b.keep(batch[i : i+1])
		}
		return
	}
	if err != nil {
		b.lose(batch, err)
		versions = make([]uint64, len(batch))
	}
	for i := range batch {
		if f := batch[i].ended; f != nil {
			f(versions[i], err)
		}
	}
}

func (b *behind) send(batch []promise) (versions []uint64, err error) {
	x := &machine.Batch{Session: batch[0].session}
	for i := range batch {
		x.Parts = append(x.Parts, batch[i].Part)
	}
	for p := pause(0); ; {
		r, err := b.fs.rows.Batch(b.fs.ctx, x)
		switch {
		case err == nil:
			return r.Versions, nil
		case store.ReasonOf(err) == machine.ReasonRecall && len(batch) == 1:
			p = min(p, recallPause)
		case !absent(err):
			return nil, err
		}
		if !p.wait(b.fs.ctx) {
			return nil, err
		}
	}
}

// lose notes promises that cannot be kept. Nothing that was known counts any more, as it had them
// in it. Whoever syncs next hears of it.
func (b *behind) lose(batch []promise, err error) {
	b.fs.log.Error("changes are lost that programs were told are done", "changes", len(batch), "first", batch[0].String(), "err", err)
	b.fs.leases.forget()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lost += len(batch)
	b.err = err
}

// failed returns why promises were lost, once.
func (b *behind) failed() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.told == b.lost {
		return nil
	}
	b.told = b.lost
	return &store.Error{Op: "sync", Kind: store.KindOf(b.err), Reason: store.ReasonOf(b.err), Err: b.err, Hint: "changes of names that were made before are lost"}
}

// Sync makes durable what was done to names and attributes. If some of that is lost, it says so once.
func (fs *FS) Sync(ctx context.Context) error {
	if err := fs.behind.settle(ctx); err != nil {
		return err
	}
	return fs.behind.failed()
}
