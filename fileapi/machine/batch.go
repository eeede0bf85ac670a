package machine

import "github.com/cairn-storage/cairn/internal/wire"

// Batch is what a session has done in directories that only it sees, because it has the lease to
// write to them. Its programs were told already that it is done, and what came of it: see
// [Make.Expect] and [SetAttr.Expect]. All of it takes effect, in its order, or none.
//
// A batch of several parts is refused with [ReasonAlone] if one of them has to look at many rows,
// and with [ReasonRecall] if one needs leases of others, which are not recalled. Each part can be
// done as a batch of its own then. Leases to read what is removed or renamed are recalled and not
// waited for: see recallMoved.
//
// Mounts send it in a [Commit]. The logs of the first release also have it by itself.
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
	Command
	Called
	opcode() Opcode
}

func (*Make) opcode() Opcode    { return OpMake }
func (*Write) opcode() Opcode   { return OpWrite }
func (*SetAttr) opcode() Opcode { return OpSetAttr }
func (*Remove) opcode() Opcode  { return OpRemove }
func (*Rename) opcode() Opcode  { return OpRename }

func late(op Opcode) Late {
	if k, ok := Commands.Kinds[op]; ok {
		if x, ok := k.Make().(Late); ok && x.opcode() == op { // others embed these
			return x
		}
	}
	return nil
}

// String says what the part does, for people.
func (p *Part) String() string { return Commands.Kinds[p.Command.opcode()].Name }

func (p *Part) Wire(c *wire.Coder) {
	wire.U64(c, &p.At)
	wire.Uvarint(c, &p.Ino)
	var op Opcode
	if !c.Reading {
		op = p.Command.opcode()
	}
	if wire.Uvarint(c, &op); c.Reading {
		p.Command = late(op)
	}
	if c.Require(p.Command != nil); p.Command != nil {
		p.Command.Wire(c)
	}
}

func (x *Batch) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	wire.List(c, &x.Parts, MaxBatch, func(p *Part) { p.Wire(c) })
}

// Batched has for each Write the Version of the file then, for others 0.
type Batched struct{ Versions []uint64 }

func (b *Batched) Wire(c *wire.Coder) {
	wire.List(c, &b.Versions, MaxBatch, func(v *uint64) { wire.Uvarint(c, v) })
}

// Reserve draws numbers for the directories that a session will make behind its lease.
type Reserve struct{ Session SessionID }

func (x *Reserve) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Session) }

// Reserved are ReservedDirs numbers.
type Reserved struct{ First Ino }

// All returns the numbers.
func (r *Reserved) All() []Ino {
	all := make([]Ino, ReservedDirs)
	for i := range all {
		all[i] = r.First + Ino(i)<<BlockBits
	}
	return all
}

func (r *Reserved) Wire(c *wire.Coder) { wire.Uvarint(c, &r.First) }
