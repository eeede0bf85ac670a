package worker

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const (
	// looseAge is how old a small blob is when it is packed. Many are deleted before.
	looseAge = 10 * time.Minute
	// minPack is the least that is worth a pack: the padding of its shards is then a few percent.
	minPack = 2 * store.SmallBlob
	// loosePage is how many blobs are looked at between two rests.
	loosePage = 128
)

// looseScan is how far the search for loose blobs, the small ones that are kept as copies, has come. It is
// owned by loosePass, and begins anew after an error and each scanInterval.
type looseScan struct {
	packer
	began time.Time
	after map[placement.PGID]store.BlobID
}

// loosePass packs the loose blobs of the placement groups of which this node is the first live holder.
func (w *Worker) loosePass(ctx context.Context) (complete bool) {
	view := w.cfg.Root.View()
	topo, err := view.Topology()
	task := retry.Track(w.cfg.Retries, "packing", "")
	if err != nil || w.onHold() || !coded(view.Policies()) {
		task.Note(err)
		return err == nil
	}
	if !w.cfg.Blobs.CanRepack(false) {
		task.Done()
		return false
	}
	s := &w.loose
	if w.cfg.Clock().Sub(s.began) >= scanInterval {
		*s = looseScan{packer{w: w}, w.cfg.Clock(), map[placement.PGID]store.BlobID{}}
	}
	local := w.cfg.Local.ByID()
	for _, pg := range view.PGs() {
		if p := view.Policy(pg.Policy); p != nil && p.K == 1 && err == nil {
			if d := local[w.firstLive(topo, pg)]; d != nil {
				err = s.scan(ctx, d, pg.ID)
			}
		}
	}
	if err == nil {
		err = s.flush(ctx, minPack)
	}
	task.Note(err)
	if err != nil {
		w.cfg.Logger.Debug("packing", "err", err)
		s.began = time.Time{}
	}
	return err == nil
}

// coded reports whether a pack would be stored in an erasure code.
func coded(policies []placement.Policy) bool {
	p, ok := placement.Select(policies, store.ClassStandard, store.MaxPack)
	return ok && p.K > 1
}

// scan goes on in one placement group. It works half of the time.
func (s *looseScan) scan(ctx context.Context, d *disk.Disk, pg placement.PGID) error {
	limit := store.TimeOf(s.w.cfg.Clock().Add(-looseAge)).CreatedSeconds()
	for {
		began := time.Now()
		page, more, err := d.List(ctx, uint32(pg), s.after[pg], loosePage, false)
		for len(page) > 0 && int64(page[len(page)-1].Blob.Created()) >= limit {
			page, more = page[:len(page)-1], false
		}
		if err != nil || len(page) == 0 {
			return err
		}
		if err := s.take(ctx, d, page); err != nil {
			return err
		}
		s.after[pg] = page[len(page)-1].Blob
		if err := retry.Sleep(ctx, time.Since(began)); err != nil || !more {
			return err
		}
	}
}

// take gives the packer what is live of some shards.
func (s *looseScan) take(ctx context.Context, d *disk.Disk, page []disk.Entry) error {
	var blobs []store.Owned
	for _, e := range page {
		switch sh, _, err := d.Describe(e.ShardID); {
		case err != nil || sh.BlobLen >= store.SmallBlob: // the next scan comes by again
		case sh.Owner.NS == store.PackNS:
			if err := s.w.examine(ctx, e.Blob, &s.packer, true); err != nil {
				return err
			}
		case s.w.cfg.Repackers[sh.Owner.NS.Kind()] != nil:
			blobs = append(blobs, store.Owned{Owner: sh.Owner, Blob: e.Blob, Len: sh.BlobLen})
		}
	}
	asking, cancel := context.WithTimeout(ctx, repackTimeout)
	defer cancel()
	statuses, err := s.w.cfg.Rows.BlobStatuses(asking, blobs)
	if err != nil {
		return err
	}
	return s.addMovable(ctx, blobs, statuses)
}
