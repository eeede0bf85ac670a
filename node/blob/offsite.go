package blob

import (
	"context"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Export returns a whole blob or pack with its owner. It does not count as a client's read.
// The caller must Release the bytes.
func (c *Client) Export(ctx context.Context, ref store.Ref) (store.Owner, *store.Bytes, error) {
	_, header, err := c.describe(ctx, ref.Blob)
	if err != nil {
		return store.Owner{}, nil, err
	}
	payload, err := c.get(ctx, c.rowOf(ref.Blob), ref, 0, int(ref.Len))
	return header.Owner, payload, err
}

// Import stores a blob or pack of another cluster under its id. When it returns nil, every shard is
// fsynced. It may be repeated.
func (c *Client) Import(ctx context.Context, id store.BlobID, owner store.Owner, payload []byte) error {
	g, err := c.getIn(c.rowOf(id), store.Ref{Blob: id})
	if err != nil {
		return err
	}
	pg := *g.pg
	pg.Target = &placement.Target{Policy: pg.Policy, Encoding: pg.Encoding, Holders: pg.Holders}
	g.pg = &pg
	header := disk.Shard{ShardID: disk.ShardID{Blob: id}, BlobLen: uint32(len(payload)), Owner: owner}
	_, err = c.writeTarget(ctx, g, header, payload)
	return err
}

// Imported reports whether every disk of a blob confirms that it has its shard.
func (c *Client) Imported(ctx context.Context, id store.BlobID) bool {
	g, err := c.getIn(c.rowOf(id), store.Ref{Blob: id})
	if err != nil {
		return false
	}
	for slot, d := range g.pg.Holders {
		if _, err := g.describeAt(ctx, d, g.pg.Encoding.Index(slot)); err != nil {
			return false
		}
	}
	return true
}

const firstWindows = 5

// SlowdownDuringBackup is [Client.Slowdown] for a time whose latencies must not become the usual ones.
// A node that knows none yet takes those of the first seconds, in which uploads are slowest.
func (c *Client) SlowdownDuringBackup() uint32 {
	return c.latencies.slowdown(func() bool { return c.latencies.learned < firstWindows })
}
