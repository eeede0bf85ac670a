package history

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxHeld bounds the bytes that wait to be written. Half is kept for urgent rows.
	maxHeld = 64 << 20
	// batchBytes is when a batch takes no more rows. What is added at once must fit into the
	// rest of a command.
	batchBytes = 256 << 10

	linger    = 200 * time.Millisecond // of a batch for which nobody waits
	patience  = 2 * time.Second        // of those who wait
	writeTime = 15 * time.Second
	retryTime = 500 * time.Millisecond
)

// Writer writes rows in batches. Its methods may be called concurrently. It has a goroutine
// for each account that has rows waiting, and none when it is idle.
type Writer struct {
	// Retries learns of writes that fail. It may be set before the first Add.
	Retries store.Retries

	table   *table.Table
	log     *slog.Logger
	life    context.Context
	stop    context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex
	queues map[string]*queue // by account; none is empty
	held   int
	away   bool // somebody has waited in vain, and no write has succeeded since
}

type queue struct {
	batches []*batch
	hurry   chan struct{}
}

type batch struct {
	rows    []table.Row
	size    int
	closed  bool // it is being written
	durable chan struct{}
}

// NewWriter returns a writer. Close it.
func NewWriter(t *table.Table, log *slog.Logger) *Writer {
	w := &Writer{table: t, log: log, queues: map[string]*queue{}}
	w.life, w.stop = context.WithCancel(context.Background())
	return w
}

// Add takes rows of at most 700 KiB, which will be written together, unless there is no room for
// them. It does not block.
func (w *Writer) Add(account string, rows []table.Row, urgent bool) (taken bool) {
	size, room := 0, maxHeld/2
	for _, r := range rows {
		size += len(r.Key) + len(r.Value)
	}
	if urgent {
		room = maxHeld
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.held+size > room || w.life.Err() != nil {
		return false
	}
	q := w.queues[account]
	if q == nil {
		q = &queue{hurry: make(chan struct{}, 1)}
		w.queues[account] = q
		w.running.Go(func() { w.run(account, q) })
	}
	if n := len(q.batches); n == 0 || q.batches[n-1].closed || q.batches[n-1].size >= batchBytes {
		q.batches = append(q.batches, &batch{durable: make(chan struct{})})
	}
	b := q.batches[len(q.batches)-1]
	b.rows, b.size, w.held = append(b.rows, rows...), b.size+size, w.held+size
	if urgent || b.size >= batchBytes {
		q.wake()
	}
	return true
}

func (q *queue) wake() {
	select {
	case q.hurry <- struct{}{}:
	default:
	}
}

// Sync reports whether all that was added for the accounts is durable. It waits for that two
// seconds at most, and not at all while the store is known to be away.
func (w *Writer) Sync(accounts ...string) bool {
	var last []*batch
	w.mu.Lock()
	for _, account := range accounts {
		if q := w.queues[account]; q != nil {
			last = append(last, q.batches[len(q.batches)-1])
			q.wake()
		}
	}
	away := w.away
	w.mu.Unlock()
	if len(last) == 0 || away {
		return len(last) == 0
	}
	timeout := time.After(patience)
	for _, b := range last {
		select {
		case <-b.durable:
		case <-timeout:
			w.setAway(context.DeadlineExceeded)
			return false
		}
	}
	return true
}

func (w *Writer) setAway(cause error) {
	w.mu.Lock()
	was := w.away
	w.away = true
	w.mu.Unlock()
	if !was {
		w.log.Warn("cannot write audit records; requests are still served and their records are buffered in memory; see `cairn status`", "cause", cause)
	}
}

// run writes an account's batches in order until there is none.
func (w *Writer) run(account string, q *queue) {
	for {
		select {
		case <-q.hurry:
		case <-time.After(linger):
		}
		w.mu.Lock()
		b := q.batches[0]
		b.closed = true
		if len(q.batches) > 1 {
			q.wake() // one may wait for the last
		}
		w.mu.Unlock()
		if !w.write(account, b) {
			return
		}
		w.mu.Lock()
		q.batches[0] = nil
		q.batches, w.held, w.away = q.batches[1:], w.held-b.size, false
		left := len(q.batches)
		if left == 0 {
			delete(w.queues, account)
		}
		w.mu.Unlock()
		if close(b.durable); left == 0 {
			return
		}
	}
}

// write tries until it succeeds or the writer is closed.
func (w *Writer) write(account string, b *batch) bool {
	task := retry.Track(w.Retries, "audit-records", "account "+account)
	defer task.Done()
	for {
		ctx, cancel := context.WithTimeout(w.life, writeTime)
		err := w.table.Write(ctx, account, table.Batch{Put: b.rows})
		cancel()
		if err == nil || w.life.Err() != nil {
			return err == nil
		}
		w.setAway(err)
		task.Note(err)
		retry.Sleep(w.life, retryTime)
	}
}

// Held returns how many bytes wait to be written.
func (w *Writer) Held() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.held
}

// Close writes what waits, as far as [Writer.Sync] does, and logs what is lost.
func (w *Writer) Close() {
	w.mu.Lock()
	var accounts []string
	for account := range w.queues {
		accounts = append(accounts, account)
	}
	w.mu.Unlock()
	w.Sync(accounts...)
	w.mu.Lock()
	w.stop()
	w.mu.Unlock()
	w.running.Wait()
	if held := w.Held(); held > 0 {
		w.log.Error("audit records were lost: the process is stopping while the store is unavailable", "bytes", held)
	}
}
