package mount

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// idleAfter is how long no lease must have been used before the mount waits long for notices. It hears of
// them as soon either way, but notices a hanging node later.
const idleAfter = 2 * time.Second

// idleness tells whether a mount uses its leases.
type idleness struct {
	uses  uint64 // of the leases, when last looked at
	since time.Time
}

// await waits for the notices of a session.
func (l *listener) await(ctx context.Context, s machine.SessionID) (*machine.Notices, error) {
	i, patience := &l.idle, l.fs.cfg.Lease/4
	if uses := l.fs.leases.used(); uses != i.uses || l.fs.locks.waits() {
		i.uses, i.since = uses, time.Now()
	}
	if patience > store.Patience && time.Since(i.since) >= idleAfter {
		return l.fs.rows.AwaitLong(ctx, s, patience)
	}
	return l.fs.rows.Await(ctx, s)
}

func (l *leases) used() uint64 {
	l.Lock()
	defer l.Unlock()
	return l.uses
}
