package machine

import (
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Batch is what a session has done in directories that only it sees, because it has the lease to
// write to them. Its programs were told already that it is done, and what came of it: see
// [Make.Expect] and [SetAttr.Expect]. All of it takes effect, in its order, or none.
//
// A batch of several parts is refused with [ReasonAlone] if one of them has to look at many rows,
// and with [ReasonRecall] if one needs leases of others, which are not recalled. Each part can be
// done as a batch of its own then. Leases to read what is removed or renamed are recalled and not
// waited for: see recallMoved.
//
// Older mounts send it by itself; current ones send a [Commit].
type Batch struct {
	Session SessionID
	Parts   []Part // at most MaxBatch
}

// Part is a command of a Batch.
type Part struct {
	At      int64 // when it was done, in nanoseconds
	Ino     Ino   // that a Make must give; 0: any. Those of directories are from [Client.Reserve]
	Command Late
}

// Late is a command that may be given late: [Make], [Write], [SetAttr] without a size, [Remove] or
// [Rename].
type Late interface {
	command
	called
	opcode() opcode
}

func (*Make) opcode() opcode    { return opMake }
func (*Write) opcode() opcode   { return opWrite }
func (*SetAttr) opcode() opcode { return opSetAttr }
func (*Remove) opcode() opcode  { return opRemove }
func (*Rename) opcode() opcode  { return opRename }

func late(op opcode) Late {
	if k, ok := commands.Kinds[op]; ok {
		if x, ok := k.Make().(Late); ok && x.opcode() == op { // others embed these
			return x
		}
	}
	return nil
}

// String says what the part does, for people.
func (p *Part) String() string { return commands.Kinds[p.Command.opcode()].Name }

func (p *Part) wire(c *wire.Coder) {
	wire.U64(c, &p.At)
	wire.Uvarint(c, &p.Ino)
	var op opcode
	if !c.Reading {
		op = p.Command.opcode()
	}
	if wire.Uvarint(c, &op); c.Reading {
		p.Command = late(op)
	}
	if c.Require(p.Command != nil); p.Command != nil {
		p.Command.wire(c)
	}
}

func (x *Batch) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	wire.List(c, &x.Parts, MaxBatch, func(p *Part) { p.wire(c) })
}

// Batched has for each Write the Version of the file then, for others 0.
type Batched struct{ Versions []uint64 }

func (b *Batched) wire(c *wire.Coder) {
	wire.List(c, &b.Versions, MaxBatch, func(v *uint64) { wire.Uvarint(c, v) })
}

func (x *Batch) apply(c *change) (wirer, error) {
	return x.each(c, func(p *Part) (uint64, error) { return p.apply(c, x.Session, true) })
}

// each applies the parts in their order.
func (x *Batch) each(c *change, apply func(*Part) (version uint64, err error)) (*Batched, error) {
	now, several := c.now, len(x.Parts) > 1
	if several && slices.ContainsFunc(x.Parts, func(p Part) bool { return !c.local(p.home()) }) {
		return nil, refuse(store.KindConflict, ReasonAlone, "parts in several ranges")
	}
	if err := c.alive(x.Session); err != nil {
		return nil, err
	}
	if several {
		c.rd = parts{c.tx}
	}
	out := &Batched{}
	for i := range x.Parts {
		p := &x.Parts[i]
		if i > 0 { // what is done next finds these rows
			if err := c.write(); err != nil {
				return nil, err
			}
			c.rows = c.rows[:0]
		}
		if c.now = p.At; max(p.At-now, now-p.At) > MaxLease*int64(time.Millisecond) {
			c.now = now
		}
		version, err := apply(p)
		if err != nil {
			return nil, err
		}
		if several && len(c.recalls) > 0 {
			return nil, refuse(store.KindConflict, ReasonRecall, "%v", c.recalls[0].Ino)
		}
		out.Versions = append(out.Versions, version)
	}
	return out, nil
}

func (p *Part) apply(c *change, s SessionID, acknowledged bool) (version uint64, err error) {
	c.who = p.Command.caller()
	c.who.Session = s
	switch x := p.Command.(type) {
	case *Make:
		x.promised, x.Exclusive = p.Ino, true
	case *SetAttr:
		if x.Set&SetSize != 0 {
			return 0, refuse(store.KindInvalid, ReasonArgument, "size of %v", x.Ino)
		}
	}
	r, err := p.Command.apply(c)
	if err != nil {
		return 0, err
	}
	switch x := p.Command.(type) {
	case *Write:
		version = r.(*Written).Version
	case *Remove:
		if acknowledged {
			err = c.recallMoved(x.Dir)
		}
	case *Rename:
		if acknowledged {
			err = c.recallMoved(x.Dir, x.ToDir)
		}
	}
	return version, err
}

// recallMoved recalls the leases to read what got or lost a name in some directories, and lets the
// command go on. Programs were told that it is done, so waiting would hide nothing from anybody. It
// would keep the session from giving its directories back, for which the holders may wait in turn.
func (c *change) recallMoved(dirs ...Ino) error {
	if slices.ContainsFunc(c.recalls, func(x *inode) bool { return slices.Contains(dirs, x.Ino) || x.flags&flagWriter != 0 }) {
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
	return nil, refuse(store.KindConflict, ReasonAlone, "a part that looks at many rows")
}

// Reserve draws numbers for the directories that a session will make behind its lease.
type Reserve struct{ Session SessionID }

func (x *Reserve) wire(c *wire.Coder) { wire.Uvarint(c, &x.Session) }

// Reserved are ReservedDirs numbers.
type Reserved struct{ First Ino }

// All returns the numbers.
func (r *Reserved) All() []Ino {
	all := make([]Ino, ReservedDirs)
	for i := range all {
		all[i] = r.First + Ino(i)<<blockBits
	}
	return all
}

func (r *Reserved) wire(c *wire.Coder) { wire.Uvarint(c, &r.First) }

func (x *Reserve) apply(c *change) (wirer, error) {
	return (&ReserveIn{x.Session, Root, ReservedDirs}).apply(c)
}

// reserved checks the number of a new directory: it was drawn, and nothing has it. That nobody
// else is to use it, or again, is left to the session: else it harms files that it may change
// anyway.
func (c *change) reserved(n Ino) error {
	drawn, err := c.drawn(n)
	if err != nil {
		return err
	}
	if n&blockMask != 0 || n <= Root || !drawn {
		return refuse(store.KindInvalid, ReasonArgument, "%v for a directory", n)
	}
	if _, err = c.inode(n); store.ReasonOf(err) == ReasonStale {
		return nil
	}
	if err == nil {
		err = refuse(store.KindConflict, ReasonVersion, "%v, which is there", n)
	}
	return err
}
