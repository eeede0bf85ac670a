package target

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/internal/retry"
)

// burst is how many bytes are taken from the bandwidth at a time.
const burst = 32 << 10

// Link limits the bytes to and from a target. It may be used concurrently.
type Link struct {
	limiter *rate.Limiter
	turn    sync.Mutex // objects get their bandwidth one after the other, so that they do not all leave at once
	sent    atomic.Int64
}

// NewLink returns a link for some bytes a second; 0 is no limit.
func NewLink(bytesPerSecond int64) *Link {
	l := &Link{limiter: rate.NewLimiter(rate.Inf, burst)}
	l.Limit(bytesPerSecond)
	return l
}

// Sent returns the bytes that were stored through the link.
func (l *Link) Sent() int64 { return l.sent.Load() }

// Limit sets the bytes a second; 0 changes nothing.
func (l *Link) Limit(bytesPerSecond int64) {
	if bytesPerSecond > 0 {
		l.limiter.SetLimit(rate.Limit(bytesPerSecond))
	}
}

func (l *Link) wait(ctx context.Context, n int) error {
	l.turn.Lock()
	defer l.turn.Unlock()
	for ; n > 0; n -= burst {
		if err := retry.Sleep(ctx, l.limiter.ReserveN(time.Now(), min(n, burst)).Delay()); err != nil {
			return err
		}
	}
	return nil
}

// To returns a target as it is seen through the link.
func (l *Link) To(s Store) Store { return linked{s, l} }

type linked struct {
	Store
	link *Link
}

func (s linked) Put(ctx context.Context, name string, body []byte) error {
	if err := s.link.wait(ctx, len(body)); err != nil {
		return err
	}
	if err := s.Store.Put(ctx, name, body); err != nil {
		return err
	}
	s.link.sent.Add(int64(len(body)))
	return nil
}

func (s linked) Get(ctx context.Context, name string) ([]byte, error) {
	body, err := s.Store.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	return body, s.link.wait(ctx, len(body))
}
