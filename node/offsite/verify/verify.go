// Package verify checks that an off-site target has every object of a point, and reads some or all
// of them. It needs no cluster, and writes nothing but marks of damage.
package verify

import (
	"cmp"
	"context"
	"math/rand/v2"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Depth says how much a check looks at.
type Depth int

// The depths. Each includes those before it.
const (
	// Pages reads the indexes, and finds every page in the target's listing.
	Pages Depth = iota
	// Listing also finds every blob there.
	Listing
	// Sample also reads about sampleObjects pages and as many blobs. It compares the rows that it
	// reads with the lists of blobs.
	Sample
	// All reads every object.
	All
)

// Reading returns the depth that reads all objects, or a sample.
func Reading(all bool) Depth {
	if all {
		return All
	}
	return Sample
}

const (
	sampleObjects = 200
	readsAtOnce   = 4
	// MaxNamed bounds the lists of a result.
	MaxNamed = 1000
)

// Result is what a check has found.
type Result struct {
	Objects, Read, ReadBytes int64
	BlobBytes                int64 // of all blobs that the point lists; 0 at the depth Pages
	Faults                   int64
	Damaged                  map[string]*archive.Damage // the first faults, by name
	// Unmarked says that damage may remain which has no mark and does not show in a listing: a mark
	// was refused, or a sample has met several such objects.
	Unmarked bool
}

// Options describe a check.
type Options struct {
	Depth    Depth
	Machines []store.Machine // from the depth Sample on
	Meter    *record.Meter
	// Mark has damaged objects marked at the target.
	Mark bool
	// Resume continues a check of the depth All that set marks. Checkpoint, if set, is told the
	// [record.Cursor.Directories] with which this one can be continued.
	Resume     record.Cursor
	Checkpoint func(directories int)
}

type checker struct {
	Options
	point     *archive.Point
	listed    *blobFilter  // nil if rows are not compared with it
	surprises atomic.Int64 // damaged objects that seemed sound in the listing

	mu sync.Mutex
	Result
}

// marked stands for the listed size of an object that has a mark.
const marked = -1

// Check examines a point. An error means that the target could not be asked.
func Check(ctx context.Context, p *archive.Point, o Options) (*Result, error) {
	c := &checker{Options: o, point: p, Result: Result{Damaged: map[string]*archive.Damage{}}}
	c.Meter.Begin("checking objects", 0)
	inventory := p.NewInventory()
	for _, t := range p.Tables() {
		if err := c.note(ctx, inventory.Add(ctx, t)); err != nil {
			return nil, err
		}
	}
	if c.Depth > Pages {
		if err := c.checkLists(ctx, inventory); err != nil {
			return nil, err
		}
	}
	err := c.checkPages(ctx, inventory)
	c.Unmarked = c.Unmarked || c.Read < c.Objects && c.surprises.Load() > 1
	return &c.Result, err
}

// checkLists checks the listed blobs, and remembers them if those are all that the rows may need.
func (c *checker) checkLists(ctx context.Context, inventory *archive.Inventory) error {
	if c.Depth >= Sample && c.Faults == 0 && len(c.point.Gaps) == 0 {
		c.listed = newBlobFilter(inventory.Listed)
	}
	if c.Faults > 0 || slices.ContainsFunc(c.point.Groups, func(g *pb.OffsiteGroup) bool { return len(g.Gaps) > 0 }) {
		c.Checkpoint = nil // a later point lists old blobs that this check does not see
	}
	parts := inventory.Parts()
	for _, part := range parts {
		needed, err := inventory.Needed(ctx, part, func(err error) error {
			c.listed = nil
			c.Checkpoint = nil
			return c.note(ctx, err)
		})
		if err != nil {
			return err
		}
		if err := c.checkPart(ctx, part, needed, len(needed)*len(parts)); err != nil {
			return err
		}
	}
	return nil
}

func (c *checker) checkPages(ctx context.Context, inventory *archive.Inventory) error {
	listed := map[string]int64{}
	err := c.point.Store.List(ctx, c.point.PagePrefix(), func(name string, size int64) error {
		listed[path.Base(name)] = size
		return nil
	})
	if err != nil {
		return err
	}
	err = c.point.Store.List(ctx, c.point.Marks().PagePrefix(), func(name string, _ int64) error {
		listed[path.Base(name)] = marked
		return nil
	})
	if err != nil {
		return err
	}
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(readsAtOnce)
	for name, size := range inventory.Pages {
		c.checkObject(ctx, reads, object{c.point.PagePrefix() + name, size, listed[name]}, len(inventory.Pages), func() error {
			if c.listed != nil && inventory.HasRefs[name] {
				return c.checkRefs(ctx, name)
			}
			_, err := c.point.Page(ctx, name)
			return err
		})
	}
	return reads.Wait()
}

func (c *checker) checkBlobs(ctx context.Context, part archive.Part, needed map[store.BlobID]uint32, total int) error {
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(readsAtOnce)
	check := func(id store.BlobID, listed int64) {
		size := int64(needed[id])
		delete(needed, id)
		c.BlobBytes += size
		if c.listed != nil {
			c.listed.add(id)
		}
		c.checkObject(ctx, reads, object{c.point.BlobName(id), size, listed}, total, func() error {
			if listed == size && c.readBefore(part, id) {
				return nil
			}
			_, _, err := c.point.Blob(ctx, id)
			return err
		})
	}
	marks := c.point.Marks()
	err := marks.ListBlobs(ctx, part, func(id store.BlobID, name string, _ int64) error {
		if needed[id] != 0 && name == marks.BlobName(id) {
			check(id, marked)
		}
		return nil
	})
	if err != nil {
		return cmp.Or(reads.Wait(), err)
	}
	err = c.point.ListBlobs(ctx, part, func(id store.BlobID, name string, size int64) error {
		if needed[id] != 0 && name == c.point.BlobName(id) {
			check(id, size)
		}
		return nil
	})
	if err == nil {
		for id := range needed {
			check(id, 0)
		}
	}
	return cmp.Or(reads.Wait(), err)
}

// object has the size that a point expects, and that in the listing.
type object struct {
	name         string
	size, listed int64
}

// checkObject reads one of total objects if it is in the sample, or if the listing has another size.
func (c *checker) checkObject(ctx context.Context, reads *errgroup.Group, o object, total int, read func() error) {
	c.Objects++
	c.Meter.Add(1, 0)
	switch {
	case o.listed == marked && c.Depth < Sample:
		c.count(&archive.Damage{Name: o.name})
	case o.listed != o.size || c.Depth == All || c.Depth == Sample && rand.IntN(total) < sampleObjects:
		c.Read++
		c.ReadBytes += o.size
		c.Meter.Add(0, o.size)
		reads.Go(func() error {
			err := read()
			if err == nil && o.listed == marked && c.Mark {
				_ = c.point.Unmark(ctx, o.name) // else a run sends it again
			}
			if err != nil && o.listed == o.size {
				c.surprises.Add(1)
			}
			return c.note(ctx, err)
		})
	}
}

// note records damage, and returns any other error.
func (c *checker) note(ctx context.Context, err error) error {
	damage := archive.DamageOf(err)
	if damage == nil {
		return err
	}
	c.count(damage)
	if c.Mark && c.point.Mark(ctx, damage) != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.Unmarked = true
	}
	return nil
}

func (c *checker) count(damage *archive.Damage) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Damaged[damage.Name] == nil {
		c.Faults++
	}
	if len(c.Damaged) < MaxNamed {
		c.Damaged[damage.Name] = damage
	}
}
