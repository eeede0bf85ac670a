package control

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Volumes lists the volumes that a user owns and that are in a state, in the order
// of their ids, behind one. Those that are still being made are among the active ones.
// An error ends the list.
func (s *Service) Volumes(ctx context.Context, who string, state machine.VolumeState, after catalog.VolumeID) iter.Seq2[*Volume, error] {
	return inFamilies(ctx, s, who, false, after.Family, func(ctx context.Context, ns store.NS) (list []*Volume, err error) {
		from := machine.Branch(0)
		if ns == after.Family {
			from = after.Branch
		}
		err = s.eachVolume(ctx, ns, from, func(v *Volume) error {
			is := v.State == state || state == machine.VolumeActive && v.State == machine.VolumeCreating
			if is && owns(who, v.User) {
				list = append(list, v)
			}
			return nil
		})
		return list, err
	})
}

// eachVolume calls f for the volumes of a family behind one, whatever their state.
func (s *Service) eachVolume(ctx context.Context, ns store.NS, after machine.Branch, f func(*Volume) error) error {
	return s.families.EachVolume(ctx, ns, after, func(v *machine.Volume) error {
		return f(&Volume{catalog.VolumeID{Family: ns, Branch: v.Branch}, *v})
	})
}

// Snapshots lists the snapshots that a user owns, with shared also those that he may
// use, in the order of their ids, behind one. Those in the recycle bin are among
// them. An error ends the list.
func (s *Service) Snapshots(ctx context.Context, who string, shared bool, after catalog.SnapshotID) iter.Seq2[*Snapshot, error] {
	return inFamilies(ctx, s, who, shared, after.Family, func(ctx context.Context, ns store.NS) (list []*Snapshot, err error) {
		from := machine.SnapshotID(0)
		if ns == after.Family {
			from = after.Number
		}
		err = s.eachSnapshot(ctx, ns, from, func(snap *Snapshot) (err error) {
			seen := owns(who, snap.Owner)
			if !seen && shared {
				seen, err = s.mayUse(ctx, who, &snap.Snapshot)
			}
			if seen && !isOfCut(snap) {
				list = append(list, shown(who, snap))
			}
			return err
		})
		return list, err
	})
}

// eachSnapshot calls f for the snapshots of a family behind one.
func (s *Service) eachSnapshot(ctx context.Context, ns store.NS, after machine.SnapshotID, f func(*Snapshot) error) error {
	for {
		p, err := s.families.Snapshots(ctx, ns, 0, after, machine.MaxPage)
		if err != nil {
			return err
		}
		for _, row := range p.Snapshots {
			if err := f(&Snapshot{catalog.SnapshotID{Family: ns, Number: row.ID}, row}); err != nil {
				return err
			}
		}
		if after = p.Next; !p.More {
			return nil
		}
	}
}

// OwnsSome reports whether a user owns volumes or snapshots.
func (s *Service) OwnsSome(ctx context.Context, user string) (bool, error) {
	for _, state := range []machine.VolumeState{machine.VolumeActive, machine.VolumeRecoverable} {
		for _, err := range s.Volumes(ctx, user, state, catalog.VolumeID{}) {
			return err == nil, err
		}
	}
	for _, err := range s.Snapshots(ctx, user, false, catalog.SnapshotID{}) {
		return err == nil, err
	}
	return false, nil
}

// abreast is how many families are asked at a time.
const abreast = 16

// inFamilies lists what f finds in the families of a user, from one on.
func inFamilies[T any](ctx context.Context, s *Service, who string, shared bool, from store.NS, f func(context.Context, store.NS) ([]T, error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		all, err := s.catalog.Families(ctx, who, shared)
		first, _ := slices.BinarySearch(all, from)
		for some := range slices.Chunk(all[first:], abreast) {
			var list []T
			if list, err = together(ctx, some, f); err != nil {
				break
			}
			for _, x := range list {
				if !yield(x, nil) {
					return
				}
			}
		}
		if err != nil {
			yield(*new(T), err)
		}
	}
}

// together calls f for some families at the same time and joins what it finds. A
// family that is gone by now has nothing.
func together[T any](ctx context.Context, some []store.NS, f func(context.Context, store.NS) ([]T, error)) ([]T, error) {
	lists, errs := make([][]T, len(some)), make([]error, len(some))
	var wg sync.WaitGroup
	for i, ns := range some {
		wg.Go(func() {
			if lists[i], errs[i] = f(ctx, ns); store.Is(errs[i], store.KindNotFound) {
				errs[i] = nil
			}
		})
	}
	wg.Wait()
	return slices.Concat(lists...), errors.Join(errs...)
}
