package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Gather lays all bytes of files in a stage behind each other into another one there, from
// Off on. No data is copied.
type Gather struct {
	Stage StageID
	To    Ino
	Off   uint64
	From  []Ino // at most MaxGather, and not more than 16 GiB
}

func (x *Gather) wire(c *wire.Coder) {
	x.Stage.wire(c)
	wire.Uvarint(c, &x.To)
	wire.Uvarint(c, &x.Off)
	wire.List(c, &x.From, MaxGather, func(n *Ino) { wire.Uvarint(c, n) })
}

func (x *Gather) apply(c *change) (wirer, error) {
	to, err := x.file(c, x.To)
	if err != nil {
		return nil, err
	}
	if err := c.alterData(to); err != nil {
		return nil, err
	}
	first := x.Off
	for _, n := range x.From {
		from, err := x.file(c, n)
		if err != nil {
			return nil, err
		}
		end := x.Off + from.Size
		switch {
		case from.Size == 0:
			continue
		case end > MaxSize:
			return nil, tooBig(x.To, end)
		case end-first > stepChunks*ChunkSize || from == to:
			return nil, refuse(store.KindInvalid, ReasonArgument, "too much for one step")
		}
		if err := (&Copy{ToOff: x.Off}).copy(c, from, to, from.Size); err != nil {
			return nil, err
		}
		x.Off = end
	}
	to.Size = max(to.Size, x.Off)
	return &to.Attr, nil
}

// file returns a file of the stage.
func (x *Gather) file(c *change, n Ino) (*inode, error) {
	f, err := c.file(n)
	if err == nil && f.Parent != x.Stage.Dir {
		err = noEntry(x.Stage.Dir, n.String())
	}
	return f, err
}
