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
	uses    uint64 // of the leases, when last looked at
	since   time.Time
	unknown time.Time // until when the cluster is taken not to know long waits
}

// await waits for the notices of a session.
func (l *listener) await(ctx context.Context, s machine.SessionID) (*machine.Notices, error) {
	i, patience := &l.idle, l.fs.cfg.Lease/4
	if uses := l.fs.leases.used(); uses != i.uses || l.fs.locks.waits() {
		i.uses, i.since = uses, time.Now()
	}
	if patience > store.Patience && time.Since(i.since) >= idleAfter && !toCome(i.unknown) {
		n, err := l.fs.rows.AwaitLong(ctx, s, patience)
		if !store.Is(err, store.KindUnknownFormat) && !store.Is(err, store.KindDenied) {
			return n, err
		}
		i.unknown = time.Now().Add(askAgain)
	}
	return l.fs.rows.Await(ctx, s)
}

func (l *leases) used() uint64 {
	l.Lock()
	defer l.Unlock()
	return l.uses
}
