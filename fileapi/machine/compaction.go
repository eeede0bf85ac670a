package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
)

// StepCompaction bounds one command or query of compaction: about so many rows.
const StepCompaction = 2048

// Compaction is the state of the background rewriting of a filesystem's sparse blobs; see package
// compaction. It uses a counter where it needs an order of events, so no clock can stall it.
//
// Format 1 of its row: u8 format | uvarint worker, round, touched | u8 indexed | uvarint next
// inode, chunk.
type Compaction struct {
	Worker  uint64 // that holds the claim; 0: none
	Round   uint64 // grows with each claim; 0: the blob index is not maintained yet
	Touched uint64 // the last round in which a candidate lost bytes
	Indexed bool   // the blob index has all chunks
	Next    Place  // until then, the first chunk that it does not have
}

func (s *Compaction) Wire(c *wire.Coder) {
	wire.Uvarint(c, &s.Worker)
	wire.Uvarint(c, &s.Round)
	wire.Uvarint(c, &s.Touched)
	c.Bool(&s.Indexed)
	s.Next.Wire(c)
}

// ClaimCompaction takes or renews the claim to compact a filesystem, and begins a new round. It
// has no effect while another worker holds the claim. The claim only avoids duplicate work: every
// command of compaction is safe without it.
type ClaimCompaction struct {
	Worker uint64
	// Stalled takes the claim from its holder if Round still has this value.
	Stalled uint64
	// Release gives the claim up instead.
	Release bool
}

func (x *ClaimCompaction) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Worker)
	wire.Uvarint(c, &x.Stalled)
	c.Bool(&x.Release)
}

// Sweep is a step of [Client.Reap] that never ends a session: while there are any, it only
// removes deleted snapshots.
type Sweep struct{}

func (*Sweep) Wire(*wire.Coder) {}

// Backlog says whether compaction has anything to do in a filesystem.
type Backlog struct {
	Compaction
	Unindexed  bool // see [Client.IndexBlobs]
	Sweepable  bool // see [Client.Sweep]
	Candidates bool // see [Client.Candidates]
}

// Empty reports whether there is nothing to do.
func (b *Backlog) Empty() bool { return !b.Unindexed && !b.Sweepable && !b.Candidates }

func (b *Backlog) Wire(c *wire.Coder) {
	b.Compaction.Wire(c)
	c.Bools(&b.Unindexed, &b.Sweepable, &b.Candidates)
}

type AskBacklog struct{}

func (*AskBacklog) Wire(*wire.Coder) {}

// Backlog returns what compaction has to do. Its cost does not depend on the amount of data.
func (c *Client) Backlog(ctx context.Context) (*Backlog, error) {
	var b Backlog
	return &b, c.ask(ctx, Root, QueryBacklog, &AskBacklog{}, &b)
}

// ClaimCompaction returns the state after the claim: check its Worker.
func (c *Client) ClaimCompaction(ctx context.Context, x *ClaimCompaction) (*Compaction, error) {
	var s Compaction
	return &s, c.Do(ctx, Root, OpClaimCompaction, x, &s)
}

// Sweep takes a step in removing deleted snapshots and, if the filesystem has no sessions,
// removed inodes. Unlike [Client.Reap] it leaves silent sessions alone.
func (c *Client) Sweep(ctx context.Context) (*Reaped, error) {
	var r Reaped
	return &r, c.Do(ctx, Root, OpSweep, &Sweep{}, &r)
}
