package control

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// rounds is how often snapshots are taken until nothing was written between two.
const rounds = 8

// TakeSnapshots takes snapshots of several volumes as of one instant: all or none.
//
// They are taken twice. If no volume's journal has moved on from its first snapshot
// to its second, the first ones show all volumes as they were when the last of them
// was taken. If one has, the second ones are the first ones of the next try. Volumes
// that are written to all the time are refused with [store.KindConflict] in the end:
// they have to be frozen.
func (s *Service) TakeSnapshots(ctx context.Context, who string, ids []catalog.VolumeID, a []machine.SnapshotAttributes) ([]*Snapshot, error) {
	first, err := s.takeAll(ctx, who, ids, a)
	if err != nil || len(ids) < 2 {
		return first, err
	}
	for range rounds {
		second, err := s.takeAll(ctx, who, ids, a)
		if err != nil {
			return nil, errors.Join(err, s.dropAll(ctx, first))
		}
		still := true
		for i := range first {
			still = still && first[i].LSN == second[i].LSN
		}
		if still {
			return first, s.dropAll(ctx, second)
		}
		if err := s.dropAll(ctx, first); err != nil {
			return nil, errors.Join(err, s.dropAll(ctx, second))
		}
		first = second
	}
	return nil, errors.Join(&store.Error{
		Op: "take crash-consistent snapshots", Kind: store.KindConflict, Reason: machine.ReasonState,
		Hint: "the volumes are being written continuously; freeze their file systems briefly and try again",
	}, s.dropAll(ctx, first))
}

// takeAll takes a snapshot of each volume at about the same time, or none.
func (s *Service) takeAll(ctx context.Context, who string, ids []catalog.VolumeID, a []machine.SnapshotAttributes) ([]*Snapshot, error) {
	taken, errs := make([]*Snapshot, len(ids)), make([]error, len(ids))
	var wg sync.WaitGroup
	for i := range ids {
		wg.Go(func() { taken[i], errs[i] = s.TakeSnapshot(ctx, who, ids[i], "", a[i]) })
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, errors.Join(err, s.dropAll(ctx, taken))
	}
	return taken, nil
}

// undoing returns a context for taking back what nobody has been told of. It goes on when
// the client has left.
func undoing(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
}

// dropAll deletes snapshots that nobody has been told of.
func (s *Service) dropAll(ctx context.Context, all []*Snapshot) error {
	ctx, cancel := undoing(ctx)
	defer cancel()
	var errs []error
	for _, x := range all {
		if x != nil {
			errs = append(errs, s.DeleteSnapshot(ctx, Operator, x.ID, 0))
		}
	}
	return errors.Join(errs...)
}
