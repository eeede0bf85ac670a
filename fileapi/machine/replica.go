package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Replica is a filesystem as a copy of another.
//
// Format 1 of its row: u8 format | uvarint of, copied, taken, round, round at | next | u8
// complete | uvarint bytes | u8 releases | uvarint worker, until | trouble.
type Replica struct {
	Of     store.NS   // what is copied; 0: the filesystem is no replica
	Copied SnapshotID // of that, as which the replica is seen; 0: nothing was copied yet
	Taken  store.Time // when that was taken

	Round    SnapshotID // that is being copied; 0: none
	RoundAt  store.Time // when that was taken
	Next     []byte     // where the next page of it begins
	Complete bool       // there is none
	Bytes    uint64     // of files that came in this round
	Releases bool       // it is becoming a filesystem of its own

	Worker  uint64     // who copies
	Until   store.Time // when somebody else may
	Trouble string     // why the last attempt failed; empty: it did not
}

func (r *Replica) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Of)
	wire.Uvarint(c, &r.Copied)
	wire.Uvarint(c, &r.Taken)
	wire.Uvarint(c, &r.Round)
	wire.Uvarint(c, &r.RoundAt)
	c.Bytes(&r.Next, MaxText)
	c.Bool(&r.Complete)
	wire.Uvarint(c, &r.Bytes)
	c.Bool(&r.Releases)
	wire.Uvarint(c, &r.Worker)
	wire.Uvarint(c, &r.Until)
	c.Str(&r.Trouble, MaxText)
}

// MakeReplica makes an empty filesystem a replica. It may be repeated.
type MakeReplica struct{ Of store.NS }

func (x *MakeReplica) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Of) }

type AskReplica struct{}

func (*AskReplica) Wire(*wire.Coder) {}

// Replica returns what the filesystem is a copy of, and how far that is.
func (c *Client) Replica(ctx context.Context) (*Replica, error) {
	var r Replica
	return &r, c.ask(ctx, Root, QueryReplica, &AskReplica{}, &r)
}

// MakeReplica makes the filesystem a replica.
func (c *Client) MakeReplica(ctx context.Context, x *MakeReplica) error {
	return c.Do(ctx, Root, OpMakeReplica, x, nil)
}

// Follow begins or ends that. It may be repeated.
type Follow struct{ Stop bool }

func (x *Follow) Wire(c *wire.Coder) { c.Bool(&x.Stop) }

// Next returns the snapshot that is to be copied behind one, and takes it if there is none: who
// asks again gets the same.
type Next struct{ Copied SnapshotID } // 0: none

func (x *Next) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Copied) }

// Follow has the filesystem's changes listed.
func (c *Client) Follow(ctx context.Context, x *Follow) error {
	return c.Do(ctx, Root, OpFollow, x, nil)
}

// Next returns what is to be copied.
func (c *Client) Next(ctx context.Context, x *Next) (*Snapshot, error) {
	var s Snapshot
	return &s, c.Do(ctx, Root, OpNext, x, &s)
}

// Release takes a step in making a replica a filesystem of its own, as it was last seen: what
// came of an incomplete round is taken back first, while everybody sees the base still.
type Release struct{}

func (*Release) Wire(*wire.Coder) {}

// Released is what a step of Release returns.
type Released struct{ More bool }

func (r *Released) Wire(c *wire.Coder) { c.Bool(&r.More) }

// Release makes the filesystem one of its own. It may be broken off and begun again, and
// several may do it.
func (c *Client) Release(ctx context.Context) error {
	for {
		var r Released
		if err := c.Do(ctx, Root, OpRelease, &Release{}, &r); err != nil || !r.More {
			return err
		}
	}
}

// Left is about how much a replica lacks: rows that have changed, and the data of chunks among
// them.
type Left struct {
	Rows  uint64 // 65536: or more, which were not counted
	Bytes uint64
}

func (l *Left) Wire(c *wire.Coder) {
	wire.Uvarint(c, &l.Rows)
	wire.Uvarint(c, &l.Bytes)
}

// AskLeft counts the changes from a place in the index on.
type AskLeft struct{ From []byte }

func (x *AskLeft) Wire(c *wire.Coder) { c.Bytes(&x.From, MaxText) }

// Left counts what a replica lacks of this filesystem, once it has been copied for the first
// time.
func (c *Client) Left(ctx context.Context, r *Replica) (*Left, error) {
	from := r.Next
	if len(from) == 0 {
		from = BE64(uint64(r.Copied))
	}
	var l Left
	return &l, c.ask(ctx, Root, QueryLeft, &AskLeft{from}, &l)
}
