package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyPass(x *machine.Pass, c *change) (machine.Wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	l, err := c.lifecycle()
	if err != nil || l.Worker != x.Worker && c.at < l.At+turn && l.Next != 0 || !l.Due(c.at) {
		return l, err
	}
	l.Worker, l.At = x.Worker, c.at
	switch {
	case l.Next == 0:
		l.Next = machine.Root
		l.Counted = machine.Tiers{}
		l.Trouble = ""
	case x.From == l.Next:
		for i := range l.Counted {
			l.Counted[i] += x.Counted[i]
		}
		if l.Next = x.To; l.Next == 0 {
			l.Ended, l.Held = c.at, l.Counted
		}
	}
	if x.Trouble != "" {
		l.Trouble = x.Trouble
	}
	c.put(machine.ColLifecycle, machine.Root, nil, l)
	return l, nil
}

func readTransitions(x *machine.AskTransitions, v view) (machine.Wirer, error) {
	l, err := v.lifecycle()
	if err != nil {
		return nil, err
	}
	it, err := v.rd.Iter(machine.ColInode, nil, nil)
	if err != nil {
		return nil, err
	}
	out := &machine.Transitions{}
	err = x.Look(it, l, out)
	if cerr := it.Close(); err == nil {
		err = cerr
	}
	return out, err
}

func applyMoveChunk(x *machine.MoveChunk, c *change) (machine.Wirer, error) {
	if err := c.usable(); err != nil { // it may have been ended
		return nil, err
	}
	return nil, layChunkCopy(&x.ChunkCopy, c)
}

func applySettle(x *machine.Settle, c *change) (machine.Wirer, error) {
	if err := c.usable(); err != nil {
		return nil, err
	}
	n, err := c.file(x.Ino)
	if err != nil {
		return nil, err
	}
	if n.Data != x.Data {
		return nil, machine.Refuse(store.KindConflict, machine.ReasonVersion, "%v", x.Ino)
	}
	n.setTier(machine.TierRec{Tier: x.Tier, Settled: n.Version, Used: n.Used})
	return nil, nil
}
