package wal

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// restored reports whether a segment's row comes from a backup. The segment may have been
// trimmed since, and then looks like one that was never begun.
func (c *Config) restored(s machine.Segment) bool { return store.EraOf(s.Epoch) < store.EraOf(c.Epoch) }

// Restored reports whether there are records, and all are from before a restore of the rows.
func (r *Recovered) Restored() bool {
	return len(r.parts) > 0 && r.cfg.restored(*r.parts[len(r.parts)-1].segment)
}

// Truncate gives up the first record for which probe returns [store.KindNotFound], and all
// behind it: Lost moves there. Nothing is stored until the volume is flushed.
func (r *Recovered) Truncate(ctx context.Context, probe func(*Record) error) error {
	var gone machine.LSN
	err := r.Replay(ctx, nil, func(x *Record) error {
		defer x.Release()
		err := probe(x)
		if store.Is(err, store.KindNotFound) {
			gone = x.LSN
		}
		return err
	})
	if gone == 0 {
		return err
	}
	r.Lost = gone - 1
	r.parts = slices.DeleteFunc(r.parts, func(p part) bool { return p.from > r.Lost })
	for i := range r.parts {
		r.parts[i].upto = min(r.parts[i].upto, r.Lost)
	}
	return nil
}
