package machine

import (
	"cmp"
	"context"
	"hash/crc32"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Inode numbers are divided into regions, so that a subtree is an interval of keys. A directory gets its
// number in the region of its parent, except near the root. Each region has its own part of the indexes, so
// ranges can be split between regions without moving a row. See docs/internals/file-ranges.md.
const (
	regionSize Ino = 1 << (blockBits + 18)
	// spreadRegions is how many regions share the directories near the root. They fit into one snapshot slot.
	spreadRegions = 63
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

	era store.Era // see generation.go; clients are not told
}

// whole reports whether the filesystem has neither regions nor ranges.
func (l Layout) whole() bool { return l.First == 0 && !l.Split }

func (l *Layout) wire(c *wire.Coder) {
	wire.Uvarint(c, &l.First)
	hasEra := l.era != 0
	c.Bools(&l.Split, &hasEra)
	if hasEra {
		wire.U8(c, &l.era)
		c.Require(l.era != 0)
	}
}

// Region returns the first number of an inode's region.
func (l Layout) Region(n Ino) Ino {
	if l.First == 0 || n < l.First {
		return Root
	}
	return n &^ (regionSize - 1)
}

// End returns the first number behind a region.
func (l Layout) End(region Ino) Ino { return max(region+regionSize, l.First) &^ (regionSize - 1) }

// RegionFor returns the region in which a new subdirectory gets its number.
func (l Layout) RegionFor(parent *Attr, name string) Ino {
	if l.First == 0 || name == "" || parent.Parent != Root || parent.Links == 0 || parent.Links >= 2+spreadDirs {
		return l.Region(parent.Ino)
	}
	return l.First + Ino(crc32.ChecksumIEEE(append(parent.Ino.Key(), name...))%spreadRegions)*regionSize
}

// rangeKey returns the key of the rows that each range has for itself.
func rangeKey(rd store.Reader) []byte {
	if start := rd.RangeStart(); len(start) > 0 {
		return start
	}
	return Root.Key()
}

func layoutOf(rd store.Reader) (l Layout, err error) {
	b, ok, err := rd.Get(colLayout, rangeKey(rd), nil)
	if ok {
		stored := &Layout{}
		err = decodeRow(b, stored, "layout row")
		l = *stored
	}
	return l, err
}

// allocatorRec hands out the blocks of a region. Without the row, none has been.
//
// Format 1: u8 format | uvarint next block, successor.
type allocatorRec struct {
	next      Ino
	successor Ino // the region that takes over; 0: this one has blocks left
}

func (r *allocatorRec) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.next)
	wire.Uvarint(c, &r.successor)
}

func (v view) allocator(region Ino) (*allocatorRec, error) {
	r, err := load[allocatorRec](v, colAllocator, region, nil, "allocator row")
	if r == nil {
		r = &allocatorRec{next: max(region, 2*Root)}
	}
	return r, err
}

// putAllocator writes at once, because a command may draw again.
func (c *change) putAllocator(region Ino, r *allocatorRec) {
	c.tx.Put(colAllocator, region.Key(), nil, encode(r))
}

// drawBlocks draws count blocks in a row, in a region or in its successor.
func (c *change) drawBlocks(region Ino, count uint32) (first Ino, err error) {
	if c.layout.First == 0 {
		return c.drawLast(uint64(count))
	}
	r, err := c.allocator(region)
	if err != nil {
		return 0, err
	}
	if c.layout.retired(r.next) {
		return c.drawRenewed(region, count)
	}
	if size := Ino(count) << blockBits; r.successor == 0 && r.next+size <= c.layout.End(region) {
		r.next += size
		c.putAllocator(region, r)
		return r.next - size, c.usable()
	}
	if r.successor == 0 {
		if r.successor, err = c.drawLast(uint64(regionSize >> blockBits)); err != nil {
			return 0, err
		}
		c.putAllocator(region, r)
	}
	if first, err = c.drawBlocks(r.successor, count); err == nil && c.layout.Region(first) != r.successor {
		r.successor = c.layout.Region(first)
		c.putAllocator(region, r)
	}
	return first, err
}

