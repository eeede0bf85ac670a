package cli

import (
	"context"
	"os"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

// testClockFlag names a file with a duration by which the node's system clock is ahead. If
// most nodes have one, data expires by it: it is for the clusters of `cairn chaos`, hidden,
// and no setting, so that no configuration file or environment can bring it.
const testClockFlag = "unsafe-test-clock"

// clock returns the node's clock. It follows the file of testClockFlag until ctx ends.
func (p *process) clock(ctx context.Context) func() time.Time {
	if p.options.testClock == "" {
		return time.Now
	}
	p.log.Warn("a test moves this node's clock: keep no data in this cluster", "file", p.options.testClock)
	var ahead atomic.Int64
	read := func() {
		b, _ := os.ReadFile(p.options.testClock) // while it is absent or empty the clock stays
		if d, err := time.ParseDuration(string(b)); err == nil {
			ahead.Store(int64(d))
		}
	}
	read()
	p.running.Go(func() {
		for retry.Sleep(ctx, 200*time.Millisecond) == nil {
			read()
		}
	})
	return func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
}
