package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyGather(x *machine.Gather, c *change) (machine.Wirer, error) {
	to, err := gatherFile(x, c, x.To)
	if err != nil {
		return nil, err
	}
	if err := c.alterData(to); err != nil {
		return nil, err
	}
	first := x.Off
	for _, n := range x.From {
		from, err := gatherFile(x, c, n)
		if err != nil {
			return nil, err
		}
		end := x.Off + from.Size
		switch {
		case from.Size == 0:
			continue
		case end > machine.MaxSize:
			return nil, tooBig(x.To, end)
		case end-first > machine.StepChunks*machine.ChunkSize || from == to:
			return nil, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "too much for one step")
		}
		if err := copyRange(&machine.Copy{ToOff: x.Off}, c, from, to, from.Size); err != nil {
			return nil, err
		}
		x.Off = end
	}
	to.Size = max(to.Size, x.Off)
	return &to.Attr, nil
}

// gatherFile returns a file of the stage.
func gatherFile(x *machine.Gather, c *change, n machine.Ino) (*inode, error) {
	f, err := c.file(n)
	if err == nil && f.Parent != x.Stage.Dir {
		err = noEntry(x.Stage.Dir, n.String())
	}
	return f, err
}
