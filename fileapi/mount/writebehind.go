package mount

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// creditTime is how long after a successful commit was sent operations of its scope may be
	// acknowledged early. It bounds what a partition or a new quota can catch in the queue.
	creditTime = 2 * time.Second
	// spaceEvery is how often write-behind asks how much space is left.
	spaceEvery = time.Second
	// minSpace is the free space below which write-behind stops: twice what a full queue can bring.
	minSpace = 2 * maxPromises * machine.MaxInline
)

// writeBehind decides which operations of the commit queue are acknowledged before they are
// committed. See "Write-behind" in the package comment. behind.mu guards it.
type writeBehind struct {
	// acknowledged is the last promise that a program was told is done. Those before it count as
	// acknowledged too: it must not be applied without them.
	acknowledged uint64
	credit       map[scope]time.Time // until when
	suspended    time.Time           // no credit is earned before
	// lost is set for good when an acknowledged promise fails. From then on the mount changes
	// nothing, because any later change might build on the lost one.
	lost error

	// Only behind.run uses these.
	spaceAsked time.Time
	hasSpace   bool
}

// scope is a set of operations to which the same limits apply.
type scope struct {
	delegation *known
	uid        uint32
}

// acknowledge reports whether a promise may be acknowledged now, and notes that it is.
func (b *behind) acknowledge(p *promise) bool {
	if !b.fs.cfg.WriteBehind || !b.fs.leases.trusted() {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if p.err != nil || !toCome(b.early.credit[p.scope]) {
		return false
	}
	if b.early.acknowledged <= b.ended {
		b.wake() // the head of the queue is due sooner
	}
	b.early.acknowledged = max(b.early.acknowledged, p.seq)
	b.recordLocked()
	return true
}

// earn renews the credit of the scopes of a committed batch, or ends all credit if the next
// operations might be rejected.
func (b *behind) earn(batch []*promise, sent time.Time, limited bool) {
	if !b.fs.cfg.WriteBehind {
		return
	}
	safe := !limited && b.spaceLeft()
	b.mu.Lock()
	defer b.mu.Unlock()
	if !safe || len(b.early.credit) > maxPromises {
		clear(b.early.credit)
	}
	if !safe || toCome(b.early.suspended) {
		return
	}
	for _, p := range batch {
		if !p.replayed {
			b.early.credit[p.scope] = sent.Add(creditTime)
		}
	}
}

// spaceLeft reports whether the cluster's disks are far from full.
func (b *behind) spaceLeft() bool {
	if w := &b.early; time.Since(w.spaceAsked) >= spaceEvery {
		ctx, cancel := context.WithTimeout(b.fs.ctx, creditTime)
		defer cancel()
		s, err := b.fs.rows.Space(ctx, machine.Root)
		w.spaceAsked = time.Now()
		w.hasSpace = err == nil && (s.Limit.Bytes == 0 || s.Limit.Bytes >= s.Used.Bytes+minSpace)
	}
	return b.early.hasSpace
}

// suspend stops write-behind until a commit has succeeded, and at least for d.
func (b *behind) suspend(d time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	clear(b.early.credit)
	if until := time.Now().Add(d); until.After(b.early.suspended) {
		b.early.suspended = until
	}
}

// loseLocked notes that the head of the queue, which was acknowledged, has failed.
func (b *behind) loseLocked(cause error) {
	if b.early.lost != nil {
		return
	}
	count := b.early.acknowledged - b.ended
	first := b.queue[0].String()
	b.fs.log.Error("acknowledged operations are lost; the mount accepts no more changes until it is mounted again",
		"operations", count, "first", first, "err", cause)
	b.early.lost = notKept(fmt.Sprintf("%d acknowledged operations are lost", count), cause,
		"nothing that followed them was applied; unmount, mount again and repeat the work")
	b.recordLocked()
}

// lost returns why acknowledged operations are lost, every time; nil if none is.
func (b *behind) lost() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.early.lost
}

// notKept returns an error that close(2) and fsync(2) may give: out of space, or else EIO.
func notKept(what string, cause error, hint string) error {
	e := &store.Error{Op: what, Kind: store.KindPrecondition, Reason: ReasonLost, Err: cause, Hint: hint}
	if store.Is(cause, store.KindNoSpace) {
		e.Kind, e.Reason = store.KindNoSpace, store.ReasonOf(cause)
	}
	return e
}
