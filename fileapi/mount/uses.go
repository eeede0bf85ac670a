package mount

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// tellEvery is how often a mount tells which files were opened.
	tellEvery = 10 * time.Second
	// askAgain is after how long a mount asks again who does not want to know: a replica.
	askAgain = time.Hour
)

// uses are the files that were opened here. Their filesystem may have rules by which files move to
// another tier when nobody uses them.
type uses struct {
	fs *FS
	sync.Mutex
	known map[machine.Ino]struct{} // that were opened since, each of which is told once
	next  []machine.Ino            // of these, what is to be told
	since time.Time
	until time.Time // then it begins anew
	idle  bool      // nobody wants to know
}

// note notes that a file was opened. Those of snapshots stay where they are.
func (u *uses) note(n machine.Ino) {
	u.Lock()
	defer u.Unlock()
	if !toCome(u.until) || len(u.known) >= maxKnown {
		u.known, u.idle, u.since = make(map[machine.Ino]struct{}), false, time.Now()
		u.until = u.since.Add(tellEvery) // or later: see tell
	}
	if _, ok := u.known[n]; !ok && !u.idle && !n.Past() && len(u.next) < maxKnown {
		u.known[n] = struct{}{}
		u.next = append(u.next, n)
	}
}

// run tells of uses, and once more when life has ended.
func (u *uses) run(life context.Context) {
	t := time.NewTicker(tellEvery)
	defer t.Stop()
	for life.Err() == nil {
		select {
		case <-t.C:
		case <-life.Done():
		}
		u.tell(u.fs.ctx)
	}
}

// tell tells what is to be told. What is not heard is told again.
func (u *uses) tell(ctx context.Context) {
	u.Lock()
	defer u.Unlock()
	for len(u.next) > 0 {
		next := u.next[:min(len(u.next), machine.MaxPage)]
		u.next = u.next[len(next):]
		u.Unlock()
		h, err := u.fs.rows.Used(ctx, &machine.Used{Inos: next})
		u.Lock()
		if store.Is(err, store.KindDenied) {
			h, err = &machine.Heard{Again: uint64(askAgain / time.Millisecond)}, nil
		}
		if err != nil {
			u.next = slices.Concat(next, u.next)
			return
		}
		u.until = u.since.Add(time.Duration(h.Again) * time.Millisecond)
		if u.idle = !h.Wanted; u.idle {
			u.next = nil
		}
	}
}
