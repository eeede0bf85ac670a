package machine

import (
	"bytes"
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// turn is how long a replication is its worker's, in milliseconds.
const turn = 60_000

// Attend makes a worker the one who copies, unless another one is at it. Trouble is why the
// last attempt failed.
type Attend struct {
	Worker  uint64
	Trouble string
}

func (x *Attend) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Worker)
	c.Str(&x.Trouble, maxText)
}

func (x *Attend) apply(c *change) (wirer, error) {
	r, err := c.receiving()
	if err != nil {
		return nil, err
	}
	if r.Worker == x.Worker || c.at >= r.Until {
		r.Worker, r.Until = x.Worker, c.at+turn
		if x.Trouble != "" { // another one may have more luck
			r.Until, r.Trouble = c.at, x.Trouble
		}
		c.put(colReplica, Root, nil, r)
	}
	return r, nil
}

// receiving returns the row of a replica to which changes may come.
func (c *change) receiving() (*Replica, error) {
	r, err := c.replica()
	if err == nil && (r == nil || r.Releases) {
		err = hinted(refuse(store.KindConflict, ReasonReplica, "no replica"), "its replication was ended")
	}
	return r, err
}

// Receive takes a page of changes. It is refused with [ReasonRound] unless it is the next page
// of the round: so each has effect once, however many workers there are.
type Receive struct {
	Round SnapshotID // the snapshot that the changes lead to
	Taken store.Time // when that was taken
	From  []byte     // where the page begins; empty: it is the first
	Page  *Changes   // with blobs that were stored for the replica
	Blobs []store.Placed
}

func (x *Receive) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Round)
	wire.Uvarint(c, &x.Taken)
	c.Bytes(&x.From, maxText)
	if c.Reading {
		x.Page = &Changes{}
	}
	x.Page.wire(c)
	wirePlaced(c, &x.Blobs, MaxBlobs)
}

func (x *Receive) apply(c *change) (wirer, error) {
	r, err := c.receiving()
	if err != nil {
		return nil, err
	}
	if r.Round == 0 && x.Round > r.Copied && len(x.From) == 0 {
		r.Round, r.RoundAt, r.Bytes = x.Round, x.Taken, 0
	}
	if r.Round != x.Round || r.Complete || !bytes.Equal(r.Next, x.From) {
		return nil, notFollowed(nil)
	}
	if err := x.Page.apply(c, x.Blobs); err != nil {
		return nil, err
	}
	r.Bytes += x.Page.data
	r.Next, r.Complete = x.Page.Next, len(x.Page.Next) == 0
	r.Until, r.Trouble = c.at+turn, ""
	c.put(colReplica, Root, nil, r)
	return r, nil
}

func (p *Changes) apply(c *change, blobs []store.Placed) error {
	f, err := c.filesystem()
	if err != nil {
		return err
	}
	f.block, f.changed = max(f.block, p.block), true
	for i := range p.rows {
		r := &p.rows[i]
		if i > 0 && p.rows[i-1].compare(&r.rowPlace) >= 0 {
			return refuse(store.KindInvalid, ReasonArgument, "rows of %v in disorder", r.ino)
		}
		if err := c.take(r); err != nil {
			return err
		}
	}
	c.data.placed = blobs
	for i := range p.Chunks {
		k := &p.Chunks[i]
		if i > 0 && cmp.Or(cmp.Compare(p.Chunks[i-1].Ino, k.Ino), cmp.Compare(p.Chunks[i-1].Chunk, k.Chunk)) >= 0 {
			return refuse(store.KindInvalid, ReasonArgument, "chunks of %v in disorder", k.Ino)
		}
		if err := c.data.take(k); err != nil {
			return err
		}
	}
	return nil
}

func (p *rowPlace) compare(q *rowPlace) int {
	return cmp.Or(cmp.Compare(p.ino, q.ino), cmp.Compare(p.col, q.col), bytes.Compare(p.suffix, q.suffix))
}

