package replication

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

const (
	// maxWorkers is how many keys go to a destination at a time.
	maxWorkers = 8
	// maxQueued bounds the keys that a lane remembers. A sweep finds the others.
	maxQueued = 4096
	// After downAfter failures in a row a destination is down, even if it answers.
	downAfter              = 32
	minBackoff, maxBackoff = time.Second, time.Minute
)

// lane sends the shipments of one destination. It is told the keys that were just dispatched, so
// that it need not search among what waits for other destinations; the rest it finds by sweeps.
type lane struct {
	*run
	id machine.Destination

	// sweep is where the running sweep goes on, nil if there is none. It is the run's goroutine's.
	sweep *machine.Position
	swept time.Time // when it began

	way  way
	task retry.Task

	mu sync.Mutex
	laneState
	down     bool // the trouble is with all keys
	backoff  retry.Backoff
	retry    time.Time // before which no sweep begins
	queue    []string
	keys     map[string]keyState // of those that are queued or being sent
	workers  int
	failures int // in a row
}

type keyState uint8

const (
	queued keyState = iota + 1
	sending
	sendingStale // and got further shipments meanwhile
)

// add has a key looked at, unless the destination is down.
func (l *lane) add(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.keys[key] == sending {
		l.keys[key] = sendingStale
	}
	l.enqueueLocked(key)
}

// addFound is add for a key whose shipments are not new.
func (l *lane) addFound(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.enqueueLocked(key)
}

func (l *lane) enqueueLocked(key string) {
	if l.keys[key] != 0 || len(l.queue) >= maxQueued || l.down && l.Now().Before(l.retry) {
		return
	}
	l.keys[key], l.queue = queued, append(l.queue, key)
	if l.workers < maxWorkers {
		l.workers++
		l.senders.Go(func() { l.work(l.life) })
	}
}

func (l *lane) work(ctx context.Context) {
	for {
		key, ok := l.next(ctx)
		if !ok {
			return
		}
		l.ended(ctx, key, l.sendKey(ctx, key))
	}
}

// next returns the next key, or ends the worker.
func (l *lane) next(ctx context.Context) (key string, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queue) == 0 || ctx.Err() != nil {
		l.workers--
		l.wake()
		return "", false
	}
	key, l.queue = l.queue[0], l.queue[1:]
	l.keys[key] = sending
	return key, true
}

func (l *lane) ended(ctx context.Context, key string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	stale := l.keys[key] == sendingStale
	delete(l.keys, key)
	l.task.Note(err)
	switch {
	case ctx.Err() != nil:
	case err != nil:
		l.failedLocked(key, err)
	case stale:
		l.enqueueLocked(key)
	}
}

// failedLocked puts the next sweep off, and all work if the destination is down.
func (l *lane) failedLocked(key string, err error) {
	if now := l.Now(); !now.Before(l.retry) {
		l.retry = now.Add(l.backoff.Next())
	}
	l.failures++
	_, unreachable := err.(unreachable)
	if l.Trouble = clip(err.Error()); !unreachable {
		l.Trouble = clip(fmt.Sprintf("%.100q: %v", key, err))
	}
	if !unreachable && l.failures < downAfter {
		return
	}
	l.down, l.Resume = true, nil
	if !unreachable {
		l.Resume = []byte(key[:min(len(key), 256)])
	}
	for _, key := range l.queue {
		delete(l.keys, key)
	}
	l.queue = nil
}

// clip bounds a text for the turn, which has room for those of all destinations.
// It has another store's words, and is shown on terminals.
func clip(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || strings.ContainsRune("<>&", r) {
			return '?'
		}
		return r
	}, strings.ToValidUTF8(s[:min(len(s), 300)], ""))
}
