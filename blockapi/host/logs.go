package host

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// logsPage is how many logs a holder is asked for at a time.
const logsPage = 256

// changedFamilies are those whose logs some holder has not been checked for since their last change.
type changedFamilies struct {
	mu     sync.Mutex
	recent map[store.NS]bool // since the last round

	unchecked map[uint32]map[store.NS]bool // by holder; dropChangedLogs owns it
}

func (c *changedFamilies) add(ns store.NS) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent == nil {
		c.recent = map[store.NS]bool{}
	}
	c.recent[ns] = true
}

func (c *changedFamilies) take() map[store.NS]bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	recent := c.recent
	c.recent = nil
	return recent
}

// dropChangedLogs checks the logs of the families that this process has tidied. Holders that do
// not answer are asked the next time.
func (h *Host) dropChangedLogs(ctx context.Context) (failed error) {
	recent := h.changed.take()
	unchecked := map[uint32]map[store.NS]bool{}
	for _, holder := range h.cfg.Journals.Holders() {
		families := map[store.NS]bool{}
		maps.Copy(families, recent)
		maps.Copy(families, h.changed.unchecked[holder])
		if len(families) == 0 {
			continue
		}
		err := h.dropLogs(ctx, holder, func(ns store.NS) bool { return families[ns] })
		if err != nil {
			unchecked[holder] = families
		}
		if !store.Is(err, store.KindUnavailable) {
			failed = errors.Join(failed, err)
		}
	}
	h.changed.unchecked = unchecked
	return failed
}

// dropOrphanLogs checks the logs of families that are not in the registry, and so have no job.
func (h *Host) dropOrphanLogs(ctx context.Context) (failed error) {
	families, err := h.cfg.Catalog.Families(ctx, "", false)
	if err != nil {
		return err
	}
	orphan := func(ns store.NS) bool {
		_, found := slices.BinarySearch(families, ns)
		return !found
	}
	for _, holder := range h.cfg.Journals.Holders() {
		if err := h.dropLogs(ctx, holder, orphan); !store.Is(err, store.KindUnavailable) {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// dropLogs has a holder forget what nobody will read any more of some families: logs of
// volumes that are gone, and segments that it kept because it was down when
// they were dropped. It goes on after errors, and returns the first.
func (h *Host) dropLogs(ctx context.Context, holder uint32, of func(store.NS) bool) (failed error) {
	for after := (store.Log{}); ; {
		// First the logs, then the rows: a log is begun when its volume is there.
		logs, err := h.cfg.Journals.Logs(ctx, holder, after, logsPage)
		if len(logs) == 0 {
			return cmp.Or(failed, err)
		}
		for _, l := range logs {
			if of(l.NS) {
				failed = cmp.Or(failed, h.dropLog(ctx, holder, l))
			}
		}
		after = logs[len(logs)-1]
	}
}

func (h *Host) dropLog(ctx context.Context, holder uint32, l store.Log) error {
	row, err := h.rows.Volume(ctx, l.NS, machine.Branch(l.Num))
	switch {
	case store.ReasonOf(err) == store.ReasonUnproven:
		return nil
	case store.Is(err, store.KindNotFound):
		// A recovery may have lost the rows since the logs were listed. Then listing them fails.
		if _, err := h.cfg.Journals.Logs(ctx, holder, l, 1); err != nil {
			return err
		}
		return h.cfg.Journals.Drop(ctx, holder, l, store.ForgetLog)
	case store.Is(err, store.KindConflict):
		return nil // it is in the recycle bin, with its journal
	case err != nil:
		return err
	}
	return h.dropLeft(ctx, holder, l, row.Volume.Epoch)
}

// dropLeft drops segments that a holder has and the rows do not name any more. One that
// is being written there has a row already, and numbers are never used again: what comes
// before the first row, as it was read behind the segments, is not needed. The fence
// stays: an owner of old may come back.
func (h *Host) dropLeft(ctx context.Context, holder uint32, l store.Log, epoch uint64) error {
	held, err := h.cfg.Journals.Fence(ctx, holder, l, epoch)
	if err != nil || len(held) == 0 {
		if store.ReasonOf(err) == store.ReasonFenced {
			return nil // a new owner is at work
		}
		return err
	}
	row, err := h.rows.Volume(ctx, l.NS, machine.Branch(l.Num))
	if err != nil {
		return err
	}
	last := held[len(held)-1].Number
	if len(row.Segments) > 0 {
		last = min(last, row.Segments[0].Number-1)
	}
	if last < held[0].Number {
		return nil
	}
	return h.cfg.Journals.Drop(ctx, holder, l, last)
}
