package volume

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// replayRestored replays a journal over rows from a backup. Blobs that it needs may have
// been deleted since: one that a record names, or that has the rest of a page which a record
// patches. Unless later records make up for all of them, the journal ends before the first
// such record, as after a loss of power.
func (v *Volume) replayRestored(ctx context.Context, r *wal.Recovered, pending []machine.Pending) error {
	err := v.replay(ctx, r, pending)
	if err == nil {
		err = v.probePatched(ctx)
	}
	err = confirmLoss(err)
	if !store.Is(err, store.KindNotFound) {
		return err
	}
	for _, l := range v.mu.layers {
		v.lag.give(l.bytes)
	}
	v.dropLayers()
	if err := r.Truncate(ctx, func(x *wal.Record) error { return confirmLoss(v.probeRecord(ctx, x)) }); err != nil {
		return err
	}
	return v.replay(ctx, r, pending)
}

// skipAbandonedEra returns nil if a recovery failed at the fence of a restore that was given up, and
// the volume can be claimed again. Otherwise it returns why the volume cannot be opened.
//
// This cluster sets no fence above the epoch that follows the row's. So a higher one is foreign if
// the row still has this owner's epoch, which the command checks.
func (v *Volume) skipAbandonedEra(ctx context.Context, t *machine.Takeover, failure error) error {
	if store.ReasonOf(failure) != machine.ReasonEpoch {
		return failure
	}
	err := wal.Reach(ctx, &wal.Config{Journals: v.cfg.Journals, Rows: v.rows, Family: v.family, Branch: v.branch, Epoch: v.epoch}, t)
	if store.ReasonOf(err) != machine.ReasonEpoch {
		return failure
	}
	return v.rows.SkipEra(ctx, v.family, &machine.SkipEra{Branch: v.branch, Epoch: v.epoch})
}

// confirmLoss leaves [store.KindNotFound] only to a blob that no disk has.
func confirmLoss(err error) error {
	if !errors.Is(err, store.ErrUnconfirmed) {
		return err
	}
	return &store.Error{
		Op: "replay journal", Kind: store.KindUnavailable, Err: err,
		Hint: "start the nodes that are down, or remove those that are lost for good; see `cairn status`",
	}
}

// probePatched reads the pages that a flush of the layers would read.
func (v *Volume) probePatched(ctx context.Context) error {
	for _, l := range v.mu.layers {
		for _, s := range plan(l.Layer, false) {
			for i := int64(0); s.how == patched && i < s.pages; i++ {
				if err := v.probePage(ctx, s.page+i); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// probeRecord reads what a record needs beside the journal.
func (v *Volume) probeRecord(ctx context.Context, x *wal.Record) error {
	if x.Placed.Len > 0 {
		return v.loadRecord(ctx, x)
	}
	for _, edge := range []int64{x.Off, x.Off + x.Len} {
		if edge%machine.PageSize != 0 {
			if err := v.probePage(ctx, edge/machine.PageSize); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v *Volume) probePage(ctx context.Context, page int64) error {
	p := arena.Get(machine.PageSize)
	defer arena.Put(p)
	_, err := v.read(ctx, p, page*machine.PageSize, &nbd.Holes{}, true)
	return err
}
