package blob

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Get implements [store.Blobs].
func (c *Client) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	wait := served.Await(ctx)
	b, err := c.getRange(ctx, ref, off, n)
	wait.End(err)
	return b, err
}

func (c *Client) getRange(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	if off < 0 || n < 0 || off+n > int(ref.Len) {
		return nil, store.Errorf(store.KindInvalid, "get blob", "%s: bytes %d+%d of %d", ref.Blob, off, n, ref.Len)
	}
	if n == 0 {
		return store.NewBytes(nil, nil), nil
	}
	if ref.Blob.IsMember() {
		return c.getMember(ctx, ref, off, n)
	}
	defer c.latencies.add(time.Now())
	pg := c.rowOf(ref.Blob)
	b, err := c.get(ctx, pg, ref, off, n)
	if err != nil && ctx.Err() == nil && c.mayBeStale(pg, err) {
		c.catchUp(ctx)
		if now := c.rowOf(ref.Blob); now != pg {
			return c.get(ctx, now, ref, off, n)
		}
	}
	return b, err
}

func (c *Client) rowOf(id store.BlobID) *placement.PG { return c.view.PG(placement.PGID(id.PG())) }

func (c *Client) get(ctx context.Context, pg *placement.PG, ref store.Ref, off, n int) (*store.Bytes, error) {
	g, err := c.getIn(pg, ref)
	if err != nil {
		return nil, err
	}
	return g.run(ctx, off, n)
}

// getJob reads one blob by one row, and so from one encoding.
type getJob struct {
	c    *Client
	ref  store.Ref
	pg   *placement.PG
	topo *placement.Topology
	k, n int
	size int // of a shard
}

func (c *Client) getIn(pg *placement.PG, ref store.Ref) (*getJob, error) {
	t, err := c.current()
	if err != nil {
		return nil, err
	}
	if pg == nil {
		return nil, store.Errorf(store.KindUnavailable, "get blob", "%s: its placement group is not in this node's map", ref.Blob)
	}
	p := c.view.Policy(pg.Policy)
	if p == nil {
		return nil, store.Errorf(store.KindUnavailable, "get blob", "%s: its policy is not in this node's map", ref.Blob)
	}
	return &getJob{
		c: c, ref: ref, pg: pg, topo: t.topo, k: int(p.K), n: p.N(), size: shardLen(int(ref.Len), int(p.K)),
	}, nil
}

// piece is a range of one data shard.
type piece struct {
	shard, off, n int
}

// pieces splits a range of the payload by data shard.
func (g *getJob) pieces(off, n int) []piece {
	var out []piece
	for n > 0 {
		s := off / g.size
		at := off % g.size
		take := min(n, g.size-at)
		out = append(out, piece{s, at, take})
		off, n = off+take, n-take
	}
	return out
}

// read reads all pieces at once and puts them together.
func (g *getJob) read(ctx context.Context, off, n int) (*store.Bytes, error) {
	ps := g.pieces(off, n)
	got := make([]*store.Bytes, len(ps))
	errs := make([]error, len(ps))
	read := g.readPiece
	if g.k == 1 {
		read = g.readCopy
	}
	var wg sync.WaitGroup
	for i, p := range ps[1:] {
		wg.Go(func() { got[i+1], errs[i+1] = read(ctx, p) })
	}
	got[0], errs[0] = read(ctx, ps[0])
	wg.Wait()
	return join(got, errs)
}

// run reads a range from the data shards, or a whole blob from the nearest ones.
func (g *getJob) run(ctx context.Context, off, n int) (*store.Bytes, error) {
	if g.k == 1 || n < int(g.ref.Len) || !g.ref.Summed() {
		return g.readChecked(ctx, off, n)
	}
	out, err := g.readWhole(ctx)
	if !errors.Is(err, errWrongSum) {
		return out, err
	}
	out, err = g.readChecked(ctx, off, n)
	if err == nil {
		g.c.log.Error("a blob's data is intact, but its parity decodes wrongly; test the memory of the nodes, and write its data again", "blob", g.ref.Blob)
	}
	return out, err
}

// readChecked is read, with a check of the sum if the whole blob is asked for.
func (g *getJob) readChecked(ctx context.Context, off, n int) (*store.Bytes, error) {
	out, err := g.read(ctx, off, n)
	if err != nil {
		return nil, err
	}
	return checked(out, g.ref)
}

// checked compares the bytes of a whole blob with its sum.
func checked(out *store.Bytes, ref store.Ref) (*store.Bytes, error) {
	if out.Len() == int(ref.Len) && ref.Summed() && crcOf(out) != ref.CRC {
		out.Release()
		return nil, &store.Error{
			Op: "get blob", Kind: store.KindCorrupt, Resource: ref.Blob.String(),
			Err: errWrongSum,
		}
	}
	return out, nil
}

func crcOf(b *store.Bytes) uint32 {
	if crc, ok := b.KnownCRC(); ok {
		return crc
	}
	return disk.CRC(b.Parts()...)
}

// join makes one result of several; if one failed, the others are released.
func join(got []*store.Bytes, errs []error) (*store.Bytes, error) {
	if len(got) == 1 && errs[0] == nil {
		return got[0], nil
	}
	var err error
	var parts [][]byte
	for i, b := range got {
		err = first(err, errs[i])
		if b != nil {
			parts = append(parts, b.Parts()...)
		}
	}
	release := func() {
		for _, b := range got {
			if b != nil {
				b.Release()
			}
		}
	}
	if err != nil {
		release()
		return nil, err
	}
	out, crc := store.NewBytes(parts, release), uint32(0)
	for _, b := range got {
		next, ok := b.KnownCRC()
		if !ok {
			return out, nil
		}
		crc = disk.JoinCRC(crc, next, b.Len())
	}
	return out.WithCRC(crc), nil
}
