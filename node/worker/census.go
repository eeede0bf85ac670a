package worker

import (
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

// maxCensus bounds the blobs that a census keeps in memory.
const maxCensus = 1 << 20

// Census asks the owner of every blob on the node's disks, so it is for test clusters: it
// fails with KindTooLarge above a million blobs. It changes nothing.
func (w *Worker) Census(ctx context.Context) (c client.OrphanCensus, err error) {
	stored, queued := blobSet{}, blobSet{}
	for _, d := range w.cfg.Local.ByID() {
		for _, pg := range w.cfg.Root.View().PGs() {
			if err := each(ctx, d, pg.ID, stored.addShards); err != nil {
				return c, err
			}
		}
	}
	for _, g := range w.cfg.Meta.Groups() {
		if !slices.Contains(w.cfg.Root.View().GroupNodes(uint32(g.ID())), w.cfg.Fabric.Self()) {
			continue // the rows of a replica that was removed stand still
		}
		if err := queued.addQueue(g); err != nil {
			return c, err
		}
	}
	for blob := range queued {
		c.Queued = append(c.Queued, blob.String())
		delete(stored, blob)
	}
	c.Unreferenced, err = w.unreferenced(ctx, stored)
	return c, err
}

// censusCalls is how many blobs are asked about at a time. It is small because all nodes
// count at once, and the query for a pack makes a leader look up each of its members.
const censusCalls = 2

func (w *Worker) unreferenced(ctx context.Context, blobs blobSet) (names []string, err error) {
	var mu sync.Mutex
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(censusCalls)
	for blob := range blobs {
		g.Go(func() error {
			used, err := w.referenced(ctx, blob)
			mu.Lock()
			defer mu.Unlock()
			if err == nil && !used {
				names = append(names, blob.String())
			}
			return err
		})
	}
	err = g.Wait()
	return names, err
}

// referenced tells whether a row names a blob. One that tells no owner counts as
// unreferenced, so that a count errs upwards.
func (w *Worker) referenced(ctx context.Context, blob store.BlobID) (bool, error) {
	o, err := w.cfg.Blobs.Owner(ctx, blob)
	if err != nil {
		return false, ctx.Err()
	}
	used, err := w.cfg.Rows.Used(ctx, o.NS, o.Key, []store.BlobID{blob})
	return err == nil && used[0], err
}

type blobSet map[store.BlobID]bool

func (s blobSet) add(blob store.BlobID) error {
	if s[blob] = true; len(s) > maxCensus {
		return store.Errorf(store.KindTooLarge, "count orphans", "the node has more than %d blobs", maxCensus)
	}
	return nil
}

func (s blobSet) addShards(page []disk.Entry) error {
	for _, e := range page {
		if err := s.add(e.Blob); err != nil {
			return err
		}
	}
	return nil
}

func (s blobSet) addQueue(g *raftgroup.Group) error {
	snap, err := g.ReadLocal()
	if err != nil {
		return err
	}
	defer snap.Close()
	for r, err := range meta.Deletions(snap, ^uint32(0)-1) {
		if err == nil {
			err = s.add(r.Blob.Stored())
		}
		if err != nil {
			return err
		}
	}
	return nil
}
