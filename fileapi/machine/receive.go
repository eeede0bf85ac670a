package machine

import (
	"bytes"
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Attend makes a worker the one who copies, unless another one is at it. Trouble is why the
// last attempt failed.
type Attend struct {
	Worker  uint64
	Trouble string
}

func (x *Attend) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Worker)
	c.Str(&x.Trouble, MaxText)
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

func (x *Receive) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Round)
	wire.Uvarint(c, &x.Taken)
	c.Bytes(&x.From, MaxText)
	if c.Reading {
		x.Page = &Changes{}
	}
	x.Page.Wire(c)
	wirePlaced(c, &x.Blobs, MaxBlobs)
}

func (p *RowPlace) Compare(q *RowPlace) int {
	return cmp.Or(cmp.Compare(p.Ino, q.Ino), cmp.Compare(p.Col, q.Col), bytes.Compare(p.Suffix, q.Suffix))
}

// Reveal has everybody see a round of which all pages came, from one moment to the next.
type Reveal struct{ Round SnapshotID }

func (x *Reveal) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Round) }

// Attend has a worker copy, and returns whose turn it is.
func (c *Client) Attend(ctx context.Context, x *Attend) (*Replica, error) {
	var r Replica
	return &r, c.Do(ctx, Root, OpAttend, x, &r)
}

// Receive takes a page of changes to the replica, and returns how far that is.
func (c *Client) Receive(ctx context.Context, x *Receive) (*Replica, error) {
	var r Replica
	return &r, c.Do(ctx, Root, OpReceive, x, &r, x.Blobs...)
}

// Reveal shows a complete round.
func (c *Client) Reveal(ctx context.Context, x *Reveal) error {
	return c.Do(ctx, Root, OpReveal, x, nil)
}
