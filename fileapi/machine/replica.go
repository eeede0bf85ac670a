package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// A replica is a filesystem that is to be as another one was when a snapshot of that was
// taken. Its inodes have the same numbers. Everybody sees it as its own snapshot base has it.
// Pages of changes go to the present rows, which nobody sees, until they are complete: then one
// command takes the next snapshot and makes it the base. As colKept lists what came behind the
// base, an incomplete round can be taken back when the replica is released.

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

func (r *Replica) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Of)
	wire.Uvarint(c, &r.Copied)
	wire.Uvarint(c, &r.Taken)
	wire.Uvarint(c, &r.Round)
	wire.Uvarint(c, &r.RoundAt)
	c.Bytes(&r.Next, maxText)
	c.Bool(&r.Complete)
	wire.Uvarint(c, &r.Bytes)
	c.Bool(&r.Releases)
	wire.Uvarint(c, &r.Worker)
	wire.Uvarint(c, &r.Until)
	c.Str(&r.Trouble, maxText)
}

// replica returns the row of a replica, nil if the filesystem is none.
func (v view) replica() (*Replica, error) {
	return load[Replica](v, colReplica, Root, nil, "replica row")
}

// admit refuses commands that would change what a replica shows. The others see the rows as
// everybody does.
func (c *change) admit(x command) error {
	s, err := c.snapshots()
	if err != nil || !s.replica {
		return err
	}
	switch x.(type) {
	case *Attend, *Receive, *Reveal, *Release, *MakeReplica:
	case *ClaimCompaction, *indexBlobs, *DropCandidates, *Relocate, *Discard: // they change no file
	case *OpenSession, *Renew, *KeepAlive, *Protect, *touch, *Report, *CloseSession, *Announce, *SetLock, *Lease, *Yield, *Format, *SetUserLimit, *DeleteSnapshot, *Spend, *reap, *sweep:
		c.view = c.as(s.base)
	default:
		return hinted(refuse(store.KindDenied, ReasonReadOnly, "a replica of another filesystem"),
			"end its replication first: `cairn fs replicate NAME --end`")
	}
	return nil
}

// MakeReplica makes an empty filesystem a replica. It may be repeated.
type MakeReplica struct{ Of store.NS }

func (x *MakeReplica) wire(c *wire.Coder) { wire.Uvarint(c, &x.Of) }

func (x *MakeReplica) apply(c *change) (wirer, error) {
	s, err := c.snapshots()
	if err != nil {
		return nil, err
	}
	if s.replica {
		r, err := c.replica()
		if err == nil && (r.Of != x.Of || r.Releases) {
			err = hinted(refuse(store.KindConflict, ReasonReplica, "a replica"), "end its replication first")
		}
		return nil, err
	}
	if err := c.undivide(); err != nil {
		return nil, err
	}
	if err := c.blank(s); err != nil {
		return nil, err
	}
	first, err := c.takeSnapshot("")
	if err != nil {
		return nil, err
	}
	s.base, s.replica = first.ID, true
	c.put(colReplica, Root, nil, &Replica{Of: x.Of})
	return nil, nil
}

// blank checks that nobody would miss anything if the filesystem was another one.
func (c *change) blank(s *newestRec) error {
	root, err := c.inode(Root)
	if err != nil {
		return err
	}
	f, err := c.filesystem()
	switch {
	case err != nil:
		return err
	case s.base != 0:
		return hinted(refuse(store.KindConflict, ReasonReplica, "a filesystem that is replicated itself"), "choose another one")
	case root.Size > 0 || root.below != Usage{} || f.block != uint64(Root>>blockBits) || root.next != Root+1 || root.flags&flagXattr != 0:
		return hinted(refuse(store.KindNotEmpty, ReasonNotEmpty, "filesystem"), "a replica begins as a new filesystem; choose a name that none has")
	}
	return c.eachSession(0, func(_ SessionID, r *sessionRec) (bool, error) {
		return true, hinted(refuse(store.KindConflict, ReasonMounted, "mounted on %q", r.Host), "unmount it, and try again in half a minute")
	})
}

type askReplica struct{}

func (*askReplica) wire(*wire.Coder) {}

func (*askReplica) read(v view) (wirer, error) {
	r, err := v.replica()
	if r == nil {
		r = &Replica{}
	}
	return r, err
}

// Replica returns what the filesystem is a copy of, and how far that is.
func (c *Client) Replica(ctx context.Context) (*Replica, error) {
	var r Replica
	return &r, c.ask(ctx, Root, queryReplica, &askReplica{}, &r)
}

// MakeReplica makes the filesystem a replica.
func (c *Client) MakeReplica(ctx context.Context, x *MakeReplica) error {
	return c.do(ctx, Root, opMakeReplica, x, nil)
}
