package volume

import (
	"bytes"
	"context"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/internal/arena"
)

// Write stores p at off. p belongs to the volume from now on and goes back to the
// arena. When Write returns without an error, p is on two holders of the journal; with
// fua, on their disks, and so is every write that returned before. If the volume is not
// served here any more, the error is an [Unwritten]. If the cluster is full, it is
// [store.KindNoSpace].
func (v *Volume) Write(ctx context.Context, p []byte, off int64, fua bool) error {
	if err := v.served(); err != nil {
		defer arena.Put(p)
		return &Unwritten{err, bytes.Clone(p)}
	}
	inReserve, err := v.admit(ctx, p, off)
	if err != nil {
		defer arena.Put(p)
		if lost := v.served(); lost != nil {
			return &Unwritten{lost, bytes.Clone(p)}
		}
		return err
	}
	defer v.space.inFlight.Add(-pageBytes(off, int64(len(p))))
	defer v.space.noteChange(off)
	if inReserve { // only a flush may store it
		return v.put(ctx, wal.Bytes(off, p, nil, v.freed), fua)
	}
	if len(p) >= directBytes {
		v.direct.batches.enter()
		defer v.direct.batches.leave()
	}
	if w := v.cutDirect(ctx, p, off); w != nil {
		return v.putDirect(ctx, w, fua)
	}
	return v.put(ctx, wal.Bytes(off, p, nil, v.freed), fua)
}

// Trim frees the whole pages in a range. They read as zeroes then; what is left of the
// range stays as it is.
func (v *Volume) Trim(ctx context.Context, off, n int64, fua bool) error {
	from := (off + machine.PageSize - 1) / machine.PageSize * machine.PageSize
	to := (off + n) / machine.PageSize * machine.PageSize
	if to <= from && !fua {
		return v.sure(ctx)
	}
	return v.Zero(ctx, from, max(to-from, 0), nbd.ZeroMode{FUA: fua})
}

// Zero makes a range zeroes. It takes no longer than a small write, however long the
// range is. Whole pages become holes, as pages without contents always do.
func (v *Volume) Zero(ctx context.Context, off, n int64, how nbd.ZeroMode) error {
	if err := v.served(); err != nil {
		return err
	}
	if v.short(ctx) {
		defer v.urge() // it is the flush that frees the pages
		defer v.space.endShortfall()
	}
	defer v.space.noteChange(off)
	return v.put(ctx, wal.Zeroes(off, n, v.freed), how.FUA)
}

// Flush makes durable what every write, trim and zeroing that has returned did.
func (v *Volume) Flush(ctx context.Context) error {
	if err := v.sure(ctx); err != nil {
		return err
	}
	v.mu.Lock()
	changed := v.flush.changed // a later mark needs no sync
	v.mu.Unlock()
	return v.log.Certain(ctx, min(v.log.Acked(), changed))
}

// put appends a write when there is memory for it. It takes over the records.
func (v *Volume) put(ctx context.Context, r *wal.Record, durable bool) error {
	if err := v.takeMemory(ctx, r.Cost()); err != nil {
		r.ReleaseAll()
		return err
	}
	return v.append(ctx, r, durable)
}

// takeMemory waits until there is memory for a write. It takes it even if it fails.
func (v *Volume) takeMemory(ctx context.Context, cost int64) error {
	if v.cache.dirty.crowded() {
		v.wakeFlusher() // that is what it may have to wait for
	}
	err := v.cache.dirty.take(ctx, v.memory, cost)
	if v.much() {
		v.wakeFlusher()
	}
	if err == nil {
		err = v.memory.wait(ctx, cost)
	}
	if err == nil {
		err = v.lag.wait(ctx, cost)
	}
	return err
}

// append brings records into the log and into memory, in the same order, and waits until
// they are acknowledged. It takes them over.
func (v *Volume) append(ctx context.Context, r *wal.Record, durable bool) error {
	defer r.ReleaseAll()
	v.mu.Lock()
	lsn, err := v.appendLocked(r)
	v.mu.Unlock()
	if err != nil {
		return unwritten(r, err)
	}
	return v.await(ctx, r, lsn, durable)
}

// await waits until the records of a write, which end at lsn, are acknowledged.
func (v *Volume) await(ctx context.Context, r *wal.Record, lsn machine.LSN, durable bool) (err error) {
	if durable {
		err = v.log.Certain(ctx, lsn)
	} else {
		err = v.log.Wait(ctx, lsn, false)
	}
	if err != nil {
		return unwritten(r, err)
	}
	return nil
}

func (v *Volume) appendLocked(r *wal.Record) (machine.LSN, error) {
	if v.flush.closing {
		return 0, v.gone(nil)
	}
	v.markLocked()
	lsn, err := v.log.Append(r)
	if err != nil {
		return 0, err
	}
	v.insertLocked(r)
	v.flush.written = v.cfg.Clock()
	if v.flush.asleep {
		v.flush.asleep = false
		v.wakeFlusher()
	}
	return lsn, nil
}
