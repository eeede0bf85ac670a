package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Snapshot is the whole filesystem at one moment, between two commands.
type Snapshot struct {
	ID    SnapshotID
	Name  string
	Taken store.Time
	Used  Usage // what was in the filesystem
}

func (s *Snapshot) Wire(c *wire.Coder) {
	wire.Uvarint(c, &s.ID)
	c.Str(&s.Name, MaxName)
	wire.Uvarint(c, &s.Taken)
	s.Used.Wire(c)
}

// TakeSnapshot takes a snapshot. Its name is as that of a file, and no other has it.
type TakeSnapshot struct{ Name string }

func (x *TakeSnapshot) Wire(c *wire.Coder) { c.Str(&x.Name, MaxText) }

// DeleteSnapshot deletes a snapshot. What only it held goes with [Client.Reap].
type DeleteSnapshot struct{ Name string }

func (x *DeleteSnapshot) Wire(c *wire.Coder) { c.Str(&x.Name, MaxText) }

// Snapshots are the snapshots of a filesystem.
type Snapshots struct{ List []Snapshot }

func (l *Snapshots) Wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxSnapshots, func(s *Snapshot) { s.Wire(c) })
}

type AskSnapshots struct{}

func (*AskSnapshots) Wire(*wire.Coder) {}

// TakeSnapshot takes a snapshot, however much there is in the filesystem. It has all that any
// program was told is done.
func (c *Client) TakeSnapshot(ctx context.Context, x *TakeSnapshot) (*Snapshot, error) {
	var s Snapshot
	return &s, Insist(ctx, func() error { return c.Do(ctx, Root, OpTakeSnapshot, x, &s) })
}

// DeleteSnapshot deletes a snapshot.
func (c *Client) DeleteSnapshot(ctx context.Context, x *DeleteSnapshot) error {
	return c.Do(ctx, Root, OpDeleteSnapshot, x, nil)
}

// Snapshots returns all snapshots.
func (c *Client) Snapshots(ctx context.Context) (*Snapshots, error) {
	var l Snapshots
	return &l, c.ask(ctx, Root, QuerySnapshots, &AskSnapshots{}, &l)
}

// SnapshotID numbers a snapshot. Later ones have greater numbers; none is reused.
type SnapshotID uint64

// Inodes of snapshots have numbers of their own, so that a client can use them like others:
//
//	1 | 0 | slot u14 | low 48 bits of the inode's number	the inode as the snapshot has it
//	1 | 1 | the directory's number u62			the directory of its snapshots
//
// A snapshot has one slot, and one more for every 2^24 blocks of inode numbers that the
// filesystem had given out. Slots are taken in turn, so that a number means something else
// after 16,000 later snapshots at the earliest.
const (
	PastBit  Ino = 1 << 63
	ListBit  Ino = 1 << 62
	LowBits      = 48
	Slots        = 1 << 14
	LowMask  Ino = 1<<LowBits - 1
	SlotMask     = Slots - 1
)

// Past reports whether an inode is one of a snapshot, or the directory of snapshots. Nothing
// changes there: commands that would are refused with [ReasonReadOnly].
func (n Ino) Past() bool { return n&PastBit != 0 }

// SnapshotsOf returns a directory that has every snapshot by its name: in it is what the
// directory dir was. It is in no listing; a mount leads there.
func SnapshotsOf(dir Ino) Ino { return PastBit | ListBit | dir }

// Present returns the number that an inode of a snapshot has outside it, given the snapshot's root.
func (n Ino) Present(root Ino) Ino { return Ino((n.High()-root.High())&SlotMask)<<LowBits | n&LowMask }

func (n Ino) High() uint32 { return uint32(n >> LowBits) }

func (x *AskLookup) Subject() *Ino  { return &x.Dir }
func (x *AskAttr) Subject() *Ino    { return &x.Ino }
func (x *AskEntries) Subject() *Ino { return &x.Dir }
func (x *AskXattrs) Subject() *Ino  { return &x.Ino }
func (x *AskMap) Subject() *Ino     { return &x.Ino }
func (x *AskSeek) Subject() *Ino    { return &x.Ino }
func (x *AskSpace) Subject() *Ino   { return &x.Dir }
