package blob

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/retry"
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

// Put implements [store.Blobs]. While the disks are full and space is being reclaimed,
// it waits, which throttles writers to the rate of reclaiming.
func (c *Client) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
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
	var began, reclaimed time.Time // of the wait; when space was last being reclaimed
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
			began, reclaimed = now, now
		}
		if s.Short && s.Reclaimable > 0 {
			reclaimed = now
		} else if store.Is(err, store.KindNoSpace) && s.Writable < uint64(len(payload)) {
			return placed, err
		}
		if now.Sub(reclaimed) > heartbeatLag || now.Sub(began) > maxSpaceWait {
			return placed, err
		}
		if retry.Sleep(ctx, spaceRetry) != nil {
			return placed, &store.Error{Op: "put blob", Kind: store.KindOf(ctx.Err()), Err: err}
		}
	}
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
