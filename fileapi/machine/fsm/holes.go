package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// truncate gives a file a size. What is cut away is gone: a file that grows again
// has zeroes there. If there are too many chunks to cut, the file becomes shorter
// by those of one step, and the caller repeats the command.
func (c *change) truncate(x *inode, size uint64) error {
	if err := c.alterData(x); err != nil {
		return err
	}
	if size < x.Size {
		last := uint32((x.Size - 1) / machine.ChunkSize)
		chunks, more, err := c.chunks(&x.InodeRec, uint32(size/machine.ChunkSize), last, machine.StepChunks)
		if more {
			size = uint64(last-machine.StepChunks+1) * machine.ChunkSize
			chunks, _, err = c.chunks(&x.InodeRec, last-machine.StepChunks+1, last, machine.StepChunks)
		}
		if err != nil {
			return err
		}
		if err := c.data.cut(x, chunks, size, x.Size); err != nil {
			return err
		}
	}
	x.Size = size
	return nil
}

func applyPunch(x *machine.Punch, c *change) (machine.Wirer, error) {
	n, err := c.file(x.Ino)
	if err != nil {
		return nil, err
	}
	end := x.Off + x.Len
	if x.Len == 0 || end < x.Off {
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "%d bytes from %d on", x.Len, x.Off)
	}
	if end > machine.MaxSize {
		return nil, tooBig(x.Ino, end)
	}
	if err := c.alterData(n); err != nil {
		return nil, err
	}
	chunks, more, err := c.chunks(&n.InodeRec, uint32(x.Off/machine.ChunkSize), uint32((end-1)/machine.ChunkSize), machine.StepChunks)
	if err != nil {
		return nil, err
	}
	if more {
		end = uint64(chunks[len(chunks)-1]+1) * machine.ChunkSize
	}
	if err := c.data.cut(n, chunks, x.Off, end); err != nil {
		return nil, err
	}
	if x.Extend {
		n.Size = max(n.Size, end)
	}
	c.dropPrivileges(n)
	return &machine.Reached{Attr: n.Attr, Off: end}, nil
}
