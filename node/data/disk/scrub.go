package disk

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

const (
	// scrubStep is how much of a segment is read at a time.
	scrubStep = 16 << 20
	// The index is not in the order of places, so each batch of records costs a scan of
	// it. A pass makes about maxBatches at most, which bounds both time and memory.
	minBatch   = 1 << 15
	maxBatches = 256
)

// Scrub takes one step of the pass that runs: it reads about 16 MiB from the device and
// marks what is damaged. It returns the bytes by which that has advanced the pass. After
// an error the same step is taken again.
func (d *Disk) Scrub(ctx context.Context) (n int64, err error) {
	err = d.updatePass(func(p *Pass) error {
		if !p.Running {
			return nil
		}
		if err := d.planLocked(ctx, p); err != nil {
			return err
		}
		if run := firstRun(d.scrub.next); len(run) > 0 {
			if n, err = d.scrubRun(ctx, run, run[0].seg != p.cursor.seg); err != nil {
				return err
			}
			last := run[len(run)-1]
			p.cursor, d.scrub.next = place{last.seg, last.off + 1}, d.scrub.next[len(run):]
			d.scrub.left -= n
		}
		p.Done = max(p.Total-d.scrub.left, 0)
		if d.scrub.left == 0 {
			p.Running, p.FullSpeed, p.Completed, d.scrub.next = false, false, d.opts.Now(), nil
		}
		return nil
	})
	return n, err
}

// planLocked finds the next batch of records when the last is used up.
// REQUIRES scrub.Mutex.
func (d *Disk) planLocked(ctx context.Context, p *Pass) (err error) {
	if len(d.scrub.next) == 0 {
		limit := max(minBatch, int(d.count.shards.Load()/maxBatches))
		d.scrub.next, d.scrub.left, err = d.firstBetween(ctx, p.cursor, p.end, limit)
	}
	return err
}

// firstBetween returns the first limit unmarked shards in [from, to) in the order of
// their places, and the bytes of all that are there.
func (d *Disk) firstBetween(ctx context.Context, from, to place, limit int) (first []heldShard, total int64, err error) {
	bound := to
	trim := func() {
		slices.SortFunc(first, func(a, b heldShard) int { return cmp.Or(cmp.Compare(a.seg, b.seg), cmp.Compare(a.off, b.off)) })
		if len(first) > limit {
			first, bound = first[:limit], first[limit].place
		}
	}
	err = d.index.scanShards([]byte{rowShard}, []byte{rowShard + 1}, func(id ShardID, row shardRow) (bool, error) {
		if row.bad() || row.before(from) || !row.before(to) {
			return true, ctx.Err()
		}
		total += row.takes()
		if row.before(bound) {
			first = append(first, heldShard{id, row})
		}
		if len(first) == 2*limit {
			trim()
		}
		return true, ctx.Err()
	})
	if err != nil {
		return nil, 0, err
	}
	trim()
	return first, total, nil
}

// firstRun returns the shards that lie within a step of the first.
func firstRun(shards []heldShard) []heldShard {
	for i, s := range shards {
		if s.seg != shards[0].seg || s.off-shards[0].off >= scrubStep {
			return shards[:i]
		}
	}
	return shards
}

// scrubRun checks neighbours in a segment and returns their bytes. They leave the page
// cache before, so that the device is read, and after, so that they push nothing out.
func (d *Disk) scrubRun(ctx context.Context, run []heldShard, withHeader bool) (n int64, err error) {
	first, last := run[0], run[len(run)-1]
	if withHeader {
		if err := d.scrubSegmentHeader(first.seg); err != nil {
			return 0, err
		}
	}
	span := int64(last.off-first.off) + last.size()
	d.uncache(first.place, span)
	defer d.uncache(first.place, span)
	for _, s := range run {
		if ctx.Err() != nil {
			return 0, canceled("scrub disk", ctx)
		}
		if err := d.scrubShard(s); err != nil {
			return 0, err
		}
		n += s.takes()
	}
	return n, nil
}

// scrubShard marks a shard that fails twice on a device that is there. One that was
// deleted or moved since the batch was made may fail without being damaged.
func (d *Disk) scrubShard(s heldShard) (err error) {
	var what fault
	for range 2 {
		if what, err = d.inspect(s); err != nil || what.Cause == sound {
			return err
		}
		if row, _, err := d.index.shard(s.ShardID); err != nil || row != s.shardRow {
			return err
		}
		if err := d.probe(); err != nil {
			return err
		}
		d.uncache(s.place, s.size())
	}
	return d.mark(s, what, ByScrub)
}

// scrubSegmentHeader leaves a segment with a damaged header to compaction, because no
// byte of a segment is ever overwritten.
func (d *Disk) scrubSegmentHeader(num uint32) error {
	seg := d.segs.acquire(num)
	if seg == nil {
		return nil
	}
	defer d.segs.release(seg)
	header := make([]byte, segmentHeader)
	seg.file.DropCache(0, segmentHeader)
	n, err := seg.file.ReadAt(header, 0) // what the device cannot read is damaged
	if diskfs.Transient(err) {
		return unavailable("scrub disk", err)
	}
	if bytes.Equal(header[:n], encodeSegmentHeader(num, d.Identity().UUID)) {
		return nil
	}
	if err := d.probe(); err != nil || seg.badHeader.Swap(true) {
		return err
	}
	return d.change(func(b *pebble.Batch) error {
		return d.addFinding(b, ShardID{}, fault{place{seg: num}, CauseSegmentHeader}, ByScrub)
	})
}
