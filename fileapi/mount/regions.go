package mount

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A Commit of several operations must stay in one range. Once the filesystem is known to be split, the commit queue
// therefore sends one for each region. They go at the same time, because operations in different regions do not depend on each
// other, and none has returned to its caller. Under write-behind some may have, so there they go in order.

// result is the outcome of a promise that was sent together with earlier ones, until it is the head of the queue.
type result struct {
	version uint64
	err     error // the outcome is unknown
}

// layoutTimeout limits how long the commit queue, and so every recall, waits for the layout.
const layoutTimeout = time.Second

// learnSplit reports whether a commit failed because the filesystem is split, and that is news.
// While the layout cannot be read, rejected operations are sent one by one.
func (b *behind) learnSplit(err error) bool {
	if b.layout.Split || store.ReasonOf(err) != machine.ReasonAlone || toCome(b.layoutRetry) {
		return false
	}
	ctx, cancel := context.WithTimeout(b.fs.ctx, layoutTimeout)
	defer cancel()
	layout, err := b.fs.rows.Layout(ctx)
	if err != nil {
		b.layoutRetry = time.Now().Add(b.fs.cfg.Lease)
		return false
	}
	b.layout = layout
	return layout.Split
}

// joins reports whether a promise may be sent together with the head of the queue.
func (b *behind) joins(p, head *promise) bool {
	if !b.layout.Split {
		return true
	}
	first, region := head.Region(b.layout), p.Region(b.layout)
	return p.result == nil && first != 0 && (region == first || region != 0 && !b.fs.cfg.WriteBehind)
}

// commitRegions sends a batch as one command for each region, unless that is one. Promises that are rejected
// are then sent one by one.
func (b *behind) commitRegions(batch []*promise, x *machine.Commit) (sent bool) {
	if !b.layout.Split {
		return false
	}
	regions := map[machine.Ino][]int{}
	for i := range x.Parts {
		region := x.Parts[i].Region(b.layout)
		regions[region] = append(regions[region], i)
	}
	if len(regions) == 1 {
		return false
	}
	var all sync.WaitGroup
	for _, parts := range regions {
		all.Go(func() {
			some := &machine.Commit{Batch: machine.Batch{Session: x.Session}}
			for _, i := range parts {
				some.Parts = append(some.Parts, x.Parts[i])
			}
			r, err := b.fs.rows.Commit(b.fs.ctx, some)
			if unknown(err) {
				b.fs.leases.doubt(x.Session)
			}
			b.mu.Lock()
			defer b.mu.Unlock()
			for j, i := range parts {
				switch p := batch[i]; {
				case err == nil:
					p.result = &result{version: r.Versions[j]}
				case unknown(err):
					p.result = &result{err: err}
				default:
					b.alone = max(b.alone, p.seq)
				}
			}
		})
	}
	all.Wait()
	return true
}

// endKnown ends the head of the queue if its outcome is known.
func (b *behind) endKnown() bool {
	b.mu.Lock()
	head := b.queue[:1]
	r := head[0].result
	b.mu.Unlock()
	switch {
	case r == nil:
		return false
	case r.err != nil:
		b.fail(head, r.err)
	default:
		b.end(head, []uint64{r.version}, nil)
	}
	return true
}
