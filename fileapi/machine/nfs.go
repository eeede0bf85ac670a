package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// NFS is one operation of an NFS client.
//
// Any node may send it, under a name that is derived from the client's request, so the reply that is
// stored under that name must be final. An operation that meets a lease therefore fails with
// [ReasonRecall] and recalls nothing; see [Client.RecallFor].
type NFS struct {
	Op NFSOp
	// State is the open or lock that the operation uses. If it is zero, a write needs permission.
	State StateID
	// RecallOnly recalls the leases that are in the way of Op, and never runs it.
	RecallOnly bool
}

// NFSOp is one of the types in nfsOps. A [Remove] takes an entry of any type.
type NFSOp interface {
	Command
	Called
	// nfsOp returns the type's index in nfsOps, and the inode in whose range the operation runs.
	nfsOp() (uint8, Ino)
}

// nfsOps makes operations by their numbers, which are stored.
var nfsOps = [...]func() NFSOp{
	0: func() NFSOp { return &NFSReject{} },
	1: func() NFSOp { return &NFSCreate{} },
	2: func() NFSOp { return &NFSOpen{} },
	3: func() NFSOp { return &NFSRelease{} },
	4: func() NFSOp { return &NFSLock{} },
	5: func() NFSOp { return &Link{} },
	6: func() NFSOp { return &Remove{} },
	7: func() NFSOp { return &Rename{} },
	8: func() NFSOp { return &SetAttr{} },
	9: func() NFSOp { return &Write{} },
}

func (x *NFSReject) nfsOp() (uint8, Ino)  { return 0, x.Route }
func (x *NFSCreate) nfsOp() (uint8, Ino)  { return 1, x.Dir }
func (x *NFSOpen) nfsOp() (uint8, Ino)    { return 2, x.Route }
func (x *NFSRelease) nfsOp() (uint8, Ino) { return 3, x.Ino }
func (x *NFSLock) nfsOp() (uint8, Ino)    { return 4, x.Ino }
func (x *Link) nfsOp() (uint8, Ino)       { return 5, x.Dir }
func (x *Remove) nfsOp() (uint8, Ino)     { return 6, x.Dir }
func (x *Rename) nfsOp() (uint8, Ino)     { return 7, x.Dir }
func (x *SetAttr) nfsOp() (uint8, Ino)    { return 8, x.Ino }
func (x *Write) nfsOp() (uint8, Ino)      { return 9, x.Ino }

func (x *NFS) Wire(c *wire.Coder) {
	var number uint8
	if !c.Reading {
		number, _ = x.Op.nfsOp()
	}
	wire.Upto(c, &number, uint8(len(nfsOps)-1))
	if c.Bad {
		return
	}
	if c.Reading {
		x.Op = nfsOps[number]()
	}
	x.Op.Wire(c)
	x.State.Wire(c)
	c.Bool(&x.RecallOnly)
}

// Route returns the inode in whose range the operation runs.
func (x *NFS) Route() Ino {
	_, n := x.Op.nfsOp()
	return n
}

// Changes reports whether the operation needs a filesystem that can be written to.
func (x *NFS) Changes() bool {
	switch op := x.Op.(type) {
	case *NFSReject, *NFSRelease, *NFSLock:
		return false
	case *NFSOpen:
		return op.Access&MayWrite != 0
	}
	return true
}

// NFSReject changes nothing. Sent under the name of an operation that has failed, it makes the failure
// final, so that a delayed copy of the operation cannot succeed later.
type NFSReject struct {
	Caller // not used
	Route  Ino
	Status uint32 // for [Outcome.Rejected]
}

func (x *NFSReject) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Route)
	wire.Uvarint(c, &x.Status)
}

// NFSCreate makes an inode with its attributes, and may open it.
type NFSCreate struct {
	Make
	Then SetAttr // of a new inode; its Caller and Ino are ignored
	Open Opening // without Access the inode is not opened
}

func (x *NFSCreate) Wire(c *wire.Coder) {
	x.Make.Wire(c)
	x.Then.Wire(c)
	x.Open.Wire(c)
}

// Truncates reports whether a file that exists is emptied. Of a very large one, a part may remain; see [SetAttr].
func (x *NFSCreate) Truncates() bool {
	return !x.Exclusive && x.Then.Set&SetSize != 0 && x.Then.Size == 0
}

// Versions are those of a directory right before and after an operation.
type Versions struct{ Before, After uint64 }

// Outcome is the reply to an [NFS] command. Each operation sets the fields that concern it.
type Outcome struct {
	Rejected   uint32 // the status of an [NFSReject]; 0: the operation ran
	Made              // the inode that was made, opened or changed
	Dir, ToDir Versions
	State      StateID
	Denied     bool   // a lock was not granted, because of Holder
	Queued     bool   // and waits; see [NFSLock]
	Owner      uint64 // of the lock that waits
	Holder     Lock
	Compact    []uint32 // see [Written]
}

func (o *Outcome) Wire(c *wire.Coder) {
	wire.Uvarint(c, &o.Rejected)
	o.Made.Wire(c)
	for _, v := range []*Versions{&o.Dir, &o.ToDir} {
		wire.Uvarint(c, &v.Before)
		wire.Uvarint(c, &v.After)
	}
	o.State.Wire(c)
	c.Bools(&o.Denied, &o.Queued)
	if o.Denied {
		wire.Uvarint(c, &o.Owner)
		o.Holder.Wire(c)
	}
	wire.List(c, &o.Compact, MaxSlices*4, func(n *uint32) { wire.Uvarint(c, n) })
}

// NFS runs an operation of an NFS client.
func (c *Client) NFS(ctx context.Context, x *NFS) (*Outcome, error) {
	var placed []store.Placed
	if w, ok := x.Op.(*Write); ok {
		placed = w.Blobs
	}
	var o Outcome
	return &o, c.Do(ctx, x.Route(), OpNFS, x, &o, placed...)
}

// RecallFor recalls the leases that are in the way of an operation. It reports no error, because the
// next attempt at the operation does.
func (c *Client) RecallFor(ctx context.Context, x *NFS) {
	_ = c.Do(ctx, x.Route(), OpNFS, &NFS{Op: x.Op, State: x.State, RecallOnly: true}, nil)
}
