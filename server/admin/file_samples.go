package admin

import (
	"cmp"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/internal/parallel"
)

// idlePerScrape is how many filesystems without mounts one scrape asks again.
const idlePerScrape = 256

// fileSample is what a filesystem has reported for its metrics.
type fileSample struct {
	load   *catalog.Load
	tiers  []uint64 // nil if they could not be read
	scrape int
}

// fileSamples keeps the last sample of each filesystem, so that a scrape need not ask thousands of idle ones.
type fileSamples struct {
	mu      sync.Mutex
	scrapes int
	byID    map[string]*fileSample // replaced, never changed
}

// refresh returns the samples by ID. It reads the filesystems that have mounts or no sample, and the idle
// ones in turn. One for which read returns nil is left out.
func (c *fileSamples) refresh(all []*catalog.Filesystem, read func(*catalog.Filesystem) *fileSample) map[string]*fileSample {
	c.mu.Lock()
	c.scrapes++
	scrape, known := c.scrapes, c.byID
	c.mu.Unlock()

	type idleOne struct {
		*catalog.Filesystem
		sample *fileSample
	}
	var due, unknown []*catalog.Filesystem
	var idle []idleOne
	for _, f := range all {
		switch s := known[f.ID()]; {
		case f.Deleting:
		case s == nil:
			unknown = append(unknown, f)
		case s.load.Mounts > 0:
			due = append(due, f)
		default:
			idle = append(idle, idleOne{f, s})
		}
	}
	slices.SortFunc(idle, func(a, b idleOne) int { return cmp.Compare(a.sample.scrape, b.sample.scrape) })
	samples := make(map[string]*fileSample, len(all))
	for i, x := range idle {
		if i < idlePerScrape {
			due = append(due, x.Filesystem)
		} else {
			samples[x.ID()] = x.sample
		}
	}
	due = append(due, unknown...) // last, because the time may not suffice for them
	for i, s := range parallel.Map(filesAtOnce, due, read) {
		if s != nil {
			s.scrape = scrape
			samples[due[i].ID()] = s
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.byID = samples
	return samples
}