// drawLast draws blocks behind all others.
func (c *change) drawLast(count uint64) (first Ino, err error) {
	f, err := c.filesystem()
	if err != nil {
		return 0, err
	}
	f.block += count
	f.changed = true
	return Ino(f.block-count+1) << blockBits, nil
}

// drawn reports whether the block of a number has been drawn.
func (c *change) drawn(n Ino) (bool, error) {
	if c.layout.retired(n) { // perhaps in lost entries, and never again
		return true, c.usable()
	}
	if c.layout.First == 0 {
		f, err := c.filesystem()
		return err == nil && uint64(n>>blockBits) <= f.block, err
	}
	r, err := c.allocator(c.layout.Region(n))
	if err != nil {
		return false, err
	}
	return n < r.next, c.usable()
}

// divide gives a filesystem its regions. It may be repeated.
type divide struct{}

func (*divide) wire(*wire.Coder) {}

func (*divide) apply(c *change) (wirer, error) {
	f, err := c.filesystem()
	if err != nil || !c.layout.whole() {
		return nil, err
	}
	last := Ino(f.block) << blockBits
	if last != Root {
		c.putAllocator(Root, &allocatorRec{next: last + Root})
	}
	first := last&^(regionSize-1) + regionSize
	f.block, f.changed = uint64((first+spreadRegions*regionSize)>>blockBits)-1, true
	c.put(colLayout, Root, nil, &Layout{First: first, era: c.layout.era})
	return nil, nil
}

// undivide takes the regions from a filesystem that has used none. A replica has the numbers of its source.
func (c *change) undivide() error {
	if c.layout.Split {
		return hinted(refuse(store.KindNotEmpty, ReasonNotEmpty, "a filesystem that was split"), "a replica begins as a new filesystem")
	}
	if c.layout.First != regionSize || c.layout.era != 0 {
		return nil
	}
	used := false
	err := c.eachIndexed(colAllocator, nil, func(_, _ []byte) (bool, error) {
		used = true
		return true, nil
	})
	if err != nil || used {
		return err
	}
	f, err := c.filesystem()
	if err == nil {
		f.block, f.changed, c.layout = uint64(Root>>blockBits), true, Layout{}
		c.delete(colLayout, Root, nil)
	}
	return err
}

// ReserveIn is [Reserve] for Count directories, at most [ReservedDirs], in a region.
type ReserveIn struct {
	Session SessionID
	Region  Ino
	Count   uint32
}

func (x *ReserveIn) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	wire.Uvarint(c, &x.Region)
	wire.Upto(c, &x.Count, ReservedDirs)
}

func (x *ReserveIn) apply(c *change) (wirer, error) {
	if err := c.alive(x.Session); err != nil {
		return nil, err
	}
	region := c.layout.Region(x.Region)
	if region >= c.layout.First+spreadRegions*regionSize { // a successor, if there is one
		if used, err := c.drawn(region); err != nil || !used {
			return nil, cmp.Or(err, refuse(store.KindInvalid, ReasonArgument, "the region of %v", x.Region))
		}
	}
	first, err := c.drawBlocks(region, max(x.Count, 1))
	return &Reserved{first}, err
}

type askLayout struct{}

func (*askLayout) wire(*wire.Coder) {}

func (*askLayout) read(v view) (wirer, error) {
	return &Layout{First: v.layout.First, Split: v.layout.Split}, nil
}

// Layout returns how the filesystem's inode numbers are divided. A node of an older version fails it with
// [store.KindUnknownFormat].
func (c *Client) Layout(ctx context.Context) (Layout, error) {
	var l Layout
	err := c.ask(ctx, Root, queryLayout, &askLayout{}, &l)
	return l, err
}

// Divide gives the filesystem regions, in which directories are made from now on. It needs cluster version 3.
func (c *Client) Divide(ctx context.Context) error { return c.do(ctx, Root, opDivide, &divide{}, nil) }

// ReserveIn draws numbers for directories that are made in batches.
func (c *Client) ReserveIn(ctx context.Context, x *ReserveIn) ([]Ino, error) {
	var r Reserved
	if err := c.do(ctx, x.Region, opReserveIn, x, &r); err != nil {
		return nil, err
	}
	return r.All()[:x.Count], nil
}
