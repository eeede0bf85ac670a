package blob

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Meter is what the client needs of package node/space.
type Meter interface {
	capacity.Meter
	// Stored is told the payload of each blob that was put.
	Stored(n int)
}

const (
	// spaceRetry is how long a put that found no space waits before it tries again.
	spaceRetry = 200 * time.Millisecond
	// heartbeatLag is how long this node may still take a disk for full that has room again.
	heartbeatLag = 5 * time.Second
	// briefWait is how long a put waits when no figure says that room is coming. The figures of the
	// delete queues are that old.
	briefWait = time.Second
	// maxSpaceWait bounds the wait of a put whose disks get none of the reclaimed space.
	maxSpaceWait = 5 * time.Minute
)

var _ capacity.Engine = (*Client)(nil)

// Space implements [capacity.Meter].
func (c *Client) Space(ctx context.Context, ns store.NS, f capacity.Freshness) capacity.Space {
	if c.meter == nil {
		return capacity.Space{}
	}
	return c.meter.Space(ctx, ns, f)
}

// Put implements [store.Blobs]. While the disks are full and enough space is being reclaimed,
// it waits, which throttles writers to the rate of reclaiming.
func (c *Client) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (_ store.Placed, err error) {
	wait := served.Await(ctx)
	defer func() { wait.End(err) }()
	if c.packs(ctx, owner, class, len(payload)) {
		return c.putSmall(ctx, owner, class, payload)
	}
	return c.putAlone(ctx, owner, class, payload)
}

func (c *Client) stored(n int) {
	if c.meter != nil {
		c.meter.Stored(n)
	}
}

// putAlone is [Client.Put] in a blob of its own.
func (c *Client) putAlone(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	var began, hoped time.Time // of the wait; when room was last on its way
	for {
		placed, full, err := c.put(ctx, owner, class, payload)
		if c.meter == nil {
			return placed, err
		}
		if err == nil {
			c.meter.Stored(len(payload))
		}
		if err == nil || !full || !capacity.Waits(ctx) {
			return placed, err
		}
		s := c.meter.Space(ctx, 0, capacity.Current)
		now := time.Now()
		if began.IsZero() {
			began = now
		}
		reclaims := s.Short && s.Reclaimable > 0
		certain := store.Is(err, store.KindNoSpace)
		fits := s.Writable >= uint64(len(payload))
		limit := briefWait
		switch {
		case reclaims && (capacity.UsesReserve(ctx) || c.mayMakeRoom(class, len(payload), s.Reclaimable)):
			hoped = now
		case certain && !fits && !reclaims:
			return placed, err
		case !certain, fits && c.isStandard(class, len(payload)):
			limit = heartbeatLag
		}
		if now.Sub(began) > limit && now.Sub(hoped) > heartbeatLag || now.Sub(began) > maxSpaceWait {
			return placed, err
		}
		if retry.Sleep(ctx, spaceRetry) != nil {
			return placed, &store.Error{Op: "put blob", Kind: store.KindOf(ctx.Err()), Err: err}
		}
	}
}

// isStandard reports whether a blob goes to the standard class, which the meter's figure is about.
func (c *Client) isStandard(class store.Class, size int) bool {
	p, _ := placement.Select(c.view.Policies(), class, size)
	return p.Class == store.ClassStandard
}

// mayMakeRoom is false if no group would take a blob even if each full disk got all the space
// that is being reclaimed. A trickle of small deletions must not keep puts waiting in vain.
func (c *Client) mayMakeRoom(class store.Class, size int, reclaimable uint64) bool {
	t, err := c.current()
	if err != nil {
		return true
	}
	p, ok := t.selectPolicy(class, size)
	if !ok {
		return true
	}
	standard, _ := placement.Select(t.policies, store.ClassStandard, store.MaxBlob)
	gain := int64(float64(reclaimable) * standard.Overhead())
	staysFull := diskSet{}
	for id := range t.nearlyFull {
		d, _ := t.topo.Disk(id)
		room := int64(disk.EstimateSpace(d.Capacity, int64(c.live.Disk(id).GetFree())+gain).Room)
		// A disk with any room takes a shard of up to a hundredth of its size.
		if room == 0 || room+d.Capacity/100 < int64(size/int(p.K)) {
			staysFull[id] = true
		}
	}
	return hasRoom(t.byPolicy[p.ID].rows, staysFull)
}

// discard deletes a blob that some disks had no room for from the others. No receipt
// was given for it, and as an orphan it would take scarce space for a day.
func (j *putJob) discard() {
	if j.c.discard == nil || j.full == 0 {
		return
	}
	for slot, d := range j.pg.Holders {
		node, ok := j.topo.NodeOf(d)
		if !ok || j.failed&(1<<slot) != 0 {
			continue
		}
		j.c.running.Go(func() {
			ctx, cancel := context.WithTimeout(j.c.life, writeTimeout)
			defer cancel()
			_ = j.c.discard(ctx, node.ID, d, []store.BlobID{j.ref.Blob}) // else the orphan scan finds it
		})
	}
}
