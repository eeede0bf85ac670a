package scrub

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/journal/holder"
	"github.com/cairn-storage/cairn/store"
)

// NeedsFunc looks a segment up, linearizably.
type NeedsFunc func(ctx context.Context, l store.Log, segment uint32) (store.SegmentNeeds, error)

const (
	journalCallTime = 10 * time.Second
	fetchBytes      = 1 << 20
)

var errNoCopy = errors.New("no other journal has an intact copy")

// repair rewrites a damaged range from the segment's other holders. A nil error means that
// it is repaired or not needed. silent collects the holders that did not answer, so that a
// round of repairs waits for each only once.
func (j *journalScrub) repair(ctx context.Context, r holder.Range, silent map[uint32]error) (lost string, err error) {
	h, ok := j.cfg.Journals.Holder(j.disk)
	if !ok {
		return "", errors.New("the journal is not open")
	}
	needs, err := j.needs(ctx, r)
	if err != nil {
		return "", err
	}
	others := slices.DeleteFunc(slices.Clone(needs.Holders), func(id uint32) bool { return id == uint32(j.disk) })
	err = h.Repair(ctx, r, func(lsn uint64) (*store.Records, error) { return j.fetch(ctx, others, r, lsn, silent) })
	if err == nil {
		return "", nil
	}
	// Asked again, because the copies may have been trimmed since.
	needs, askErr := j.needs(ctx, r)
	switch {
	case askErr != nil:
		return "", askErr
	case max(r.From, needs.From) >= min(r.To, needs.To):
		j.harmless[r] = true
		return "", nil
	case errors.Is(err, errNoCopy):
		lost = needs.Volume
	}
	return lost, fmt.Errorf("%s, LSN %d to %d: %w", needs.Volume, r.From, r.To-1, err)
}

func (j *journalScrub) needs(ctx context.Context, r holder.Range) (store.SegmentNeeds, error) {
	ctx, cancel := context.WithTimeout(ctx, journalCallTime)
	defer cancel()
	return j.cfg.Needs(ctx, r.Log, r.Segment)
}

// fetch reads records from an LSN on at the first holder that has them. It returns
// errNoCopy only if every holder has answered that it has not, or is gone for good.
func (j *journalScrub) fetch(ctx context.Context, holders []uint32, r holder.Range, lsn uint64, silent map[uint32]error) (*store.Records, error) {
	failure := errNoCopy
	for _, id := range holders {
		if !slices.Contains(j.cfg.Logs.Holders(), id) {
			continue
		}
		// A long read also fails for damage after the first record.
		for _, n := range []int{fetchBytes, 1} {
			if silent[id] != nil {
				break
			}
			call, cancel := context.WithTimeout(ctx, journalCallTime)
			records, err := j.cfg.Logs.Read(call, id, r.Log, r.Segment, lsn, n)
			cancel()
			switch {
			case err == nil && len(records.Records) > 0:
				return records, nil
			case err == nil:
				records.Release()
			case !store.Is(err, store.KindCorrupt) && !store.Is(err, store.KindNotFound) && !store.Is(err, store.KindInvalid):
				silent[id] = fmt.Errorf("the journal of disk %d does not respond: %w", id, err)
			}
		}
		if silent[id] != nil {
			failure = silent[id]
		}
	}
	return nil, failure
}
