package admin

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
)

const (
	// lossWait is how long a status waits for a scan of the volumes before it uses the last one.
	lossWait = time.Second
	// lossTimeout bounds a scan.
	lossTimeout = 5 * time.Minute
	// lossRest is how many times its own duration the result of a scan is reused.
	lossRest = 10
)

// lossScanner finds the volumes that have lost writes with disks. A scan reads a row of every
// volume, so callers share it.
type lossScanner struct {
	mu      sync.Mutex
	last    health.VolumeLosses
	next    time.Time     // no scan begins before
	running chan struct{} // closed when the current scan ends; nil: there is none
	cancel  context.CancelFunc
}

// collect gathers the facts of a status.
func (s *Server) collect(ctx context.Context, n *node.Node) *health.Facts {
	f := health.Collect(ctx, n.Fabric(), n.Root())
	if v, lost := s.block.Load(), f.LostDisks(); v != nil && len(lost) > 0 {
		f.Volumes = s.losses.get(ctx, func(ctx context.Context) (l health.VolumeLosses, err error) {
			l.Unreadable, l.Impaired, err = v.LostJournals(ctx, lost)
			return l, err
		})
	}
	return f
}

// get returns the newest result. A scan that fails leaves the one before: its cause, such as a
// group without a quorum, is a condition of its own.
func (l *lossScanner) get(ctx context.Context, scan func(context.Context) (health.VolumeLosses, error)) health.VolumeLosses {
	if done := l.begin(scan); done != nil {
		select {
		case <-done:
		case <-time.After(lossWait):
		case <-ctx.Done():
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// begin starts a scan if one is due, and returns the channel that its end closes.
func (l *lossScanner) begin(scan func(context.Context) (health.VolumeLosses, error)) <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	began := time.Now()
	if l.running != nil || began.Before(l.next) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lossTimeout)
	done := make(chan struct{})
	l.running, l.cancel = done, cancel
	go func() {
		defer close(done)
		defer cancel()
		found, err := scan(ctx)
		l.mu.Lock()
		defer l.mu.Unlock()
		l.running = nil
		if err == nil {
			l.last, l.next = found, time.Now().Add(min(lossRest*time.Since(began), time.Minute))
		}
	}()
	return done
}

// stop ends the current scan.
func (l *lossScanner) stop() {
	l.mu.Lock()
	done, cancel := l.running, l.cancel
	l.mu.Unlock()
	if done != nil {
		cancel()
		<-done
	}
}
