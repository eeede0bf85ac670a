package accesslog

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

const (
	interval  = time.Minute
	batchSize = 1 << 20  // bytes of lines at which an object is written
	maxHeld   = 16 << 20 // bytes of lines that wait
	closeTime = 10 * time.Second
	day       = 24 * time.Hour
)

// Options are what a log needs.
type Options struct {
	// Transport returns the way to S3 for a caller.
	Transport func(*iam.Identity) http.RoundTripper
	Region    string
	Now       func() time.Time
	Logger    *slog.Logger
	Retries   store.Retries          // may be nil
	Lines     *prometheus.CounterVec // from [NewLineCounter]
}

// Log gathers lines and delivers them. Its methods may be called concurrently.
type Log struct {
	opts       Options
	deliveries *retry.Tasks // owned by whoever calls deliverDue

	wake chan struct{}
	stop context.CancelFunc
	done chan struct{}

	mu      sync.Mutex
	open    map[batchID]*batch // that take lines
	due     []*batch
	held    int // bytes in all batches, also those being delivered
	dropped int // lines, since that was last logged
}

// batchID tells apart the lines that cannot share an object.
type batchID struct {
	bucket, gen uint64
	day         time.Time // zero unless the key names the day of the lines
}

// batch is the lines of one object.
type batch struct {
	source *bucket.Bucket
	target *Target
	day    time.Time
	text   []byte
	lines  int
	key    string // once delivery was tried
}

// Start returns a log, whose goroutine runs until Close.
func Start(opts Options) *Log {
	ctx, stop := context.WithCancel(context.Background())
	l := &Log{opts: opts, open: map[batchID]*batch{}, wake: make(chan struct{}, 1), stop: stop, done: make(chan struct{})}
	l.deliveries = retry.TrackEach(opts.Retries, "access-logging")
	go l.run(ctx)
	return l
}

// Add logs a line of a bucket, if that has logging.
func (l *Log) Add(source *bucket.Bucket, line *Line) {
	c, _ := Setting.Of(source) // GetBucketLogging tells of a corrupt one
	if c == nil || c.Target == nil {
		return
	}
	text := line.append(make([]byte, 0, 512), source)
	id := batchID{bucket: source.ID, gen: source.Gen}
	if c.Target.byEvent() {
		id.day = line.Began.UTC().Truncate(day)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held+len(text) > maxHeld {
		l.dropped++
		l.opts.Lines.WithLabelValues(dropped).Inc()
		return
	}
	b := l.open[id]
	if b == nil {
		b = &batch{source: source, target: c.Target, day: id.day}
		l.open[id] = b
	}
	b.text, b.lines, l.held = append(b.text, text...), b.lines+1, l.held+len(text)
	switch {
	case l.held > maxHeld/2 && l.held-len(text) <= maxHeld/2: // many buckets with few lines each
		l.sealLocked(everyBatch)
	case len(b.text) >= batchSize:
		l.sealLocked(func(other batchID) bool { return other == id })
	}
}

// Hurry has the lines of a bucket delivered now. It does not wait for that.
func (l *Log) Hurry(source *bucket.Bucket) {
	l.seal(func(id batchID) bool { return id.bucket == source.ID })
}

func everyBatch(batchID) bool { return true }

func (l *Log) seal(which func(batchID) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sealLocked(which)
}

// sealLocked makes open batches due.
func (l *Log) sealLocked(which func(batchID) bool) {
	for id, b := range l.open {
		if which(id) {
			l.due = append(l.due, b)
			delete(l.open, id)
		}
	}
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

func (l *Log) run(ctx context.Context) {
	defer close(l.done)
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			l.seal(everyBatch)
		case <-l.wake:
			l.deliverDue(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// Close delivers what is left, for ten seconds at most.
func (l *Log) Close() {
	l.stop()
	<-l.done
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	l.seal(everyBatch)
	l.deliverDue(ctx)
}
