package qos

import (
	"context"
	"log/slog"
	"sync"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/store"
)

// Limits are those of the filesystems that a process serves. Their methods may be called
// concurrently. Close them.
type Limits struct {
	files   *catalog.Catalog
	life    context.Context
	end     context.CancelFunc
	running parallel.Group

	mu sync.Mutex
	by map[store.NS]*limiter // of all that were used here
}

// New returns the limits of the filesystems in a store.
func New(s store.Store, log *slog.Logger) *Limits {
	l := &Limits{files: catalog.New(s, log), by: map[store.NS]*limiter{}}
	l.life, l.end = context.WithCancel(context.Background())
	return l
}

// Close fails all calls that wait, as unavailable.
func (l *Limits) Close() {
	l.mu.Lock()
	l.end()
	l.mu.Unlock()
	l.running.Wait()
}

// Limited reports whether a filesystem has a limit.
func (l *Limits) Limited(ctx context.Context, ns store.NS, name string) bool {
	limited := false
	l.with(ctx, ns, name, func(*limiter) { limited = true })
	return limited
}

// Enter is called before n metered bytes of a filesystem are moved. If it returns nil, they may
// be at once, else when the turn has come.
func (l *Limits) Enter(ctx context.Context, ns store.NS, name string, n uint64, small bool) (t *Turn) {
	l.with(ctx, ns, name, func(x *limiter) { t = x.enter(n, small) })
	return t
}

// with calls f if the filesystem has a limit. What is wrong with one that is gone, or cannot be
// read, the call itself will say.
func (l *Limits) with(ctx context.Context, ns store.NS, name string, f func(*limiter)) {
	fs, err := l.files.Find(ctx, name)
	if err != nil || fs.NS != ns {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	x := l.by[ns]
	if x == nil {
		x = &limiter{limits: l, ns: ns, name: name, rows: l.files.Rows(fs), woken: make(chan struct{}, 1)}
		l.by[ns] = x
	}
	if x.follow(fs) && l.life.Err() == nil {
		f(x)
	}
}
