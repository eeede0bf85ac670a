package remote

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// reviewEvery is how long it counts what the policies were found to allow a token.
const reviewEvery = time.Second

// reviews are what was decided of tokens in the current period. They are all forgotten at its end, so
// none is older than that, and they take the memory of a second's clients.
type reviews struct {
	mu    sync.Mutex
	since time.Time
	by    map[bearer]review
}

// bearer is a token with the address that it came from, which policies may test.
type bearer struct{ token, address string }

type review struct {
	session *session // shared: it is not changed
	refusal error
}

// find returns the review of a bearer, and the period to which a new one belongs.
func (r *reviews) find(b bearer, now time.Time) (found review, ok bool, period time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.since).Abs() >= reviewEvery {
		r.since, r.by = now, map[bearer]review{}
	}
	found, ok = r.by[b]
	return found, ok, r.since
}

func (r *reviews) keep(b bearer, found review, period time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.since.Equal(period) {
		r.by[b] = found
	}
}

// admit returns the session of a call that begins.
func (s *Server) admit(ctx context.Context, c *call) (*session, error) {
	v, err := s.review(ctx, c)
	if err == nil && !s.cfg.Clock().Before(v.Expires) {
		return nil, signInAgain(nil, "the session has expired; sign in again")
	}
	return v, err
}

// review returns the session of a call with what it may do now. A call asks again when it has waited,
// for its turn or for its client: else calls could be kept in stock.
func (s *Server) review(ctx context.Context, c *call) (*session, error) {
	now := s.cfg.Clock()
	b := bearer{c.request.Header.Get("Authorization"), hostOf(c.request.RemoteAddr)}
	found, ok, period := s.reviews.find(b, now)
	if ok {
		return found.session, found.refusal
	}
	v, err := s.seals.open(b.token)
	if err != nil {
		return nil, err
	}
	switch err = s.guard.Review(ctx, &v.Mount, iam.OriginOf(c.request, s.cfg.Region, now)); {
	case err == nil:
		found.session = v
	case store.Is(err, store.KindDenied): // the client may have other credentials by now
		found.refusal = signInAgain(err, "sign in again")
	default:
		return nil, err
	}
	s.reviews.keep(b, found, period)
	return found.session, found.refusal
}

func hostOf(addr string) string {
	host, _, _ := net.SplitHostPort(addr) // it is that of a TCP connection
	return host
}
