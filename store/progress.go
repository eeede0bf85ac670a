package store

import (
	"context"
	"sync/atomic"
)

// Progress tells a request of many slow steps from one that is stuck.
type Progress struct{ made atomic.Bool }

type progressKey struct{}

// WithProgress returns a context for one request, and the record of its progress.
func WithProgress(ctx context.Context) (context.Context, *Progress) {
	p := &Progress{}
	return context.WithValue(ctx, progressKey{}, p), p
}

// ReportProgress records that the cluster has responded to a step of the request.
func ReportProgress(ctx context.Context) {
	if p, ok := ctx.Value(progressKey{}).(*Progress); ok {
		p.made.Store(true)
	}
}

// Take reports whether there was progress since the last call.
func (p *Progress) Take() bool { return p.made.Swap(false) }
