package meta

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// ingestBytes is the size of an Ingest. Other commands of the target wait behind no more than that.
const ingestBytes = 256 << 10

// copier sends the rows of a range from a local replica to the target of its move.
type copier struct {
	source *replica
	tap    *tap
	send   func(context.Context, *pb.MetaIngest) error

	replies map[raftgroup.Name]bool // that were sent
	part    *pb.MetaIngest
	size    int // of part
	parts   int // that were sent
}

func newCopier(source *replica, rng *rangeRow, send func(context.Context, *pb.MetaIngest) error) *copier {
	return &copier{
		source: source, tap: &tap{rng: rng, keys: map[string]struct{}{}}, send: send,
		replies: map[raftgroup.Name]bool{}, part: &pb.MetaIngest{},
	}
}

// copyAll sends the rows as they are now. The tap must be in place.
func (c *copier) copyAll(ctx context.Context) error {
	snap, err := c.source.ReadLocal()
	if err != nil {
		return err
	}
	defer snap.Close()
	for col := firstCol; col <= lastCol; col++ {
		lower, upper := c.tap.rng.bounds(col)
		if err := c.copyRows(ctx, snap, lower, upper); err != nil {
			return err
		}
	}
	for _, col := range carried {
		if err := c.copyRows(ctx, snap, []byte{col}, []byte{col + 1}); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) copyRows(ctx context.Context, snap *raftgroup.Snapshot, lower, upper []byte) error {
	it, err := snap.Iter(lower, upper)
	if err != nil {
		return err
	}
	defer it.Close()
	for it.Next() {
		if err := c.add(ctx, &pb.Row{Key: bytes.Clone(it.Key()), Value: bytes.Clone(it.Value())}); err != nil {
			return err
		}
	}
	return it.Close()
}

// copyChanges sends what has changed since the last copy. With the time of a freeze, that is the end.
func (c *copier) copyChanges(ctx context.Context, frozenAt store.Time) error {
	keys, err := c.tap.take()
	if err != nil {
		return err
	}
	for page := range slices.Chunk(keys, 1000) {
		if err := c.copyKeys(ctx, page); err != nil {
			return err
		}
	}
	replies, err := c.source.Replies(c.replies)
	if err != nil {
		return err
	}
	for _, r := range replies {
		if err := c.makeRoom(ctx, len(r.Data)); err != nil {
			return err
		}
		c.replies[r.Name] = true
		c.part.Replies = append(c.part.Replies, &pb.MetaReply{Client: r.Client, Seq: r.Seq, Low: r.Low, AtMs: int64(r.At), Reply: r.Data})
	}
	c.part.FrozenMs = int64(frozenAt)
	return c.flush(ctx)
}

func (c *copier) copyKeys(ctx context.Context, keys []string) error {
	snap, err := c.source.ReadLocal()
	if err != nil {
		return err
	}
	defer snap.Close()
	for _, key := range keys {
		value, ok, err := snap.Get([]byte(key))
		if err == nil && (ok || !slices.Contains(carried, key[0])) {
			err = c.add(ctx, &pb.Row{Key: []byte(key), Value: bytes.Clone(value), Deleted: !ok})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) add(ctx context.Context, row *pb.Row) error {
	err := c.makeRoom(ctx, len(row.Key)+len(row.Value))
	c.part.Rows = append(c.part.Rows, row)
	return err
}

// makeRoom counts n bytes that are about to be added.
func (c *copier) makeRoom(ctx context.Context, n int) (err error) {
	const framing = 48
	if c.size > 0 && c.size+n > ingestBytes {
		err = c.flush(ctx)
	}
	c.size += n + framing
	return err
}

func (c *copier) flush(ctx context.Context) error {
	part := c.part
	c.part, c.size = &pb.MetaIngest{}, 0
	c.parts++
	part.Ns, part.Move = uint64(c.tap.rng.ns), c.tap.rng.move
	return c.send(ctx, part)
}
