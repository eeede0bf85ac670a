package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
)

// Changes is a page of rows as a snapshot has them: of all, or of those that may differ from
// an earlier one. Each is there once. [Client.Receive] takes them to a replica, after the
// blobs of Chunks were copied.
type Changes struct {
	Rows   []ChangedRow
	Chunks []ChangedChunk
	// Next is where the next page begins; empty: there is none.
	Next []byte

	Block uint64 // see fsRec
	Most  int    // rows in the page
	Size  int    // of the page, about
	Data  uint64 // bytes of files
}

// ChangedRow is a row; without a value it is gone.
type ChangedRow struct {
	RowPlace
	Value Wirer
}

// ChangedChunk is what a file has in a chunk.
type ChangedChunk struct {
	Ino Ino
	ChunkMap
}

// pageData is how many bytes of files a page may have: who copies it loses that much when he
// dies.
const pageData = 64 << 20

func (p *Changes) Full() bool {
	return len(p.Rows)+len(p.Chunks) >= p.Most || len(p.Chunks) >= MaxBlobs || p.Data >= pageData || p.Size >= PageBytes
}

func (p *Changes) Wire(c *wire.Coder) {
	wire.List(c, &p.Rows, MaxChanges, func(r *ChangedRow) { r.Wire(c) })
	wire.List(c, &p.Chunks, MaxBlobs, func(k *ChangedChunk) {
		wire.Uvarint(c, &k.Ino)
		wire.Upto(c, &k.Chunk, maxChunk)
		wire.Uvarint(c, &k.Version)
		k.wireExtents(c)
	})
	c.Bytes(&p.Next, MaxText)
	wire.Uvarint(c, &p.Block)
	wire.Uvarint(c, &p.Data)
}

func (r *ChangedRow) Wire(c *wire.Coder) {
	r.RowPlace.Wire(c)
	there := r.Value != nil
	c.Bool(&there)
	if there && c.Reading {
		r.Value = r.Empty()
		c.Require(r.Value != nil)
	}
	if r.Value != nil {
		r.Value.Wire(c)
	}
}

// Empty returns a value to be read for a row that a replica gets as it is, nil for others:
// chunks name blobs, and bring what is inline.
func (p *RowPlace) Empty() Wirer {
	switch p.Col {
	case ColInode:
		return &InodeRec{Attr: Attr{Ino: p.Ino}}
	case ColEntry:
		return &EntryRec{}
	case ColOrder:
		return &OrderRec{}
	case ColXattr:
		return &ValueRec{}
	case ColParent:
		return &CountRec{}
	}
	return nil
}

// AskChanges asks for a page.
type AskChanges struct {
	At    SnapshotID // as which rows are wanted
	Since SnapshotID // the base; 0: all rows are wanted
	From  []byte
	Max   uint32
}

func (x *AskChanges) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.At)
	wire.Uvarint(c, &x.Since)
	c.Bytes(&x.From, MaxText)
	wire.Upto(c, &x.Max, MaxChanges)
}

// Changes returns a page of up to max rows, 1 to [MaxChanges], of what a snapshot has; since 0 of
// everything, else of what may differ from the snapshot that was copied before it.
func (c *Client) Changes(ctx context.Context, at, since SnapshotID, from []byte, max int) (*Changes, error) {
	var p Changes
	return &p, c.ask(ctx, Root, QueryChanges, &AskChanges{at, since, from, uint32(max)}, &p)
}
