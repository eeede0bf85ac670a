package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyShift(x *machine.Shift, c *change) (machine.Wirer, error) {
	n, err := c.file(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := checkShift(x, n); err != nil {
		return nil, err
	}
	if err := c.alterData(n); err != nil {
		return nil, err
	}
	chunks, more, err := c.chunks(&n.InodeRec, uint32(x.Off/machine.ChunkSize), uint32((n.Size-1)/machine.ChunkSize), machine.StepChunks)
	if err != nil {
		return nil, err
	}
	if more {
		return nil, machine.Hinted(machine.Refuse(store.KindInvalid, machine.ReasonSupport, "%v", x.Ino), "at most 16 GiB can be moved")
	}
	from, to := x.Off+x.Len, x.Off
	if x.Insert {
		from, to = x.Off, x.Off+x.Len
	}
	moved, err := c.data.pieces(n, chunks, from, n.Size)
	if err != nil {
		return nil, err
	}
	if err := c.data.cut(n, chunks, x.Off, n.Size); err != nil {
		return nil, err
	}
	for _, p := range moved {
		p.off = p.off - from + to
		if err := c.data.lay(n, p); err != nil {
			return nil, err
		}
	}
	n.Size = n.Size - from + to
	c.dropPrivileges(n)
	return &n.Attr, nil
}

func checkShift(x *machine.Shift, n *inode) error {
	end := x.Off + x.Len
	switch {
	case x.Len == 0 || (x.Off|x.Len)%machine.ShiftUnit != 0 || end < x.Off:
		return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "%d bytes from %d on", x.Len, x.Off)
	case x.Insert && x.Off >= n.Size, !x.Insert && end >= n.Size:
		return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "the stretch reaches the end of %v", x.Ino)
	case x.Insert && (x.Len > machine.MaxSize || n.Size+x.Len > machine.MaxSize):
		return tooBig(x.Ino, n.Size+x.Len)
	}
	return nil
}

func applyCopy(x *machine.Copy, c *change) (machine.Wirer, error) {
	from, err := c.source(x.From)
	if err != nil {
		return nil, err
	}
	to, err := c.file(x.To)
	if err != nil {
		return nil, err
	}
	if x.FromOff >= from.Size || x.Len == 0 {
		return &machine.Copied{Attr: to.Attr}, nil
	}
	n := min(x.Len, from.Size-x.FromOff, machine.MaxCopy)
	switch {
	case from == to && x.FromOff < x.ToOff+n && x.ToOff < x.FromOff+n:
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "a copy over itself in %v", x.From)
	case x.ToOff > machine.MaxSize || x.ToOff+n > machine.MaxSize:
		return nil, tooBig(x.To, x.ToOff)
	}
	if err := c.alterData(to); err != nil {
		return nil, err
	}
	if err := copyRange(x, c, from, to, n); err != nil {
		return nil, err
	}
	to.Size = max(to.Size, x.ToOff+n)
	c.dropPrivileges(to)
	return &machine.Copied{Attr: to.Attr, Len: n}, nil
}

func copyRange(x *machine.Copy, c *change, from, to *inode, n uint64) error {
	chunks, _, err := c.of(from).chunks(&from.InodeRec, uint32(x.FromOff/machine.ChunkSize), uint32((x.FromOff+n-1)/machine.ChunkSize), machine.StepChunks)
	if err != nil {
		return err
	}
	pieces, err := c.data.pieces(from, chunks, x.FromOff, x.FromOff+n)
	if err != nil {
		return err
	}
	chunks, _, err = c.chunks(&to.InodeRec, uint32(x.ToOff/machine.ChunkSize), uint32((x.ToOff+n-1)/machine.ChunkSize), machine.StepChunks)
	if err != nil {
		return err
	}
	if err := c.data.cut(to, chunks, x.ToOff, x.ToOff+n); err != nil {
		return err
	}
	for _, p := range pieces {
		p.off = p.off - x.FromOff + x.ToOff
		if err := c.data.lay(to, p); err != nil {
			return err
		}
	}
	return nil
}
