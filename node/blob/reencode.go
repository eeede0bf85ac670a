package blob

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// ErrTombstone means that a disk of the target has deleted the blob, and rejects its shard.
var ErrTombstone = errors.New("a disk has a tombstone of the blob")

// Reencode reads a blob as the row says and writes it to the row's target. When it returns
// nil, every shard is fsynced; written is their bytes. It may be
// repeated. [store.KindNotFound] and [store.KindCorrupt] mean that all holders answered and
// the blob cannot be decoded.
func (c *Client) Reencode(ctx context.Context, pg *placement.PG, id store.BlobID) (written int, err error) {
	g, err := c.getIn(pg, store.Ref{Blob: id})
	if err != nil {
		return 0, err
	}
	sh, err := g.describe(ctx)
	if err != nil {
		return 0, err
	}
	if sh.BlobLen == 0 || sh.BlobLen > store.MaxBlob {
		return 0, store.Errorf(store.KindInternal, "re-encode blob", "a shard says that %s has %d bytes", id, sh.BlobLen)
	}
	got, err := g.read(ctx, 0, int(sh.BlobLen))
	if err != nil {
		return 0, err
	}
	payload := Buffer(got.Len())[:0]
	defer FreeBuffer(payload)
	for _, part := range got.Parts() {
		payload = append(payload, part...)
	}
	got.Release()
	if written, err = c.writeTarget(ctx, g, sh, payload); err != nil {
		return 0, store.Errorf(store.KindUnavailable, "re-encode blob", "%s: %w", id, err)
	}
	return written, nil
}

// writeTarget needs all shards: no receipt is committed that could carry a debt.
func (c *Client) writeTarget(ctx context.Context, g *getJob, old disk.Shard, payload []byte) (int, error) {
	target := g.pg.Target
	p := c.view.Policy(target.Policy)
	if p == nil || p.N() != len(target.Holders) {
		return 0, fmt.Errorf("the map has no policy %d of %d shards", target.Policy, len(target.Holders))
	}
	shards, bufs, err := c.cut(*p, payload)
	for _, b := range bufs {
		defer FreeBuffer(b)
	}
	if err != nil {
		return 0, err
	}
	var writes errgroup.Group
	for slot, d := range target.Holders {
		sh := old
		sh.Index, sh.K, sh.M = target.Encoding.Index(slot), p.K, p.M
		writes.Go(func() error {
			node, _ := g.topo.NodeOf(d)
			err := c.shards.Write(ctx, node.ID, d, sh, g.pg.Gen, shards[slot], disk.CRC(shards[slot]))
			c.killpoint.At("reencode/shard-stored")
			if store.ReasonOf(err) == disk.ReasonDeleted {
				err = ErrTombstone
			}
			if err != nil {
				return fmt.Errorf("disk %d: %w", d, err)
			}
			return nil
		})
	}
	return StoredBytes(*p, len(payload)), writes.Wait()
}

// StoredBytes returns the bytes of all shards of a payload of n bytes.
func StoredBytes(p placement.Policy, n int) int { return p.N() * shardLen(n, int(p.K)) }

// syncTimeout is how long a put or get that has failed waits for a newer map.
const syncTimeout = 2 * time.Second

// catchUp brings the map up to date, if the root answers.
func (c *Client) catchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	_ = c.sync(ctx) // the caller has an error of its own to tell
}

// mayBeStale reports whether a get may have failed because its row, or the lack of one, is
// from before a change of policy.
func (c *Client) mayBeStale(pg *placement.PG, err error) bool {
	if pg == nil || store.Is(err, store.KindNotFound) {
		return true
	}
	p := c.view.Policy(pg.Policy)
	return p == nil || p.State != placement.StateOpen
}
