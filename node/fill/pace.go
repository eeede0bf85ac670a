package fill

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Budgets, in bytes a second, of what is not urgent.
const (
	Rate    = 200 << 20 // of a node
	ssdRate = 100 << 20
	hddRate = 50 << 20
)

const (
	// minCharge is what a small shard counts for: it costs a sync all the same.
	minCharge = 16 << 10
	// maxSlowdown is the clients' p99, in percent of the usual one, above which the
	// budgets are halved each second. Otherwise they grow by minShare.
	maxSlowdown = 150
	// minShare is the percentage of the budgets that is always left.
	minShare = 5
	// idleShare is the percentage of the budgets while the cluster has no clients.
	idleShare = 400
)

// pacer holds fills to their budgets.
type pacer struct {
	node *rate.Limiter

	mu    sync.Mutex
	disks map[uint32]*rate.Limiter
	share int       // percent of the budgets
	held  time.Time // when a shard last had to wait
}

func newPacer() *pacer {
	return &pacer{node: rate.NewLimiter(Rate, store.MaxBlob), disks: map[uint32]*rate.Limiter{}, share: 100}
}

// adjust is told the clients' slowdown once a second; 0 if there are none.
func (p *pacer) adjust(slowdown uint32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case slowdown == 0:
		p.share = min(2*p.share, idleShare)
	case slowdown > maxSlowdown:
		p.share = max(min(p.share, 100)/2, minShare)
	default:
		p.share = min(p.share+minShare, 100)
	}
	p.node.SetLimit(Rate * rate.Limit(p.share) / 100)
}

// wait returns when n more bytes may be brought to a disk; at once if they are urgent.
func (p *pacer) wait(ctx context.Context, d *pb.DiskRow, n int, urgent bool) error {
	if urgent {
		return ctx.Err()
	}
	now, n := time.Now(), min(max(n, minCharge), store.MaxBlob)
	delay := max(p.disk(d).ReserveN(now, n).Delay(), p.node.ReserveN(now, n).Delay())
	if delay == 0 {
		return ctx.Err()
	}
	p.mu.Lock()
	p.held = now
	p.mu.Unlock()
	return retry.Sleep(ctx, delay)
}

// disk returns the token bucket of a disk, at the present share.
func (p *pacer) disk(d *pb.DiskRow) *rate.Limiter {
	budget := rate.Limit(ssdRate)
	if placement.DiskClass(d.GetClass()) != placement.DiskSSD {
		budget = hddRate
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.disks[d.GetId()]
	if l == nil {
		l = rate.NewLimiter(budget, store.MaxBlob)
		p.disks[d.GetId()] = l
	}
	l.SetLimit(budget * rate.Limit(p.share) / 100)
	return l
}

// backsOff reports whether shards wait for budgets that are cut.
func (p *pacer) backsOff() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.share < 100 && time.Since(p.held) < shortWindow*time.Second
}
