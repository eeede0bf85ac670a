package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// orphanAge is how old a blob must be before its owner is asked whether it is
// dead; the owner's group decides by its own time.
const orphanAge = 24 * time.Hour

// scanInterval is how often a group is looked through for orphans.
const scanInterval = 24 * time.Hour

// diskPass looks through the shards on this node's disks: for orphans where
// this node is the first live holder, and for shards that belong elsewhere.
func (w *Worker) diskPass(ctx context.Context) (complete bool) {
	failed := map[string]error{}
	defer w.passes.Note(failed)
	if w.cfg.HoldScans != nil {
		if err := w.cfg.HoldScans(); err != nil {
			w.orphanScan.SetError(err)
			return false
		}
	}
	if err := w.cfg.Root.Sync(ctx); err != nil {
		w.orphanScan.SetError(err)
		failed[""] = err
		return false // an old map is no ground to delete anything
	}
	topo, err := w.cfg.Root.View().Topology()
	if err != nil {
		return false
	}
	complete = true
	local := w.cfg.Local.ByID()
	w.countScans(topo, local)
	for _, pg := range w.cfg.Root.View().PGs() {
		for id, d := range local {
			if ctx.Err() != nil {
				return false
			}
			err := w.evict(ctx, topo, id, d, pg)
			if u, waits := w.unread[pg.ID]; waits && !w.onHold() {
				err = errors.Join(err, w.deleteUnread(ctx, topo, pg, u))
			}
			if _, waits := w.unread[pg.ID]; !waits && pg.Has(id) && w.firstLive(topo, pg) == id && !w.onHold() {
				err = errors.Join(err, w.daily(pg.ID, func() error { return w.scanned(w.collectOrphans(ctx, topo, pg)) }))
			}
			if err != nil && ctx.Err() == nil {
				w.cfg.Logger.Warn("disk pass", "disk", id, "pg", pg.ID, "err", err)
				failed[fmt.Sprint("disk ", id)] = err
				complete = false
			}
		}
	}
	maps.DeleteFunc(w.unread, func(id placement.PGID, _ unreferenced) bool { return w.cfg.Root.View().PG(id) == nil })
	return complete && len(w.unread) == 0
}

// daily looks a group through for orphans if the last scan that succeeded began
// scanInterval ago. It is the beginning that counts: what came of age during a scan
// was too young for it. A restart scans anew.
func (w *Worker) daily(pg placement.PGID, scan func() error) error {
	began := w.cfg.Clock()
	w.mu.Lock()
	last := w.scans[pg]
	w.mu.Unlock()
	if began.Sub(last) < scanInterval {
		return nil
	}
	if err := scan(); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.scans[pg] = began
	return nil
}

// firstLive returns the first holder of a group whose node answers. This node does,
// whatever it last heard of itself: the others may know already that it is back.
func (w *Worker) firstLive(topo *placement.Topology, pg *placement.PG) placement.DiskID {
	for _, d := range pg.Holders {
		if node, ok := topo.NodeOf(d); ok {
			if state, _ := w.cfg.Root.Live().Node(node.ID); state == root.Up || node.ID == w.cfg.Fabric.Self() {
				return d
			}
		}
	}
	return 0
}

// each calls f with every page of a group's shards on a local disk.
func each(ctx context.Context, d *disk.Disk, pg placement.PGID, f func([]disk.Entry) error) error {
	var after store.BlobID
	for {
		page, more, err := d.List(ctx, uint32(pg), after, 1000, false)
		if err != nil || len(page) == 0 {
			return err
		}
		if err := f(page); err != nil || !more {
			return err
		}
		after = page[len(page)-1].Blob
	}
}

// collectOrphans looks at all that is listed for a group. Of the old blobs
// the owners are asked: without an entry in the log first, as nearly all are
// referred to, and then, before anything is deleted, with one. What is proven dead goes
// also if the scan is not complete, which is an error.
func (w *Worker) collectOrphans(ctx context.Context, topo *placement.Topology, pg *placement.PG) error {
	era := w.cfg.Root.View().Cluster().Era
	old, unlisted := w.listGroup(ctx, topo, pg)
	dead, err := w.deadOf(ctx, old)
	return errors.Join(unlisted, err, w.deleteUnread(ctx, topo, pg, unreferenced{dead, time.Now(), w.cfg.Clock().Add(maxHorizon), era}))
}

