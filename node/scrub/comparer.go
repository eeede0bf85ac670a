package scrub

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

const (
	// CompareInterval is how often a disk compares each of its placement groups.
	CompareInterval = 24 * time.Hour
	// lookInterval is how often it looks for groups that are due.
	lookInterval = time.Hour
	// firstLook is when it does after a start, by when the other holders are back too.
	firstLook = time.Minute
	// callTimeout bounds a question to another node.
	callTimeout = time.Minute
)

// comparer compares the index of one disk with those of the other holders.
type comparer struct {
	cfg  Config
	id   placement.DiskID
	disk *disk.Disk
	wake alarm

	compared map[placement.PGID]time.Time // owned by run

	opened time.Time
	tried  atomic.Bool              // compareOpened has made one attempt
	left   atomic.Pointer[[]uint32] // the groups that it has yet to compare; nil: all

	mu             sync.Mutex
	asked, running bool
	done, total    int // groups
	completed      time.Time
	err            error // why the last round was not complete
}

func newComparer(cfg Config, id placement.DiskID, d *disk.Disk) *comparer {
	return &comparer{cfg: cfg, id: id, disk: d, opened: time.Now(), wake: make(alarm, 1), compared: map[placement.PGID]time.Time{}}
}

func (c *comparer) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// ask has all groups compared now.
func (c *comparer) ask() {
	c.locked(func() { c.asked = true })
	c.wake.ring()
}

func (c *comparer) run(ctx context.Context) {
	backoff := retry.Exponential(firstLook, lookInterval)
	for retry.SleepOrWake(ctx, backoff.Next(), c.wake) == nil {
		c.locked(func() {
			if c.asked {
				clear(c.compared)
			}
			c.asked, c.running = false, true
		})
		oldest, err := c.round(ctx)
		if err == nil {
			backoff = retry.Exponential(lookInterval, lookInterval) // the short delays apply only until a round has succeeded
		}
		c.locked(func() {
			if c.running, c.err = false, err; err == nil {
				c.completed = oldest
			}
		})
	}
}

// round compares the groups that are due, and returns since when all have been compared.
// It goes on after one that cannot be, and returns its error.
func (c *comparer) round(ctx context.Context) (oldest time.Time, last error) {
	oldest = time.Now()
	groups, err := c.groups(ctx)
	if err != nil {
		return oldest, err
	}
	c.locked(func() { c.done, c.total = 0, len(groups) })
	silent := map[placement.DiskID]error{}
	for _, pg := range groups {
		if at := c.compared[pg.ID]; time.Since(at) >= CompareInterval {
			if _, err := c.compare(ctx, pg, silent); err != nil {
				last = fmt.Errorf("placement group %d: %w", pg.ID, err)
				continue
			}
			c.compared[pg.ID] = time.Now()
		} else if at.Before(oldest) {
			oldest = at
		}
		c.locked(func() { c.done++ })
	}
	return oldest, last
}

// groups returns those in which the disk has a slot that is not being filled.
func (c *comparer) groups(ctx context.Context) (mine []*placement.PG, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := c.cfg.Root.Sync(ctx); err != nil {
		return nil, err
	}
	for _, pg := range c.cfg.Root.View().PGs() {
		if slot := slices.Index(pg.Holders, c.id); slot >= 0 && pg.PrevOf(slot) == 0 {
			mine = append(mine, pg)
		}
	}
	return mine, nil
}

func (c *comparer) report() *pb.ComparisonReport {
	c.mu.Lock()
	defer c.mu.Unlock()
	return &pb.ComparisonReport{
		Running: c.asked || c.running, Done: uint32(c.done), Total: uint32(c.total), CompletedMs: millis(c.completed), Error: text(c.err),
	}
}
