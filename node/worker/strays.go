package worker

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// share is what a disk has of a placement group.
type share struct {
	disk placement.DiskID
	pg   placement.PGID
}

// sweep is how far the eviction from a share is under a generation of the row.
type sweep struct {
	gen   uint32
	since time.Time // when the generation was seen first
	done  bool
}

// evict drops the shards of a group's slots that are not this disk's any more, a
// quarter of an hour after the row changed, for the sake of readers that go by an
// older one. A disk that is in the row may have had another slot before. Its list is
// long, so once that had no stray it is not read again for this generation.
func (w *Worker) evict(ctx context.Context, topo *placement.Topology, id placement.DiskID, d *disk.Disk, pg *placement.PG) error {
	s := w.sweeps[share{id, pg.ID}]
	if s == nil || s.gen != pg.Gen {
		w.sweeps[share{id, pg.ID}] = &sweep{gen: pg.Gen, since: w.cfg.Clock()}
		return nil
	}
	if s.done || w.cfg.Clock().Sub(s.since) <= graceTime {
		return nil
	}
	var before store.BlobID
	found := 0
	err := each(ctx, d, pg.ID, func(page []disk.Entry) error {
		strays := slices.DeleteFunc(slices.Clone(page), func(e disk.Entry) bool { return pg.Needs(id, e.Index) })
		found += len(strays)
		err := w.drop(ctx, topo, d, pg, before, strays)
		before = page[len(page)-1].Blob
		return err
	})
	s.done = err == nil && found == 0 && pg.Has(id)
	return err
}

// drop evicts strays, which follow the blob before. What its holder does not have is
// brought there first: a disk that was given up while it was away may come back with
// the last shard of a blob (invariant 17).
func (w *Worker) drop(ctx context.Context, topo *placement.Topology, d *disk.Disk, pg *placement.PG, before store.BlobID, page []disk.Entry) error {
	if len(page) == 0 {
		return nil
	}
	if err := w.bringHome(ctx, topo, d, pg, before, page); err != nil {
		return err
	}
	ids, err := w.dispensable(ctx, topo, d, pg, before, page)
	if err != nil {
		return err
	}
	if row := w.cfg.Root.View().PG(pg.ID); row == nil || row.Gen != pg.Gen {
		return nil // it changed meanwhile: the next pass looks again
	}
	if w.onHold() {
		return nil
	}
	return d.Evict(ctx, uint32(pg.ID), pg.Gen, ids)
}

// bringHome writes those shards of a page to their holders that these do not
// have. The page follows the blob before. Damaged ones stay away, as do those of
// released blobs and of an earlier encoding.
func (w *Worker) bringHome(ctx context.Context, topo *placement.Topology, d *disk.Disk, pg *placement.PG, before store.BlobID, page []disk.Entry) error {
	has := map[int]map[store.BlobID]disk.State{} // by slot
	for _, e := range page {
		slot, current := pg.Slot(e.Index)
		if e.State != disk.Present || !current {
			continue
		}
		if has[slot] == nil {
			list, err := w.listHolder(ctx, topo, pg, slot, before, page[len(page)-1].Blob)
			if err != nil {
				return err
			}
			has[slot] = list
		}
		wanted, err := w.readyHolder(ctx, topo, d, pg.Holders[slot], e.ShardID, has[slot][e.Blob])
		if err != nil {
			return err
		}
		if !wanted {
			continue
		}
		w.cfg.Logger.Info("a stray shard goes home", "pg", pg.ID, "shard", e.ShardID, "disk", pg.Holders[slot])
		if err := w.send(ctx, topo, d, pg, e.ShardID); err != nil {
			return err
		}
	}
	return nil
}

// readyHolder reports whether a stray must be written to its holder, where it has the given state.
// It drops the holder's tombstone of a blob that is still needed.
func (w *Worker) readyHolder(ctx context.Context, topo *placement.Topology, d *disk.Disk, holder placement.DiskID, id disk.ShardID, state disk.State) (wanted bool, err error) {
	if state != disk.Deleted {
		return state != disk.Present, nil
	}
	released, err := w.released(ctx, d, id, state)
	if err != nil || released {
		return false, err
	}
	node, _ := topo.NodeOf(holder)
	return true, w.cfg.Data.DropTombstone(ctx, node.ID, holder, id.Blob)
}

// listHolder returns the blobs behind one and up to another of which a slot's holder
// has the shard or a tombstone.
func (w *Worker) listHolder(ctx context.Context, topo *placement.Topology, pg *placement.PG, slot int, after, last store.BlobID) (map[store.BlobID]disk.State, error) {
	holder := pg.Holders[slot]
	node, ok := topo.NodeOf(holder)
	if !ok {
		return nil, store.Errorf(store.KindUnavailable, "evict shards", "disk %d is not in the map", holder)
	}
	out := map[store.BlobID]disk.State{}
	for more := true; more && bytes.Compare(after[:], last[:]) < 0; {
		var page []disk.Entry
		var err error
		page, more, err = w.cfg.Data.List(ctx, node.ID, holder, pg.ID, after, listPage)
		if err != nil {
			return nil, err
		}
		for _, e := range page {
			if e.State == disk.Deleted || e.State == disk.Present && e.Index == pg.Encoding.Index(slot) {
				out[e.Blob] = e.State
			}
			after = e.Blob
		}
	}
	return out, nil
}

// send copies a shard of a local disk to its holder.
func (w *Worker) send(ctx context.Context, topo *placement.Topology, d *disk.Disk, pg *placement.PG, id disk.ShardID) error {
	sh, _, err := d.Describe(id)
	if err != nil {
		return unlessGone(err)
	}
	data, crc, err := d.Read(ctx, id, 0, -1)
	if err != nil {
		return unlessGone(err)
	}
	defer arena.Put(data)
	slot, _ := pg.Slot(id.Index)
	holder := pg.Holders[slot]
	node, _ := topo.NodeOf(holder)
	return w.cfg.Data.Write(ctx, node.ID, holder, sh, pg.Gen, data, crc)
}

// unlessGone drops the error of a shard that is of no use to anyone.
func unlessGone(err error) error {
	if store.Is(err, store.KindNotFound) || store.Is(err, store.KindCorrupt) {
		return nil
	}
	return err
}
