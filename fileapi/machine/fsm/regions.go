package fsm

import (
	"cmp"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// rangeKey returns the key of the rows that each range has for itself.
func rangeKey(rd store.Reader) []byte {
	if start := rd.RangeStart(); len(start) > 0 {
		return start
	}
	return machine.Root.Key()
}

func layoutOf(rd store.Reader) (l machine.Layout, err error) {
	b, ok, err := rd.Get(machine.ColLayout, rangeKey(rd), nil)
	if ok {
		stored := &machine.Layout{}
		err = machine.DecodeRow(b, stored, "layout row")
		l = *stored
	}
	return l, err
}

// allocatorRec hands out the blocks of a region. Without the row, none has been.
//
// Format 1: u8 format | uvarint next block, successor.
type allocatorRec struct {
	next      machine.Ino
	successor machine.Ino // the region that takes over; 0: this one has blocks left
}

func (r *allocatorRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.next)
	wire.Uvarint(c, &r.successor)
}

func (v view) allocator(region machine.Ino) (*allocatorRec, error) {
	r, err := load[allocatorRec](v, machine.ColAllocator, region, nil, "allocator row")
	if r == nil {
		r = &allocatorRec{next: max(region, 2*machine.Root)}
	}
	return r, err
}

// putAllocator writes at once, because a command may draw again.
func (c *change) putAllocator(region machine.Ino, r *allocatorRec) {
	c.tx.Put(machine.ColAllocator, region.Key(), nil, machine.Encode(r))
}

// drawBlocks draws count blocks in a row, in a region or in its successor.
func (c *change) drawBlocks(region machine.Ino, count uint32) (first machine.Ino, err error) {
	if c.layout.First == 0 {
		return c.drawLast(uint64(count))
	}
	r, err := c.allocator(region)
	if err != nil {
		return 0, err
	}
	if c.layout.Retired(r.next) {
		return c.drawRenewed(region, count)
	}
	if size := machine.Ino(count) << machine.BlockBits; r.successor == 0 && r.next+size <= c.layout.End(region) {
		r.next += size
		c.putAllocator(region, r)
		return r.next - size, c.usable()
	}
	if r.successor == 0 {
		r.successor, err = c.drawLast(uint64(machine.RegionSize >> machine.BlockBits))
		if err != nil {
			return 0, err
		}
		c.putAllocator(region, r)
	}
	first, err = c.drawBlocks(r.successor, count)
	if err == nil && c.layout.Region(first) != r.successor {
		r.successor = c.layout.Region(first)
		c.putAllocator(region, r)
	}
	return first, err
}

// drawLast draws blocks behind all others.
func (c *change) drawLast(count uint64) (first machine.Ino, err error) {
	f, err := c.filesystem()
	if err != nil {
		return 0, err
	}
	f.block += count
	f.changed = true
	return machine.Ino(f.block-count+1) << machine.BlockBits, nil
}

// drawn reports whether the block of a number has been drawn.
func (c *change) drawn(n machine.Ino) (bool, error) {
	if c.layout.Retired(n) { // perhaps in lost entries, and never again
		return true, c.usable()
	}
	if c.layout.First == 0 {
		f, err := c.filesystem()
		return err == nil && uint64(n>>machine.BlockBits) <= f.block, err
	}
	r, err := c.allocator(c.layout.Region(n))
	if err != nil {
		return false, err
	}
	return n < r.next, c.usable()
}

func applyDivide(_ *machine.Divide, c *change) (machine.Wirer, error) {
	f, err := c.filesystem()
	if err != nil || !c.layout.Whole() {
		return nil, err
	}
	last := machine.Ino(f.block) << machine.BlockBits
	if last != machine.Root {
		c.putAllocator(machine.Root, &allocatorRec{next: last + machine.Root})
	}
	first := last&^(machine.RegionSize-1) + machine.RegionSize
	f.block = uint64((first+machine.SpreadRegions*machine.RegionSize)>>machine.BlockBits) - 1
	f.changed = true
	c.put(machine.ColLayout, machine.Root, nil, &machine.Layout{First: first, Era: c.layout.Era})
	return nil, nil
}

// undivide takes the regions from a filesystem that has used none. A replica has the numbers of its source.
func (c *change) undivide() error {
	if c.layout.Split {
		return machine.Hinted(machine.Refuse(store.KindNotEmpty, machine.ReasonNotEmpty, "a filesystem that was split"), "a replica begins as a new filesystem")
	}
	if c.layout.First != machine.RegionSize || c.layout.Era != 0 {
		return nil
	}
	used := false
	err := c.eachIndexed(machine.ColAllocator, nil, func(_, _ []byte) (bool, error) {
		used = true
		return true, nil
	})
	if err != nil || used {
		return err
	}
	f, err := c.filesystem()
	if err == nil {
		f.block = uint64(machine.Root >> machine.BlockBits)
		f.changed = true
		c.layout = machine.Layout{}
		c.delete(machine.ColLayout, machine.Root, nil)
	}
	return err
}

func applyReserveIn(x *machine.ReserveIn, c *change) (machine.Wirer, error) {
	if err := c.alive(x.Session); err != nil {
		return nil, err
	}
	region := c.layout.Region(x.Region)
	if region >= c.layout.First+machine.SpreadRegions*machine.RegionSize { // a successor, if there is one
		if used, err := c.drawn(region); err != nil || !used {
			return nil, cmp.Or(err, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "the region of %v", x.Region))
		}
	}
	first, err := c.drawBlocks(region, max(x.Count, 1))
	return &machine.Reserved{First: first}, err
}

func readLayout(_ *machine.AskLayout, v view) (machine.Wirer, error) {
	return &machine.Layout{First: v.layout.First, Split: v.layout.Split}, nil
}
