package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/testproc"
)

// limited is a volume, I/Os that it is asked for, and how many it may do a second.
type limited struct {
	name  string
	args  []string // of its creation
	size  int      // of an I/O
	write bool
	rate  float64 // I/Os a second
	// heavy is what a busy machine may not give: then only too much is wrong.
	heavy bool
}

// New volumes have all their credits. What they do without is proven in
// blockapi/qos, on a clock that hurries.
var limitedVolumes = []limited{
	{name: "io1", args: []string{"--size", "10GiB", "--iops", "100"}, size: 4 << 10, write: true, rate: 100},
	{name: "io2", args: []string{"--size", "10GiB", "--iops", "150"}, size: 4 << 10, write: true, rate: 150},
	{name: "standard", args: []string{"--size", "10GiB"}, size: 4 << 10, write: true, rate: 200},
	{name: "sc1", args: []string{"--size", "125GiB"}, size: 256 << 10, rate: 80 * 125. / 1024 * 4},
	{name: "st1", args: []string{"--size", "125GiB"}, size: 256 << 10, rate: 250 * 125. / 1024 * 4},
	{name: "gp2", args: []string{"--size", "10GiB"}, size: 4 << 10, rate: 3000, heavy: true},
	{name: "gp3", args: []string{"--size", "10GiB"}, size: 256 << 10, rate: 125 * 4, heavy: true},
}

const (
	limitDepth = 8 // requests in flight
	limitTime  = 3 * time.Second
	limitTries = 4 // a machine that is busy elsewhere may hold one up
)

// Every type of volume gives its users what it says over NBD, within 5 %.
func TestVolumeLimits(t *testing.T) {
	t.Parallel() // it waits more than it works
	c := startCluster(t, testproc.Options{})
	for _, v := range limitedVolumes {
		args := append([]string{"volume", "create", v.name, "--type", v.name}, v.args...)
		cairnJSON(t, c.Node("a1"), new(any), args...)
	}
	var light sync.WaitGroup
	for _, v := range limitedVolumes {
		if !v.heavy {
			light.Go(func() { v.check(t, c) })
		}
	}
	light.Wait()
	for _, v := range limitedVolumes {
		if v.heavy {
			v.check(t, c)
		}
	}
}

func (v *limited) check(t *testing.T, c *testproc.Cluster) {
	conn, err := nbd.Connect(t.Context(), "tcp", c.Node("b1").NBD, v.name)
	if err != nil {
		t.Errorf("%s: %v", v.name, err)
		return
	}
	defer conn.Close()
	for try := 1; ; try++ {
		got, err := v.measure(t.Context(), conn)
		share := got / v.rate
		t.Logf("%s: %.1f I/Os of %d KiB a second, %.1f %% of the limit", v.name, got, v.size>>10, 100*share)
		switch {
		case err != nil || share > 1.05:
			t.Errorf("%s: %.1f %% of what the volume may do, error %v", v.name, 100*share, err)
			return
		case share > 0.95 || v.heavy && !*long:
			return
		case try == limitTries:
			t.Errorf("%s: less than the volume may do, %d times", v.name, try)
			return
		}
	}
}

// measure asks for as much as it gets and returns the I/Os a second. It leaves out
// the beginning, when a volume that was idle lets a few through at once.
func (v *limited) measure(ctx context.Context, conn *nbd.Client) (float64, error) {
	ctx, stop := context.WithCancelCause(ctx)
	var done atomic.Int64
	var wg sync.WaitGroup
	for range limitDepth {
		wg.Go(func() {
			for p := make([]byte, v.size); ctx.Err() == nil; done.Add(1) {
				if err := v.io(conn, p); err != nil {
					stop(fmt.Errorf("%s: %w", v.name, err))
				}
			}
		})
	}
	time.Sleep(limitTime / 3)
	began, before := time.Now(), done.Load()
	time.Sleep(limitTime)
	took, n := time.Since(began), done.Load()-before
	err := context.Cause(ctx)
	stop(nil)
	wg.Wait()
	return float64(n) / took.Seconds(), err
}

// io makes a request that continues no other.
func (v *limited) io(conn *nbd.Client, p []byte) error {
	off := rand.Int64N(4<<10)*(2<<20) + 1<<20
	if v.write {
		return conn.Write(p, off, false)
	}
	return conn.Read(p, off)
}
