package migrate

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

// Progress counts versions and delete markers. It may be read while a migration runs.
type Progress struct {
	Copied    atomic.Int64
	Unchanged atomic.Int64
	Updated   atomic.Int64 // only tags or locks differed
	Removed   atomic.Int64 // from the cluster, because the source no longer has them
	Kept      atomic.Int64 // although the source no longer has them
	Changed   atomic.Int64 // in the source between listing and reading; the next run copies them
	Failed    atomic.Int64

	CopiedBytes atomic.Int64

	moving atomic.Int64 // bytes of versions that are not complete yet
	done   atomic.Int64 // the work for all versions that were passed
	total  atomic.Int64 // the work for all versions; 0 until they are counted
}

// versionCost is the work for a version beside its size, as bytes that take as long to copy.
const versionCost = 128 << 10

func (p *Progress) passed(v *version, counter *atomic.Int64) {
	counter.Add(1)
	p.done.Add(v.Size + versionCost)
}

// Bytes returns how many have been copied, including the parts of unfinished objects.
func (p *Progress) Bytes() int64 { return p.CopiedBytes.Load() + p.moving.Load() }

// Left estimates the rest of a run that began elapsed ago, if nothing ahead has been copied before.
func (p *Progress) Left(elapsed time.Duration) (percent int, left time.Duration, known bool) {
	total := p.total.Load()
	copied := p.Bytes() + p.Copied.Load()*versionCost
	if total == 0 || copied == 0 {
		return 0, 0, false
	}
	rest := float64(max(total-p.done.Load()-p.moving.Load(), 0))
	return int(100 - 100*rest/float64(total)), time.Duration(float64(elapsed) * rest / float64(copied)), true
}

// measure lists the source a second time for the total. It waits until the run is seen to copy
// much: one that mostly compares is bound by listing, and would be slowed down.
func (m *Migration) measure(ctx context.Context, buckets []*bucket) {
	for p := &m.Progress; p.Bytes()+p.Copied.Load()*versionCost <= p.done.Load()/10; {
		if retry.Sleep(ctx, time.Second) != nil {
			return
		}
	}
	var total int64
	for _, b := range buckets {
		l := b.sourceListing()
		l.metadata = false
		for page, err := range l.pages(ctx) {
			if err != nil {
				return
			}
			for i := range page.Entries {
				total += page.Entries[i].Size + versionCost
			}
		}
	}
	m.Progress.total.Store(total)
}
