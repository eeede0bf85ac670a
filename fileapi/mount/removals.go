package mount

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

const (
	// upgradeCheckEvery is how often a mount that removes names asks again whether the filesystem was upgraded.
	upgradeCheckEvery = 10 * time.Second
	// upgradeCheckTime is how long a removal waits for the answer.
	upgradeCheckTime = 5 * time.Second
)

// removals remembers whether the filesystem accepts a [machine.Remover].
type removals struct {
	mu      sync.Mutex        // held during the query, so that concurrent removals share its answer
	session machine.SessionID // of the answer: a restore of the metadata ends the session and may undo the upgrade
	is      bool
	asked   time.Time
}

// upgraded returns false if it cannot find out. The removal then goes into the trash without its process.
func (r *removals) upgraded(ctx context.Context, fs *FS) bool {
	session := fs.session.id()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.session == session && (r.is || time.Since(r.asked) < upgradeCheckEvery) {
		return r.is
	}
	ctx, cancel := context.WithTimeout(ctx, upgradeCheckTime)
	defer cancel()
	is, err := fs.rows.RemovalsUpgraded(ctx)
	r.is = is && err == nil
	r.session = session
	r.asked = time.Now()
	return r.is
}
