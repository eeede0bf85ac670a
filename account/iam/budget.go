package iam

import (
	"context"
	"sync/atomic"

	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/store"
)

// ReasonBudget marks the refusal of a request beyond its account's budget.
const ReasonBudget = "budget"

// minBurst is the fewest bytes that pass at once, however small the bandwidth.
const minBurst = 16 << 10

// budget is what an account is using of its quota at this process. Rates allow a burst of a second.
type budget struct {
	running atomic.Int64
	rates   atomic.Pointer[rates]
}

type rates struct {
	of              Quota
	requests, bytes *rate.Limiter // nil: no limit
}

func (b *budget) ratesOf(q Quota) *rates {
	old := b.rates.Load()
	if old != nil && old.of == q {
		return old
	}
	r := &rates{of: q}
	if q.Requests > 0 {
		r.requests = rate.NewLimiter(rate.Limit(q.Requests), int(q.Requests))
	}
	if q.Bandwidth > 0 {
		r.bytes = rate.NewLimiter(rate.Limit(q.Bandwidth), int(max(q.Bandwidth, minBurst)))
	}
	b.rates.CompareAndSwap(old, r)
	return b.rates.Load()
}

// Pass is a request's share of its account's budgets. Without budgets it is nil, which is valid.
type Pass struct {
	budget *budget
	bytes  *rate.Limiter
}

// Admit charges a request to an account. The caller must be authenticated, or strangers could spend
// what is another's. Call [Pass.Done]. Error: [store.KindUnavailable] with [ReasonBudget].
func (s *Service) Admit(ctx context.Context, canonicalID string) (*Pass, error) {
	return s.admit(ctx, budgetKey{canonicalID, false})
}

// AdmitPublic is Admit for an anonymous request to what an account owns. Those have the same
// budgets once more, among themselves.
func (s *Service) AdmitPublic(ctx context.Context, canonicalID string) (*Pass, error) {
	return s.admit(ctx, budgetKey{canonicalID, true})
}

type budgetKey struct {
	canonicalID string
	public      bool
}

func (s *Service) admit(ctx context.Context, key budgetKey) (*Pass, error) {
	settings, err := s.Settings(ctx, key.canonicalID)
	if store.Is(err, store.KindNotFound) {
		return nil, nil
	}
	q := settings.Quota
	if err != nil || q.Requests == 0 && q.Bandwidth == 0 && q.Concurrency == 0 {
		return nil, err
	}
	entry, _ := s.budgets.LoadOrStore(key, &budget{})
	b := entry.(*budget)
	r := b.ratesOf(q)
	over := ""
	if n := b.running.Add(1); q.Concurrency > 0 && n > q.Concurrency {
		over = "concurrent requests"
	} else if r.requests != nil && !r.requests.Allow() {
		over = "requests a second"
	}
	if over != "" {
		b.running.Add(-1)
		return nil, &store.Error{Op: "admit request", Kind: store.KindUnavailable, Reason: ReasonBudget, Hint: "the account has reached its limit of " + over + "; slow down"}
	}
	return &Pass{b, r.bytes}, nil
}

// Portion returns how many of n bytes may be moved in one piece.
func (p *Pass) Portion(n int) int {
	if p == nil || p.bytes == nil {
		return n
	}
	// Small pieces let the requests of an account take turns, so that none looks dead to its client.
	return min(n, max(p.bytes.Burst()/64, minBurst))
}

// Wait returns when the bandwidth has room for n more bytes, or ctx ends.
func (p *Pass) Wait(ctx context.Context, n int) error {
	for p != nil && p.bytes != nil && n > 0 {
		piece := p.Portion(n)
		if err := p.bytes.WaitN(ctx, piece); err != nil {
			return err
		}
		n -= piece
	}
	return nil
}

// Done ends the request.
func (p *Pass) Done() {
	if p != nil {
		p.budget.running.Add(-1)
	}
}
