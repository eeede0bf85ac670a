package worker

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/space"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxWatched is how many rows of a delete queue one pass of early reclaiming looks at.
	maxWatched = 8 * deleteBatch
	// maxStall is how long reclaiming may make no progress before writers stop waiting for it.
	maxStall = 30 * time.Second
	// freedFor is how long deleted blobs still count as reclaimable: a survey may have
	// measured their disks before the deletion.
	freedFor = 2 * time.Second
)

// reclaiming is the state of early reclaiming in one group. A value is never changed
// once it is in Worker.early.
type reclaiming struct {
	dead    map[store.BlobID]time.Time // when each blob was first seen in the queue, monotonic
	needed  map[store.BlobID]bool      // by narrowed reads
	kept    uint64                     // payload bytes of the queued blobs in needed
	waiting time.Time                  // since when the oldest blob in dead waits; zero: none does
	freed   time.Time                  // when blobs were last deleted
}

// readsOfPass asks for the cluster's reads once for all groups of a pass.
func (w *Worker) readsOfPass(ctx context.Context) func() (space.Reads, error) {
	ask := sync.OnceValues(func() (space.Reads, error) { return w.cfg.Space.Reads(ctx) })
	// The other groups wait on a channel. Waiting for the Once's mutex would stop simulated time.
	turn := make(chan struct{}, 1)
	return func() (space.Reads, error) {
		turn <- struct{}{}
		defer func() { <-turn }()
		return ask()
	}
}

// reclaimEarly deletes queued blobs before they are due if space is short. A blob goes
// once every read that began before this leader first saw its row has ended or has
// been narrowed to other blobs.
func (w *Worker) reclaimEarly(ctx context.Context, g *raftgroup.Group, s *GroupStats, running func() (space.Reads, error)) error {
	last := w.reclaimingOf(g.ID())
	next := reclaiming{freed: last.freed}
	defer func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.early[g.ID()] = next
	}()
	if w.cfg.Space == nil || w.onHold() {
		return nil
	}
	if first, err := queued(g, nil, 1); len(first) == 0 || !w.cfg.Space.Space(ctx, 0, capacity.Recent).Short {
		return err
	}
	reads, readsErr := running()
	if readsErr != nil {
		reads.Blobs = last.needed // and the zero watermark keeps everything
	}
	next.needed = reads.Blobs
	next.dead = map[store.BlobID]time.Time{}
	rows, err := queued(g, func(r meta.Deletion) bool {
		if reads.Blobs[r.Blob.Stored()] {
			next.kept += uint64(r.Bytes)
		}
		return reads.Blobs[r.Blob.Stored()]
	}, maxWatched)
	if err != nil {
		return err
	}
	now := time.Now() // after the rows were read
	var free []meta.Deletion
	for _, r := range rows {
		since, ok := last.dead[r.Blob]
		if !ok {
			since = now
		}
		next.dead[r.Blob] = since
		if next.waiting.IsZero() || since.Before(next.waiting) {
			next.waiting = since
		}
		if since.Before(reads.Watermark) {
			free = append(free, r)
		}
	}
	for batch := range slices.Chunk(free, deleteBatch) {
		if err := w.endRows(ctx, g, s, batch, true); err != nil {
			return err
		}
		next.freed = time.Now()
	}
	return readsErr
}

func (w *Worker) reclaimingOf(id raftgroup.GroupID) reclaiming {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.early[id]
}

// queued returns the first rows of a delete queue, due or not, that skip does not reject.
func queued(g *raftgroup.Group, skip func(meta.Deletion) bool, most int) (rows []meta.Deletion, err error) {
	snap, err := g.ReadLocal()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	for r, err := range meta.Deletions(snap, ^uint32(0)-1) {
		if err != nil {
			return nil, err
		}
		if skip != nil && skip(r) {
			continue
		}
		rows = append(rows, r)
		if len(rows) == most {
			break
		}
	}
	return rows, nil
}

// Reclaimable returns about how many bytes of payload the groups that this node leads
// delete within seconds if space is short. Writers wait while it is not 0, so blobs that
// reads keep, and queues that make no progress, do not count.
func (w *Worker) Reclaimable() (bytes uint64) {
	if w.onHold() {
		return 0
	}
	for _, g := range w.cfg.Meta.Groups() {
		if !g.IsLeader() {
			continue
		}
		w.mu.Lock()
		r, counted := w.early[g.ID()], w.counts[g.ID()].bytes
		w.mu.Unlock()
		if time.Since(r.freed) < freedFor {
			bytes++
		} else if !r.waiting.IsZero() && time.Since(r.waiting) > maxStall && time.Since(r.freed) > maxStall {
			continue
		}
		// The count is a pass old, and a blob that has just died must not be missed.
		first, err := queued(g, func(d meta.Deletion) bool { return r.needed[d.Blob.Stored()] }, 1)
		if err == nil && len(first) > 0 {
			bytes += max(counted-min(r.kept, counted), uint64(first[0].Bytes))
		}
	}
	return bytes
}
