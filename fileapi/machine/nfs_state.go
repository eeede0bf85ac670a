package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
)

// MaxStates is how many open owners and lock owners one NFS client may have on one file.
const MaxStates = 1024

// The reasons for which a [StateID] is refused, all with [store.KindPrecondition].
const (
	ReasonState     = "state"      // the session has no such open or lock
	ReasonOldState  = "old-state"  // it has changed since
	ReasonOpenMode  = "open-mode"  // the file was not opened for this
	ReasonLocksHeld = "locks-held" // it is still in use
)

// ReasonSymlink [Invalid] refuses to open a symbolic link.
const ReasonSymlink = "symlink"

// StateID names an open, or the locks of one owner, among those that a session has on an inode.
type StateID struct {
	Number uint16 // never 0
	Seq    uint32 // counts its changes from 1; in a request, 0 means the current one
}

func (s *StateID) Wire(c *wire.Coder) {
	wire.Uvarint(c, &s.Number)
	wire.Uvarint(c, &s.Seq)
}

// Opening says who opens a file, and what for. An owner that has it open already gains the access.
type Opening struct {
	Owner  uint64
	Access Access
	// Number is proposed for a new state. It should be random, so that a closed one does not recur.
	Number uint16
	// Verifier, unless 0, lets the session repeat an exclusive creation while it has the file open.
	Verifier uint64
	// Tiered records the use of the file for lifecycle rules.
	Tiered bool
}

func (o *Opening) Wire(c *wire.Coder) {
	wire.Uvarint(c, &o.Owner)
	wire.Upto(c, &o.Access, MayRead|MayWrite)
	wire.Uvarint(c, &o.Number)
	wire.Uvarint(c, &o.Verifier)
	c.Bool(&o.Tiered)
}

// NFSOpen opens a file, which then outlives its names until it is closed or the session ends.
type NFSOpen struct {
	Caller
	Ino Ino
	// Route is Ino, or the directory in which it was looked up: a retransmission may find another file there.
	Route Ino
	Opening
}

func (x *NFSOpen) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Route)
	x.Opening.Wire(c)
}

// NFSRelease gives up a state, or a part of it.
type NFSRelease struct {
	Caller
	Ino Ino
	// Keep is the access that an open retains. Without any it is closed, and its locks are released.
	Keep Access
	// Unused instead removes the state of a lock owner, which must hold no lock.
	Unused bool
}

func (x *NFSRelease) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Keep, MayRead|MayWrite)
	c.Bool(&x.Unused)
}

// NFSLock takes or releases a lock of the kind [LockNFS].
type NFSLock struct {
	Caller
	Ino           Ino
	Start, End    uint64 // see [Lock]
	Write, Unlock bool
	// Enqueue joins the queue if the lock is denied. The same request must then send Dequeue, which takes the lock
	// or leaves the queue, because a client does not say when it stops waiting.
	Enqueue, Dequeue bool
	// First says that the state is an open, under which Owner gets a state of its own.
	First  bool
	Owner  uint64
	Number uint16 // see [Opening]
}

func (x *NFSLock) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Start, LockEnd)
	wire.Upto(c, &x.End, LockEnd)
	c.Bools(&x.Write, &x.Unlock, &x.Enqueue, &x.Dequeue, &x.First)
	wire.Uvarint(c, &x.Owner)
	wire.Uvarint(c, &x.Number)
	c.Require(x.Start <= x.End)
}

// MaxStretches bounds those of one [AskNFSMap].
const MaxStretches = MaxFirstMaps

// Stretch is a part of a file.
type Stretch struct{ Off, Len uint64 }

// AskNFSMap is [AskMap] for a caller who needs a state that allows reading, or the permission.
// Without stretches it only checks that the state is valid.
type AskNFSMap struct {
	Caller
	State     StateID
	Ino       Ino
	Stretches []Stretch
}

func (x *AskNFSMap) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	x.State.Wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.List(c, &x.Stretches, MaxStretches, func(s *Stretch) {
		wire.Upto(c, &s.Off, MaxSize)
		wire.Upto(c, &s.Len, ChunkSize)
	})
}

// NFSMap returns the map of the first stretch, and of as many more as fit into a reply.
func (c *Client) NFSMap(ctx context.Context, x *AskNFSMap) ([]Map, error) {
	var maps FirstMaps
	err := c.ask(ctx, x.Ino, QueryNFSMap, x, &maps)
	return maps.List, err
}