// take makes a row what it is in the original.
func (c *change) take(r *changedRow) error {
	if r.col == colInode {
		now, _ := r.value.(*inodeRec)
		if now != nil { // leases, open files, stages and tiers are those of each filesystem
			now.flags &^= flagLease | flagWriter | flagOpen | flagStage | flagTier
		}
		if err := c.replace(r.ino, now); err != nil {
			return err
		}
	}
	if r.value == nil {
		c.delete(r.col, r.ino, r.suffix)
	} else {
		c.put(r.col, r.ino, r.suffix, r.value)
	}
	return nil
}

// replace sees to what follows from an inode's row elsewhere: its owner's total, and that it
// goes one day if it has no name. Totals of directories come with their rows.
func (c *change) replace(n Ino, now *inodeRec) error {
	was, err := c.view.inode(n)
	if err != nil && store.ReasonOf(err) != ReasonStale {
		return err
	}
	orphan := be64(0, uint64(n))
	if err == nil {
		if was.counted() {
			c.chargeUser(was.UID, -int64(was.Mapped), -1)
		}
		if was.Links == 0 {
			c.delete(colOrphan, Root, orphan)
		}
	}
	if now != nil {
		if now.counted() {
			c.chargeUser(now.UID, int64(now.Mapped), 1)
		}
		if now.Links == 0 {
			c.put(colOrphan, Root, orphan, &mark{})
		}
	}
	return nil
}

// take puts what a file has in a chunk in the place of all that was there.
func (d *data) take(x *ChangedChunk) error {
	was, err := load[chunkRec](d.c.view, colChunk, x.Ino, be32(x.Chunk), "chunk row")
	if err != nil {
		return err
	}
	owner := &inode{inodeRec: inodeRec{Attr: Attr{Ino: x.Ino, Version: x.Version}}}
	k := &chunk{chunkAddress: chunkAddress{x.Ino, x.Chunk, 0}, x: owner, was: was, changed: true}
	base := uint64(x.Chunk) * ChunkSize
	for i := range x.Extents {
		e := &x.Extents[i]
		if e.Len == 0 || len(e.Data) > 0 && e.At != 0 || e.Off < base || e.Off+uint64(e.Len) > base+ChunkSize {
			return refuse(store.KindInvalid, ReasonArgument, "%d bytes from %d on, in chunk %d", e.Len, e.Off, x.Chunk)
		}
		from := uint32(e.Off - base)
		if len(e.Data) > 0 {
			k.lay(from, from+e.Len, k.bytes(e.Data, e.Len), 0)
		} else {
			k.lay(from, from+e.Len, k.blob(e.Blob, 0), e.At)
		}
	}
	d.chunks = append(d.chunks, k)
	return nil
}

// Reveal has everybody see a round of which all pages came, from one moment to the next.
type Reveal struct{ Round SnapshotID }

func (x *Reveal) wire(c *wire.Coder) { wire.Uvarint(c, &x.Round) }

func (x *Reveal) apply(c *change) (wirer, error) {
	r, err := c.receiving()
	if err != nil {
		return nil, err
	}
	if r.Round != x.Round || !r.Complete {
		return nil, notFollowed(nil)
	}
	now, err := c.takeSnapshot("")
	if err != nil {
		return nil, err
	}
	r.Copied, r.Taken, r.Round, r.Next, r.Complete = r.Round, r.RoundAt, 0, nil, false
	r.Until, r.Trouble = c.at, "" // anybody may do the next round
	c.put(colReplica, Root, nil, r)
	return nil, c.setBase(now.ID)
}

// Attend has a worker copy, and returns whose turn it is.
func (c *Client) Attend(ctx context.Context, x *Attend) (*Replica, error) {
	var r Replica
	return &r, c.do(ctx, Root, opAttend, x, &r)
}

// Receive takes a page of changes to the replica, and returns how far that is.
func (c *Client) Receive(ctx context.Context, x *Receive) (*Replica, error) {
	var r Replica
	return &r, c.do(ctx, Root, opReceive, x, &r, x.Blobs...)
}

// Reveal shows a complete round.
func (c *Client) Reveal(ctx context.Context, x *Reveal) error {
	return c.do(ctx, Root, opReveal, x, nil)
}
