package expire

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/store"
)

const (
	// blobMargin is how much older than the newest point a blob must be to be deleted. No blob gains
	// its first reference after 12 hours, so no later point can need one that is this old and unlisted.
	blobMargin = 24 * time.Hour

	deletesAtOnce = 8
	// noSize is expected of a marked object, so that it stays but does not count as present.
	noSize = target.MaxObject + 1
)

// Outcome is what [Points] has found, each list in order.
type Outcome struct {
	Kept, Expired []archive.PointID
	// Vanished are known points that the rule would keep, and that somebody else has deleted.
	Vanished []archive.PointID
}

// Points deletes the manifests that a rule does not keep. known are points that should exist, even
// if the listing omits them.
func Points(ctx context.Context, a archive.Archive, rule Rule, known []archive.PointID) (o Outcome, _ error) {
	all, err := a.PointIDs(ctx)
	if err != nil {
		return o, err
	}
	for _, id := range known {
		if slices.Contains(all, id) {
			continue
		}
		_, err := a.Store.Size(ctx, a.PointName(id))
		if err == nil {
			all = append(all, id)
		} else if !store.Is(err, store.KindNotFound) {
			return o, err
		}
	}
	wanted, _ := rule.Split(slices.Compact(slices.Sorted(slices.Values(slices.Concat(all, known)))))
	o.Vanished = slices.DeleteFunc(wanted, func(id archive.PointID) bool { return slices.Contains(all, id) })
	slices.Sort(all)
	o.Expired, err = expiredAmong(ctx, a, rule, slices.Clone(all))
	if err != nil {
		return o, err
	}
	o.Kept = slices.DeleteFunc(all, func(id archive.PointID) bool { return slices.Contains(o.Expired, id) })
	for _, id := range o.Expired {
		if err := a.Store.Delete(ctx, a.PointName(id)); err != nil {
			return o, err
		}
	}
	return o, nil
}

// expiredAmong applies a rule so that no point expires in favor of a damaged manifest. That stays
// too, and [Sweep] names it.
func expiredAmong(ctx context.Context, a archive.Archive, rule Rule, ids []archive.PointID) ([]archive.PointID, error) {
	kept, expired := rule.Split(ids)
	if len(expired) == 0 {
		return nil, nil
	}
	for _, id := range kept {
		_, err := a.Point(ctx, id)
		if archive.DamageOf(err) != nil {
			return expiredAmong(ctx, a, rule, slices.DeleteFunc(ids, func(other archive.PointID) bool { return other == id }))
		}
		if err != nil {
			return nil, err
		}
	}
	return expired, nil
}

// Sweep deletes the objects that none of the kept points needs. Those are in order. It returns how
// many objects they need that the target does not list with their size, or that have a mark.
func Sweep(ctx context.Context, a archive.Archive, kept []archive.PointID, meter *record.Meter) (missing int, _ error) {
	if len(kept) == 0 {
		return 0, nil
	}
	meter.Begin("deleting expired objects", 0)
	inventory := a.NewInventory()
	for _, id := range kept {
		if err := add(ctx, a, inventory, id); err != nil {
			return 0, fmt.Errorf("no space is freed until point %s is readable, has expired, or %s is deleted: %w", id, a.Store.Where(a.PointName(id)), err)
		}
	}
	deletes, within := errgroup.WithContext(ctx)
	deletes.SetLimit(deletesAtOnce)
	missing, err := eachGarbage(within, a, inventory, kept[len(kept)-1], func(name string, size int64) {
		meter.Add(1, size)
		deletes.Go(func() error { return a.Store.Delete(within, name) })
	})
	if err := cmp.Or(deletes.Wait(), err); err != nil {
		return 0, err
	}
	return missing, dropMarks(ctx, a)
}

// dropMarks deletes the marks of objects that no longer exist.
func dropMarks(ctx context.Context, a archive.Archive) error {
	marks := a.Marks().Folder
	return a.Store.List(ctx, marks+"/", func(mark string, _ int64) error {
		_, err := a.Store.Size(ctx, a.Folder+strings.TrimPrefix(mark, marks))
		if store.Is(err, store.KindNotFound) {
			return a.Store.Delete(ctx, mark)
		}
		return err
	})
}

func add(ctx context.Context, a archive.Archive, inventory *archive.Inventory, id archive.PointID) error {
	p, err := a.Point(ctx, id)
	if err != nil {
		return err
	}
	for _, t := range p.Tables() {
		if err := inventory.Add(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

func eachGarbage(ctx context.Context, a archive.Archive, inventory *archive.Inventory, newest archive.PointID, visit func(name string, size int64)) (missing int, _ error) {
	before := store.TimeOf(newest.Time().Add(-blobMargin)).CreatedSeconds()
	for _, part := range inventory.Parts() {
		needed, err := inventory.Needed(ctx, part, func(err error) error { return err })
		if err != nil {
			return 0, fmt.Errorf("no space is freed while a kept point has an unreadable list; `cairn offsite verify --point` tells which: %w", err)
		}
		err = a.Marks().ListBlobs(ctx, part, func(id store.BlobID, _ string, _ int64) error {
			if needed[id] != 0 {
				needed[id] = noSize
			}
			return nil
		})
		if err != nil {
			return 0, err
		}
		missing += len(needed)
		err = a.ListBlobs(ctx, part, func(id store.BlobID, name string, size int64) error {
			if needed[id] == 0 && int64(id.Created()) < before {
				visit(name, size)
			} else if size > 0 && int64(needed[id]) == size && name == a.BlobName(id) {
				missing--
			}
			return nil
		})
		if err != nil {
			return 0, err
		}
	}
	missing += len(inventory.Pages)
	err := a.Store.List(ctx, a.Marks().PagePrefix(), func(name string, _ int64) error {
		if page := path.Base(name); inventory.Pages[page] != 0 {
			inventory.Pages[page] = noSize
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	err = a.Store.List(ctx, a.PagePrefix(), func(name string, size int64) error {
		switch page := path.Base(name); {
		case inventory.Pages[page] != 0:
			if inventory.Pages[page] == size {
				missing--
			}
		case page < string(newest): // the pages of later runs are named after the newest point, or a later one
			visit(name, size)
		}
		return nil
	})
	return missing, err
}
