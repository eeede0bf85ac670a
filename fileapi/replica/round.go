package replica

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// atOnce is how many chunks of a page are copied at the same time.
const atOnce = 4

// copying is a worker with a filesystem and its replica. Their data is sealed if they are
// encrypted.
type copying struct {
	*Replicator
	from, to catalog.Contents
}

// round copies what is missing of a round, from where the replica is, and reveals it.
func (r *Replicator) round(ctx context.Context, f, replica *catalog.Filesystem, now *machine.Replica) (err error) {
	c := &copying{Replicator: r}
	if c.from, err = r.files.Open(ctx, f, r.blobs, r.keys); err != nil {
		return err
	}
	if c.to, err = r.files.Open(ctx, replica, r.blobs, r.keys); err != nil {
		return err
	}
	if !now.Complete {
		s, err := c.from.Rows.Next(ctx, &machine.Next{Copied: now.Copied})
		if err != nil {
			return err
		}
		for !now.Complete {
			began := time.Now()
			if now, err = c.page(ctx, now, s); err != nil {
				return err
			}
			if !now.Complete {
				c.rest(ctx, time.Since(began))
			}
		}
	}
	return c.to.Rows.Reveal(ctx, &machine.Reveal{Round: now.Round})
}

// page copies the next page of a snapshot.
func (c *copying) page(ctx context.Context, now *machine.Replica, s *machine.Snapshot) (*machine.Replica, error) {
	defer c.blobs.Reading()()
	ctx = capacity.WithoutWaiting(ctx)
	p, err := c.from.Rows.Changes(ctx, s.ID, now.Copied, now.Next, machine.MaxChanges)
	if err != nil {
		return nil, err
	}
	placed := make([]store.Placed, len(p.Chunks))
	g, part := errgroup.WithContext(ctx)
	g.SetLimit(atOnce)
	for i := range p.Chunks {
		g.Go(func() (err error) {
			placed[i], err = c.chunk(part, &p.Chunks[i])
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	x := &machine.Receive{Round: s.ID, Taken: s.Taken, From: now.Next, Page: p}
	for _, b := range placed {
		if b.Len > 0 {
			x.Blobs = append(x.Blobs, b)
		}
	}
	return c.to.Rows.Receive(ctx, x)
}

// chunk copies what a chunk has in blobs to one that is the replica's. There is none if all is
// in rows.
func (c *copying) chunk(ctx context.Context, k *machine.ChangedChunk) (placed store.Placed, err error) {
	for i := range k.Extents {
		if e := &k.Extents[i]; e.Blob.Len == 0 {
			if err := c.small(e); err != nil {
				return placed, err
			}
		}
	}
	size := catalog.InBlobs(k.Extents)
	if size == 0 {
		return placed, nil
	}
	data := c.blobs.Buffer(size)
	defer c.blobs.FreeBuffer(data)
	if err := c.from.Read(ctx, k.Extents, data); err != nil {
		return placed, err
	}
	if placed, err = c.to.Data.Put(ctx, c.to.Rows.Owner(k.Ino), store.ClassStandard, data); err != nil {
		return placed, err
	}
	at := uint32(0)
	for i := range k.Extents {
		if e := &k.Extents[i]; e.Blob.Len > 0 {
			e.Blob, e.At = placed.Ref, at
			at += e.Len
		}
	}
	return placed, nil
}

// small seals bytes that are in a row for the replica.
func (c *copying) small(e *machine.Extent) error {
	plain := make([]byte, e.Len)
	err := c.from.Data.OpenSmall(plain, e.Data, int(e.At))
	e.Data, e.At = c.to.Data.SealSmall(plain), 0
	return err
}
