package alarm

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/store"
)

const (
	// sendTime is what a target gets to acknowledge a message; reserveFor is how long other
	// processes leave the message alone, and the least time between two attempts.
	sendTime   = 10 * time.Second
	reserveFor = 30 * time.Second
	// giveUpAfter is the age at which a message is dropped, as that of S3's events.
	giveUpAfter  = 7 * 24 * time.Hour
	queuesAtOnce = 64
)

// notice makes queues due.
func (b *Book) notice(queues ...queue) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, q := range queues {
		b.due[q] = true
		select {
		case b.wake <- struct{}{}:
		default:
		}
	}
}

// Due tells when [Book.Deliver] has something to do.
func (b *Book) Due() <-chan struct{} { return b.wake }

// Deliver sends the first message of each queue that is due, so that no target holds the others
// up for long. A queue that has moved is due again; one that has not, after [Book.EvaluateAll].
func (b *Book) Deliver(ctx context.Context) {
	b.mu.Lock()
	due := b.due
	b.due = map[queue]bool{}
	b.mu.Unlock()
	parallel.Do(queuesAtOnce, slices.Collect(maps.Keys(due)), func(q queue) {
		if err := b.deliverFirst(ctx, q); err != nil && ctx.Err() == nil {
			b.cfg.Logger.Warn("cannot deliver an alarm notification; retrying every minute", "account", q.owner, "target", q.target, "cause", err)
		}
	})
}

func (b *Book) deliverFirst(ctx context.Context, q queue) error {
	ctx, cancel := context.WithTimeout(ctx, reserveFor)
	defer cancel()
	key, w, err := b.reserve(ctx, q)
	if w == nil {
		return err
	}
	if b.cfg.Now().Sub(w.Queued) > giveUpAfter {
		return b.dequeue(ctx, q, key, w, "dropped", "the target has not taken the message in 7 days; it is dropped")
	}
	sending, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	failed := b.cfg.Targets.Send(sending, q.owner, q.target, &w.Message)
	if failed == nil {
		return b.dequeue(ctx, q, key, w, "delivered", "")
	}
	b.cfg.Messages.WithLabelValues("failed").Inc()
	if w.Reserved.IsZero() {
		// The cause may tell of the network behind the cluster, and is for the log. If the note
		// cannot be written, the message waits all the same.
		_ = b.Change(ctx, q.owner, func(c *Change) error {
			c.acted(w, "the target did not take the message; it is tried again every minute")
			return nil
		})
	}
	return failed
}

// reserve returns the first message of a queue as it was before; nil if there is none, or
// somebody has reserved it.
func (b *Book) reserve(ctx context.Context, q queue) (key []byte, _ *waiting, _ error) {
	page, err := b.rows.Scan(ctx, q.owner, table.Range{From: q.prefix(), To: table.PrefixEnd(q.prefix()), Limit: 1})
	if len(page.Rows) == 0 {
		return nil, nil, err
	}
	row, now := page.Rows[0], b.cfg.Now()
	w, err := decode[waiting](row.Value, err)
	if err != nil || now.Before(w.Reserved) {
		return nil, nil, err
	}
	mine := *w
	mine.Reserved = now.Add(reserveFor)
	switch err := b.rows.Write(ctx, q.owner, table.Batch{If: page.Rows, Put: []table.Row{{Key: row.Key, Value: encode(mine)}}}); {
	case store.Is(err, store.KindConflict):
		return nil, nil, nil
	case err != nil:
		return nil, nil, err
	}
	return row.Key, w, nil
}

// dequeue deletes a message, unless another process has.
func (b *Book) dequeue(ctx context.Context, q queue, key []byte, w *waiting, result, trouble string) error {
	b.cfg.Messages.WithLabelValues(result).Inc()
	return b.Change(ctx, q.owner, func(c *Change) error {
		if row, err := b.rows.Get(ctx, q.owner, key); row == nil {
			return err
		}
		c.batch.Delete = append(c.batch.Delete, key)
		if c.ledger.Queued[q.target]--; c.ledger.Queued[q.target] > 0 {
			c.queued = append(c.queued, q)
		} else {
			delete(c.ledger.Queued, q.target)
		}
		c.acted(w, trouble)
		return nil
	})
}
