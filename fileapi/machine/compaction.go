package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
)

// stepCompaction bounds one command or query of compaction: about so many rows.
const stepCompaction = 2048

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

func (s *Compaction) wire(c *wire.Coder) {
	wire.Uvarint(c, &s.Worker)
	wire.Uvarint(c, &s.Round)
	wire.Uvarint(c, &s.Touched)
	c.Bool(&s.Indexed)
	s.Next.wire(c)
}

func (v view) compaction() (*Compaction, error) {
	s, err := loadShared[Compaction](v, colCompaction, nil, "compaction row")
	if s == nil {
		s = &Compaction{}
	}
	return s, err
}

// activeCompaction returns the state for a command that may store it, which starts the
// maintenance of the blob index.
func (c *change) activeCompaction() (*Compaction, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	s, err := c.compaction()
	s.Round = max(s.Round, 1)
	return s, err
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

func (x *ClaimCompaction) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Worker)
	wire.Uvarint(c, &x.Stalled)
	c.Bool(&x.Release)
}

func (x *ClaimCompaction) apply(c *change) (wirer, error) {
	s, err := c.activeCompaction()
	if err != nil || s.Worker != 0 && s.Worker != x.Worker && s.Round != x.Stalled {
		return s, err
	}
	if x.Release {
		s.Worker = 0
	} else {
		s.Worker, s.Round = x.Worker, s.Round+1
	}
	c.put(colCompaction, Root, nil, s)
	return s, nil
}

// sweep is a step of [Client.Reap] that never ends a session: while there are any, it only
// removes deleted snapshots.
type sweep struct{}

func (*sweep) wire(*wire.Coder) {}

func (*sweep) apply(c *change) (wirer, error) {
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	if f.sessions == 0 || c.layout.Split {
		return (&reap{}).apply(c)
	}
	more, err := c.forgetSnapshot()
	return &Reaped{More: more}, err
}

// sweepable reports whether sweep would find a deleted snapshot or a removed inode.
func (v view) sweepable(f *fsRec) (found bool, err error) {
	s, err := v.snapshots()
	if err == nil && s.last > 0 {
		err = v.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
			found = s.forgettable(r)
			return found, nil
		})
	}
	if err != nil || found || f.sessions > 0 || s.replica {
		return found, err
	}
	if f.lingering {
		return true, nil
	}
	err = v.eachIndexed(colOrphan, nil, func(suffix, _ []byte) (bool, error) {
		r, err := v.inode(inoOf(suffix[8:]))
		found = err == nil && r.flags&flagStage == 0 // stages wait for their time, and sort last
		return true, err
	})
	return found, err
}

// Backlog says whether compaction has anything to do in a filesystem.
type Backlog struct {
	Compaction
	Unindexed  bool // see [Client.IndexBlobs]
	Sweepable  bool // see [Client.Sweep]
	Candidates bool // see [Client.Candidates]
}

// Empty reports whether there is nothing to do.
func (b *Backlog) Empty() bool { return !b.Unindexed && !b.Sweepable && !b.Candidates }

func (b *Backlog) wire(c *wire.Coder) {
	b.Compaction.wire(c)
	c.Bools(&b.Unindexed, &b.Sweepable, &b.Candidates)
}

type askBacklog struct{}

func (*askBacklog) wire(*wire.Coder) {}

func (*askBacklog) read(v view) (wirer, error) {
	f, err := load[fsRec](v, colFS, Root, nil, "filesystem row")
	if err != nil || f == nil || f.ended {
		return &Backlog{}, err
	}
	s, err := v.compaction()
	if err != nil {
		return nil, err
	}
	out := &Backlog{Compaction: *s, Unindexed: !s.Indexed}
	if out.Sweepable, err = v.sweepable(f); err != nil {
		return nil, err
	}
	return out, v.eachIndexed(colCandidate, nil, func(_, _ []byte) (bool, error) {
		out.Candidates = true
		return true, nil
	})
}

// Backlog returns what compaction has to do. Its cost does not depend on the amount of data.
func (c *Client) Backlog(ctx context.Context) (*Backlog, error) {
	var b Backlog
	return &b, c.ask(ctx, Root, queryBacklog, &askBacklog{}, &b)
}

// ClaimCompaction returns the state after the claim: check its Worker.
func (c *Client) ClaimCompaction(ctx context.Context, x *ClaimCompaction) (*Compaction, error) {
	var s Compaction
	return &s, c.do(ctx, Root, opClaimCompaction, x, &s)
}

// Sweep takes a step in removing deleted snapshots and, if the filesystem has no sessions,
// removed inodes. Unlike [Client.Reap] it leaves silent sessions alone.
func (c *Client) Sweep(ctx context.Context) (*Reaped, error) {
	var r Reaped
	return &r, c.do(ctx, Root, opSweep, &sweep{}, &r)
}
