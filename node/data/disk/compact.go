package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/diskfs"
	pb "github.com/cairn-storage/cairn/proto"
)

// Maintain forgets old tombstones, compacts segments that are mostly dead, and
// makes the index durable. Call it now and then, from one goroutine at a time;
// it stops early when ctx ends, and a crash at any point loses nothing. A segment
// that cannot be compacted does not keep the others from it.
func (d *Disk) Maintain(ctx context.Context) error {
	if err := d.begin(); err != nil {
		return err
	}
	defer d.end()
	if err := d.Failed(); err != nil {
		return err
	}
	if err := d.expire(ctx); err != nil {
		return err
	}
	d.shortage.compacting.Lock()
	first := d.compactAll(ctx)
	d.shortage.compacting.Unlock()
	if ctx.Err() != nil {
		return canceled("maintain disk", ctx)
	}
	if err := d.index.flush(); err != nil {
		return d.fail(err)
	}
	return first
}

// compactAll compacts what is worth it, as long as it is, and returns the first
// error. REQUIRES shortage.compacting.
func (d *Disk) compactAll(ctx context.Context) (first error) {
	due, bytes := d.dueSegments()
	d.compaction.SetLeft(bytes)
	var cramped error
	for _, seg := range due {
		if ctx.Err() != nil || d.Failed() != nil {
			break
		}
		worth, fits := d.worthCompacting(seg)
		if worth && !fits {
			cramped = errCramped
			continue
		}
		if worth {
			if err := d.compact(ctx, seg); err != nil {
				first = cmp.Or(first, fmt.Errorf("compact %s: %w", segmentName(seg.num), err))
				continue
			}
		}
		d.compaction.Did(uint64(seg.size))
	}
	d.shortage.stuck.Store(first != nil)
	d.compaction.SetError(cmp.Or(first, d.Failed(), cramped))
	return first
}

var errCramped = errors.New("no space for the live shards of a segment; delete data")

// dueSegments returns those that are worth compacting now, and their size.
func (d *Disk) dueSegments() (due []*segment, bytes uint64) {
	for _, seg := range d.closed() {
		if worth, _ := d.worthCompacting(seg); worth {
			due, bytes = append(due, seg), bytes+uint64(seg.size)
		}
	}
	return due, bytes
}

// Compaction tells how far compaction is, in bytes of segments.
func (d *Disk) Compaction() *pb.JobReport { return d.compaction.Report() }

// closed returns the closed segments, the emptiest first. The last segment is the
// writer's.
func (d *Disk) closed() []*segment {
	all := d.segs.all()
	if len(all) < 2 {
		return nil
	}
	d.segs.mu.Lock()
	defer d.segs.mu.Unlock()
	all = all[:len(all)-1]
	slices.SortFunc(all, func(a, b *segment) int { return cmp.Compare(a.live, b.live) })
	return all
}

const (
	// Segments with a smaller share of live bytes, in percent, are compacted: on a
	// disk that has room, and on one that is at its reserve.
	compactBelow     = 40
	compactBelowFull = 90
	// roomyPercent of the capacity is free on a disk that has room.
	roomyPercent = 25
)

// worthCompacting reports whether so much of seg is dead that it is worth copying the
// rest. What a freed byte may cost rises as space falls: from two thirds of a written
// one to nine. What was punched is free already; it counts only where it keeps many
// files for few bytes. A segment whose header is damaged is worth it in any case.
//
// A segment whose live bytes do not fit is not begun: that would free nothing and eat
// up what the index needs, which fails the disk when it cannot write.
func (d *Disk) worthCompacting(seg *segment) (worth, fits bool) {
	return d.worthCompactingIn(d.measure(), seg)
}

func (d *Disk) worthCompactingIn(r room, seg *segment) (worth, fits bool) {
	d.segs.mu.Lock()
	defer d.segs.mu.Unlock()
	if r.err != nil {
		return false, false
	}
	free := min(r.free, r.fsFree-r.clientFloor())
	short := min(max(roomyPercent-100*free/max(r.capacity, 1), 0), roomyPercent-reservePercent)
	below := compactBelow + (compactBelowFull-compactBelow)*short/(roomyPercent-reservePercent)
	worth = seg.badHeader.Load() || 100*seg.live < compactBelow*seg.size || 100*seg.live < below*(seg.size-seg.punched)
	return worth, seg.live <= max(r.free-r.capacity/100, 0)
}

