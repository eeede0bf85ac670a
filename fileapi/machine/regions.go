package machine

import (
	"context"
	"hash/crc32"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Inode numbers are divided into regions, so that a subtree is an interval of keys. A directory gets its
// number in the region of its parent, except near the root. Each region has its own part of the indexes, so
// ranges can be split between regions without moving a row. See docs/internals/file-ranges.md.
const (
	RegionSize Ino = 1 << (BlockBits + 18)
	// SpreadRegions is how many regions share the directories near the root. They fit into one snapshot slot.
	SpreadRegions = 63
	// spreadDirs is how many subdirectories of one directory are spread. More would make its listings slow.
	spreadDirs = 256
)

// Layout says how a filesystem's inode numbers are divided.
//
// Format 1 of its row: u8 format | uvarint first | u8 split, has era | if it has one: u8 era.
type Layout struct {
	// First is where the root's region ends. 0: there is no other, as in a filesystem of an earlier version.
	First Ino
	// Split says that the filesystem has, or once had, several ranges.
	Split bool

	Era store.Era // see generation.go; clients are not told
}

// Whole reports whether the filesystem has neither regions nor ranges.
func (l Layout) Whole() bool { return l.First == 0 && !l.Split }

func (l *Layout) Wire(c *wire.Coder) {
	wire.Uvarint(c, &l.First)
	hasEra := l.Era != 0
	c.Bools(&l.Split, &hasEra)
	if hasEra {
		wire.U8(c, &l.Era)
		c.Require(l.Era != 0)
	}
}

// Region returns the first number of an inode's region.
func (l Layout) Region(n Ino) Ino {
	if l.First == 0 || n < l.First {
		return Root
	}
	return n &^ (RegionSize - 1)
}

// End returns the first number behind a region.
func (l Layout) End(region Ino) Ino { return max(region+RegionSize, l.First) &^ (RegionSize - 1) }

// RegionFor returns the region in which a new subdirectory gets its number.
func (l Layout) RegionFor(parent *Attr, name string) Ino {
	if l.First == 0 || name == "" || parent.Parent != Root || parent.Links == 0 || parent.Links >= 2+spreadDirs {
		return l.Region(parent.Ino)
	}
	return l.First + Ino(crc32.ChecksumIEEE(append(parent.Ino.Key(), name...))%SpreadRegions)*RegionSize
}

// Divide gives a filesystem its regions. It may be repeated.
type Divide struct{}

func (*Divide) Wire(*wire.Coder) {}

// ReserveIn is [Reserve] for Count directories, at most [ReservedDirs], in a region.
type ReserveIn struct {
	Session SessionID
	Region  Ino
	Count   uint32
}

func (x *ReserveIn) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	wire.Uvarint(c, &x.Region)
	wire.Upto(c, &x.Count, ReservedDirs)
}

type AskLayout struct{}

func (*AskLayout) Wire(*wire.Coder) {}

// Layout returns how the filesystem's inode numbers are divided.
func (c *Client) Layout(ctx context.Context) (Layout, error) {
	var l Layout
	err := c.ask(ctx, Root, QueryLayout, &AskLayout{}, &l)
	return l, err
}

// Divide gives the filesystem regions, in which directories are made from now on.
func (c *Client) Divide(ctx context.Context) error { return c.Do(ctx, Root, OpDivide, &Divide{}, nil) }

// ReserveIn draws numbers for directories that are made in batches.
func (c *Client) ReserveIn(ctx context.Context, x *ReserveIn) ([]Ino, error) {
	var r Reserved
	if err := c.Do(ctx, x.Region, OpReserveIn, x, &r); err != nil {
		return nil, err
	}
	return r.All()[:x.Count], nil
}

// Mounts remember the inodes, sessions and snapshots of log entries that a recovery has lost. A
// filesystem has a counter in every directory, too many to rewrite, so each range only records the
// generation in its [Layout]. A counter moves when it is next used.
//
// Each generation has EraSize inode numbers. Its first RenewedRegions regions take over from the
// regions of earlier generations, and the rest is drawn as usual.
const (
	EraSize        = 256 * RegionSize
	RenewedRegions = SpreadRegions + 1
)

// Retired reports whether an inode number belongs to an earlier generation.
func (l Layout) Retired(n Ino) bool { return n < Ino(l.Era)*EraSize }

// Renewed returns the region that takes over from a retired one.
func (l Layout) Renewed(region Ino) Ino {
	return Ino(l.Era)*EraSize + region/RegionSize%RenewedRegions*RegionSize
}

// NextVersion returns the version of an inode's next change. Caches and ETags are keyed by it.
func (l Layout) NextVersion(a *Attr) uint64 {
	if l.Retired(a.Ino) {
		return max(a.Version, l.Era.First()) + 1
	}
	return a.Version + 1
}
