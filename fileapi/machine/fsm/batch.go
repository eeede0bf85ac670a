package fsm

import (
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyBatch(x *machine.Batch, c *change) (machine.Wirer, error) {
	return eachPart(x, c, func(p *machine.Part) (uint64, error) { return applyPart(p, c, x.Session, true) })
}

// eachPart applies the parts in their order.
func eachPart(x *machine.Batch, c *change, apply func(*machine.Part) (version uint64, err error)) (*machine.Batched, error) {
	now, several := c.now, len(x.Parts) > 1
	if several && slices.ContainsFunc(x.Parts, func(p machine.Part) bool { return !c.local(p.Route()) }) {
		return nil, machine.Refuse(store.KindConflict, machine.ReasonAlone, "parts in several ranges")
	}
	if err := c.alive(x.Session); err != nil {
		return nil, err
	}
	if several {
		c.rd = parts{c.tx}
	}
	out := &machine.Batched{}
	for i := range x.Parts {
		p := &x.Parts[i]
		if i > 0 { // what is done next finds these rows
			if err := c.write(); err != nil {
				return nil, err
			}
			c.rows = c.rows[:0]
		}
		c.now = p.At
		if max(p.At-now, now-p.At) > machine.MaxLease*int64(time.Millisecond) {
			c.now = now
		}
		version, err := apply(p)
		if err != nil {
			return nil, err
		}
		if several && len(c.recalls) > 0 {
			return nil, machine.Refuse(store.KindConflict, machine.ReasonRecall, "%v", c.recalls[0].Ino)
		}
		out.Versions = append(out.Versions, version)
	}
	return out, nil
}

func applyPart(p *machine.Part, c *change, s machine.SessionID, acknowledged bool) (version uint64, err error) {
	c.who = p.Command.Sender()
	c.who.Session = s
	switch x := p.Command.(type) {
	case *machine.Make:
		x.Promised, x.Exclusive = p.Ino, true
	case *machine.SetAttr:
		if x.Set&machine.SetSize != 0 {
			return 0, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "size of %v", x.Ino)
		}
	}
	r, err := applyCommand(p.Command, c)
	if err != nil {
		return 0, err
	}
	switch x := p.Command.(type) {
	case *machine.Write:
		version = r.(*machine.Written).Version
	case *machine.Remove:
		if acknowledged {
			err = c.recallMoved(x.Dir)
		}
	case *machine.Rename:
		if acknowledged {
			err = c.recallMoved(x.Dir, x.ToDir)
		}
	}
	return version, err
}

// recallMoved recalls the leases to read what got or lost a name in some directories, and lets the
// command go on. Programs were told that it is done, so waiting would hide nothing from anybody. It
// would keep the session from giving its directories back, for which the holders may wait in turn.
func (c *change) recallMoved(dirs ...machine.Ino) error {
	if slices.ContainsFunc(c.recalls, func(x *inode) bool { return slices.Contains(dirs, x.Ino) || x.Flags&machine.FlagWriter != 0 }) {
		return nil // the command has to wait anyway
	}
	for _, x := range c.recalls {
		for i := range x.leases.leases {
			if l := &x.leases.leases[i]; l.session != c.who.Session {
				if err := c.recallOne(x.Ino, l); err != nil {
					return err
				}
			}
		}
		c.putLeases(x, x.leases)
	}
	c.recalls = nil
	return nil
}

// parts are the rows for a batch of several. An iterator would not find what they wrote.
type parts struct{ store.Txn }

func (parts) Iter(store.Col, []byte, []byte) (store.Iterator, error) {
	return nil, machine.Refuse(store.KindConflict, machine.ReasonAlone, "a part that looks at many rows")
}

func applyReserve(x *machine.Reserve, c *change) (machine.Wirer, error) {
	return applyReserveIn(&machine.ReserveIn{Session: x.Session, Region: machine.Root, Count: machine.ReservedDirs}, c)
}

// reserved checks the number of a new directory: it was drawn, and nothing has it. That nobody
// else is to use it, or again, is left to the session: else it harms files that it may change
// anyway.
func (c *change) reserved(n machine.Ino) error {
	drawn, err := c.drawn(n)
	if err != nil {
		return err
	}
	if n&machine.BlockMask != 0 || n <= machine.Root || !drawn {
		return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "%v for a directory", n)
	}
	_, err = c.inode(n)
	if store.ReasonOf(err) == machine.ReasonStale {
		return nil
	}
	if err == nil {
		err = machine.Refuse(store.KindConflict, machine.ReasonVersion, "%v, which is there", n)
	}
	return err
}
