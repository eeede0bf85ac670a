package notify

import (
	"cmp"
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

const (
	// sendTime bounds connecting and sending one batch.
	sendTime = 30 * time.Second
	// ackTime is what noting a delivery may take after the run was cancelled.
	ackTime = 2 * time.Second
	// The pause after a failure doubles from firstPause to longestPause.
	firstPause   = 250 * time.Millisecond
	longestPause = time.Minute
	// firstBatch is the size of batches until the target has shown how fast it is.
	firstBatch = 8
)

// courier sends one feed to its target. Its goroutine owns all fields but woken.
type courier struct {
	*run
	name  string // of the feed and the target
	woken chan struct{}

	sink     Sink      // nil: not connected
	revision [2]uint64 // of the target that the sink is for
	// size is the most messages of the next batch. After a failure it is one, so that a message
	// which is always refused does not have its neighbours sent again and again.
	size     int
	failures int // in a row
	backoff  retry.Backoff
}

// newBackoff returns delays between half and all of a pause that doubles.
func newBackoff() retry.Backoff { return retry.Jittered(firstPause*3/4, longestPause*3/4, 1.0/3) }

func (c *courier) wake() {
	select {
	case c.woken <- struct{}{}:
	default:
	}
}

func (c *courier) work(ctx context.Context) {
	defer c.disconnect()
	task := c.turn.Track("target " + c.name)
	defer task.Done()
	for ctx.Err() == nil {
		busy, err := c.sendPage(ctx)
		task.Note(err)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			retry.Sleep(ctx, c.failed(err))
		case !busy:
			retry.SleepOrWake(ctx, longestPause, c.woken)
		}
	}
}

// failed returns how long to wait before the next attempt.
func (c *courier) failed(err error) time.Duration {
	c.disconnect()
	c.size = 1
	c.failures++
	c.Metrics.failed.Inc()
	if n := c.failures; n&(n-1) == 0 || n%64 == 0 { // ever more rarely, and then about hourly
		c.Logger.Warn("cannot deliver events; they are kept and will be retried",
			"bucket", c.bucket.Name, "target", c.name, "attempts", n, "cause", err)
	}
	return c.backoff.Next()
}

// sendPage delivers the oldest notices of the feed, and reports whether there were any.
func (c *courier) sendPage(ctx context.Context) (busy bool, err error) {
	ns := c.bucket.NS()
	page, first, err := c.Rows.Notices(ctx, ns, c.name)
	if err != nil || len(page) == 0 {
		return false, err
	}
	if n := c.expired(page); n > 0 {
		n, err = c.Rows.Dequeue(ctx, ns, c.name, first+uint64(n))
		c.dropped(c.bucket, c.name, "expired", n)
		return true, err
	}
	sent := 0
	// A slow target gets less than a page, so that little is repeated if this gateway dies.
	for began := time.Now(); err == nil && sent < len(page) && time.Since(began) < time.Second; {
		var n int
		n, err = c.sendBatch(ctx, page[sent:])
		sent += n
	}
	if sent == 0 {
		return true, err
	}
	last, cancel := lasting(ctx, ackTime)
	defer cancel()
	_, noted := c.Rows.Dequeue(last, ns, c.name, first+uint64(sent))
	return true, cmp.Or(err, noted)
}

// lasting returns a context that ends d after ctx does.
func lasting(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		retry.Sleep(longer, d)
		cancel()
	})
	return longer, func() { stop(); cancel() }
}

// expired returns how many notices at the front are too old to be tried.
func (c *courier) expired(page []machine.Notice) (n int) {
	limit := c.turn.Now().Add(-Retention)
	for n < len(page) && page[n].At.Std().Before(limit) {
		n++
	}
	return n
}

// sendBatch delivers notices from the front, up to the first whose key has come before, and
// returns how many.
func (c *courier) sendBatch(ctx context.Context, notices []machine.Notice) (int, error) {
	var batch []Message
	keys := map[string]bool{}
	for i := 0; i < min(len(notices), c.size) && !keys[notices[i].Key]; i++ {
		m, err := messageOf(c.bucket, c.Region, &notices[i])
		if err != nil {
			return 0, err
		}
		batch, keys[notices[i].Key] = append(batch, m), true
	}
	began := time.Now()
	if err := c.send(ctx, batch); err != nil {
		return 0, err
	}
	switch took := time.Since(began); {
	case took < sendTime/8:
		c.size = min(max(c.size, 2*len(batch)), MaxBatch)
	case took > sendTime/2:
		c.size = max(len(batch)/2, 1)
	}
	if c.failures > 0 {
		c.Logger.Info("events are delivered again", "bucket", c.bucket.Name, "target", c.name)
	}
	c.failures = 0
	c.backoff.Reset()
	c.Metrics.delivered.Add(float64(len(batch)))
	return len(batch), nil
}

// send sends to the target as it is now.
func (c *courier) send(ctx context.Context, batch []Message) error {
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	t, err := c.Targets.Open(ctx, c.bucket.Owner, c.name)
	if err != nil {
		return err
	}
	if c.sink == nil || c.revision != t.Revision {
		c.disconnect()
		s, err := c.Connect.open(ctx, t)
		if err != nil {
			return err
		}
		c.sink, c.revision = s, t.Revision
	}
	return t.Scrub(c.sink.Send(ctx, batch))
}

func (c *courier) disconnect() {
	if c.sink != nil {
		c.sink.Close()
		c.sink = nil
	}
}
