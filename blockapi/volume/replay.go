package volume

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/overlay"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/store"
)

// recover brings the journal's records into memory and opens the log behind them. If
// records are lost for good, the volume must be flushed before it takes writes: no later
// recovery would get over the gap.
func (v *Volume) recover(ctx context.Context, t *machine.Takeover) (gap bool, err error) {
	cfg := &wal.Config{
		Journals: v.cfg.Journals, Rows: v.rows, Family: v.family, Branch: v.branch, Epoch: v.epoch, Key: v.pages.Key,
		Urge: v.urge, Lost: v.lose, Task: v.track(store.WorkVolumeJournal), Spread: v.wakeMarker,
	}
	r, err := wal.Recover(ctx, cfg, t)
	if err != nil {
		return false, err
	}
	v.flush.done = t.Volume.Flushed
	replay, why := v.replay, "was on retired disks only"
	if r.Restored() {
		replay, why = v.replayRestored, "needs data that was deleted after the backup"
	}
	if err := replay(ctx, r, t.Pending); err != nil {
		return false, replayError(err)
	}
	if gap = r.End > r.Lost; gap {
		v.cfg.Logger.Error("the end of a volume's journal "+why+": its last writes are lost",
			"family", v.family.ID(), "volume", v.branch, "writes", r.End-r.Lost)
	}
	if len(t.Pending) > 0 {
		x := &machine.Recovered{Branch: v.branch, Epoch: v.epoch, End: r.Lost}
		if err := v.rows.Recovered(ctx, v.family, x); err != nil {
			return false, err
		}
	}
	v.log = wal.Open(*cfg, r)
	return gap, nil
}

// replay puts the records into layers, which end where snapshots wait for a flush;
// at the end of the log, if they wait for more.
func (v *Volume) replay(ctx context.Context, r *wal.Recovered, pending []machine.Pending) error {
	v.mu.layers = []*layer{{Layer: overlay.New()}}
	last := v.flush.done
	err := r.Replay(ctx, v.freed, func(x *wal.Record) error {
		for len(pending) > 0 && pending[0].LSN < x.LSN {
			v.cutLocked(last)
			pending = pending[1:]
		}
		if v.mu.layers[len(v.mu.layers)-1].lacksBlobOf(x) {
			v.cutIfFullLocked(last)
		}
		v.memory.add(x.Cost())
		v.insertLocked(x)
		last = x.LSN
		x.Release()
		return nil
	})
	v.cutIfFullLocked(last)
	if len(pending) > 0 {
		v.cutLocked(last)
	}
	if err != nil {
		return err
	}
	return v.load(ctx)
}

// cutLocked ends the last layer with the record of the given LSN, which is the last
// one there is, and begins another.
func (v *Volume) cutLocked(last machine.LSN) {
	top := len(v.mu.layers) - 1
	before := v.flush.done
	if top > 0 {
		before = v.mu.layers[top-1].upto
	}
	if last > before {
		v.mu.layers[top].upto = last
		v.mu.layers = append(v.mu.layers, &layer{Layer: overlay.New()})
	}
}

// insertLocked puts the records of a write into the last layer.
func (v *Volume) insertLocked(r *wal.Record) {
	top := v.mu.layers[len(v.mu.layers)-1]
	if top.began.IsZero() {
		top.began = v.cfg.Clock()
	}
	for ; r != nil; r = r.Next {
		top.Insert(r)
		if r.Len > 0 {
			v.flush.changed = r.LSN
		}
		top.bytes += r.Replay()
		v.lag.add(r.Replay())
		if r.Placed.Len > 0 {
			top.direct++
		}
		if top.lacksBlobOf(r) {
			top.placed = append(top.placed, r.Placed)
		}
	}
}

// lacksBlobOf reports whether the next record names a blob that is new to the layer. No other blob is
// named between the records that share one.
func (l *layer) lacksBlobOf(r *wal.Record) bool {
	return r.Placed.Len > 0 && (len(l.placed) == 0 || l.placed[len(l.placed)-1].Blob != r.Placed.Blob)
}

// cutIfFullLocked ends the last layer if it has as many direct writes as one flush can name. No later
// record may name one of its blobs.
func (v *Volume) cutIfFullLocked(last machine.LSN) {
	if v.mu.layers[len(v.mu.layers)-1].direct >= maxDirect {
		v.cutLocked(last)
	}
}