// compact moves what lives in seg and removes it; see the package comment.
func (d *Disk) compact(ctx context.Context, seg *segment) error {
	if err := d.moveAll(ctx, seg); err != nil {
		return err
	}
	if err := d.loseRest(seg); err != nil {
		return err
	}
	if err := d.index.flush(); err != nil {
		return d.fail(err)
	}
	return d.segs.remove(seg)
}

// moveAll copies the live records of seg, a group at a time.
func (d *Disk) moveAll(ctx context.Context, seg *segment) error {
	sc := newScanner(seg, d.salt, 0, seg.size)
	defer sc.close()
	var batch []*write
	var bytes int64
	flush := func() error {
		err := d.moveBatch(ctx, batch)
		batch, bytes = batch[:0], 0
		return err
	}
	for rec, ok := sc.next(); ok; rec, ok = sc.next() {
		w, err := d.loadMove(seg, &rec)
		if err != nil {
			return errors.Join(err, flush())
		}
		if w == nil {
			continue
		}
		batch, bytes = append(batch, w), bytes+w.size()
		if bytes >= maxGroupBytes || len(batch) == maxGroupWrites/4 {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	return errors.Join(flush(), sc.err)
}

// loadMove reads a record that a row names and makes the request that copies it;
// nil if nothing names it or it is damaged.
func (d *Disk) loadMove(seg *segment, rec *scanned) (*write, error) {
	row, exists, err := d.index.shard(rec.ShardID)
	if err != nil || !exists || row.bad() || row.place != rec.place {
		return nil, err
	}
	data, crc, err := d.readRow(row, 0, int(row.dataLen))
	if diskfs.Transient(err) {
		return nil, unavailable("move shard", err)
	}
	if err != nil {
		return nil, nil // loseRest marks it
	}
	w := newWrite()
	w.shard = rec.Shard
	w.shard.Owner.Key = slices.Clone(rec.Owner.Key)
	w.from, w.priority = row.place, freeing
	w.setBody([][]byte{data})
	if w.crc != crc {
		arena.Put(data)
		return nil, nil
	}
	return w, nil
}

// moveBatch has the writer append the copies and switch their rows, and frees
// their buffers. All are submitted at once so that they share a sync.
func (d *Disk) moveBatch(ctx context.Context, batch []*write) error {
	sent := 0
	var err error
	for _, w := range batch {
		if err = d.enqueue(ctx, w); err != nil {
			break
		}
		sent++
	}
	for i, w := range batch {
		data := w.body[0]
		if i < sent {
			<-w.done
			err = errors.Join(err, recycle(w))
		}
		arena.Put(data)
	}
	return err
}

// loseRest marks the shards bad that could not be moved: their bytes go with the
// segment, and repair brings them back from others. No row begins to name a closed
// segment, so those that do are looked for while writes go on.
func (d *Disk) loseRest(seg *segment) error {
	d.segs.mu.Lock()
	live := seg.live
	d.segs.mu.Unlock()
	if live == 0 {
		return nil
	}
	var rest []ShardID
	err := d.index.scanShards([]byte{rowShard}, []byte{rowShard + 1}, func(id ShardID, row shardRow) (bool, error) {
		if row.seg != seg.num {
			return true, nil
		}
		rest = append(rest, id)
		if row.bad() {
			return true, nil
		}
		s := heldShard{id, row}
		what, err := d.diagnose(s)
		if err != nil {
			return false, err
		}
		return true, d.mark(s, what, ByCompaction)
	})
	if err != nil {
		return err
	}
	for ids := range slices.Chunk(rest, maxBatch) {
		if err := d.lose(seg, ids); err != nil {
			return err
		}
	}
	return nil
}

// lose marks those of the shards bad that are still in seg.
func (d *Disk) lose(seg *segment, ids []ShardID) error {
	x := d.index
	b := x.db.NewBatch()
	defer b.Close()
	x.mu.Lock()
	defer x.mu.Unlock()
	var held []heldShard // first, so that a look-up that fails leaves the accounting as it was
	for _, id := range ids {
		row, exists, err := x.shard(id)
		if err != nil {
			return err
		}
		if exists && row.seg == seg.num {
			held = append(held, heldShard{id, row})
		}
	}
	for _, s := range held {
		lost := s.shardRow
		lost.place, lost.flags = place{}, s.flags|flagBad
		if err := d.setRow(b, s.ShardID, &s.shardRow, lost); err != nil {
			return err
		}
	}
	if err := x.commit(b, false); err != nil {
		return d.fail(err)
	}
	return nil
}
