package host

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// logsPage is how many logs a holder is asked for at a time.
const logsPage = 256

// dropLogs has the journals' holders forget what nobody will read any more: logs of
// volumes that are gone, and segments that a holder kept because it was down when
// they were dropped. Holders that do not answer are asked the next time.
func (h *Host) dropLogs(ctx context.Context) error {
	var errs []error
	for _, holder := range h.cfg.Journals.Holders() {
		for after := (store.Log{}); ; {
			// First the logs, then the rows: a log is begun when its volume is there.
			logs, err := h.cfg.Journals.Logs(ctx, holder, after, logsPage)
			if err != nil && !store.Is(err, store.KindUnavailable) {
				errs = append(errs, err)
			}
			if len(logs) == 0 {
				break
			}
			for _, l := range logs {
				if err := h.dropLog(ctx, holder, l); err != nil && !store.Is(err, store.KindUnavailable) {
					errs = append(errs, err)
				}
			}
			after = logs[len(logs)-1]
		}
	}
	return errors.Join(errs...)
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