// listGroup returns the blobs of which a shard is listed and that are old enough
// to be orphans. Tombstones do not count: a restore or a recovery may have discarded the deletion.
// Disks that do not answer are left out; that is an error if they should.
func (w *Worker) listGroup(ctx context.Context, topo *placement.Topology, pg *placement.PG) (old map[store.BlobID]bool, failed error) {
	limit := store.TimeOf(w.cfg.Clock().Add(-orphanAge)).CreatedSeconds()
	old = map[store.BlobID]bool{}
	for _, d := range pg.Holders {
		node, ok := topo.NodeOf(d)
		var after store.BlobID
		for more := ok; more && ctx.Err() == nil; {
			var page []disk.Entry
			var err error
			page, more, err = w.cfg.Data.List(ctx, node.ID, d, pg.ID, after, listPage)
			if err != nil || len(page) == 0 {
				failed = cmp.Or(failed, w.unlessAway(d, err))
				break
			}
			for _, e := range page {
				if e.State != disk.Deleted && int64(e.Blob.Created()) < limit {
					old[e.Blob] = true
				}
			}
			after = page[len(page)-1].Blob
		}
	}
	return old, cmp.Or(ctx.Err(), failed)
}

// unlessAway drops the error of a disk that is known to be away: its turn comes with a
// later scan.
func (w *Worker) unlessAway(d placement.DiskID, err error) error {
	if err == nil || !w.counted(d) || !w.answers(d) {
		return nil
	}
	return fmt.Errorf("disk %d: %w", d, err)
}

// listPage is how many shards are asked of a disk at a time.
const listPage = 2000

// deadOf returns those of the old blobs of which their owner says that
// they are dead. A blob that tells no owner is kept: repair
// replaces its damaged shards first. Those that it returns with an error are dead too.
func (w *Worker) deadOf(ctx context.Context, old map[store.BlobID]bool) (dead []store.BlobID, failed error) {
	type owner struct {
		ns  store.NS
		key string
	}
	byOwner, sparse := map[owner][]store.BlobID{}, &packer{w: w}
	for blob := range old {
		o, err := w.cfg.Blobs.Owner(ctx, blob)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err == nil && o.NS == store.PackNS {
			failed = cmp.Or(w.examine(ctx, blob, sparse, false), failed)
		} else if err == nil {
			key := owner{o.NS, string(o.Key)}
			byOwner[key] = append(byOwner[key], blob)
		} else if !store.Is(err, store.KindNotFound) && !store.Is(err, store.KindCorrupt) {
			failed = err
		}
	}
	failed = cmp.Or(sparse.flush(ctx, 0), failed)
	for o, blobs := range byOwner {
		for batch := range slices.Chunk(blobs, deleteBatch) {
			more, err := w.deadAmong(ctx, o.ns, []byte(o.key), batch)
			if err != nil {
				return dead, err
			}
			dead = append(dead, more...)
		}
	}
	return dead, failed
}

// deadAmong asks the owner of some blobs which of them it does not refer to, and
// then, in its log, which of those are dead.
func (w *Worker) deadAmong(ctx context.Context, ns store.NS, key []byte, blobs []store.BlobID) (dead []store.BlobID, err error) {
	used, err := w.cfg.Rows.Used(ctx, ns, key, blobs)
	if err != nil {
		return nil, err
	}
	for i, blob := range blobs {
		if used[i] {
			continue
		}
		isDead, _, err := w.cfg.Rows.Resolve(ctx, ns, key, blob)
		if err != nil {
			return nil, err
		}
		if isDead {
			dead = append(dead, blob)
		}
	}
	return dead, nil
}

// deleteOrphans deletes dead blobs at every disk of their group. A disk that is
// away keeps its shards until a later scan finds them.
func (w *Worker) deleteOrphans(ctx context.Context, topo *placement.Topology, pg *placement.PG, dead []store.BlobID) (failed error) {
	w.cfg.Logger.Info("orphans deleted", "pg", pg.ID, "blobs", len(dead))
	for _, d := range slices.Concat(pg.Holders, pg.Sources()) {
		w.cfg.Killpoint.At("orphan/dead")
		if err := w.deleteAtDisk(ctx, topo, d, dead); err != nil {
			w.cfg.Logger.Warn("orphans kept", "disk", d, "err", err)
			failed = cmp.Or(failed, w.unlessAway(d, err))
		}
	}
	return cmp.Or(ctx.Err(), failed)
}
