package machine

import (
	"errors"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// command is a change that a client asks for. apply returns the reply, nil if
// there is none.
type command interface {
	wirer
	apply(*change) (wirer, error)
}

// called is a command of a user in a session, which must not be over.
type called interface{ caller() *Caller }

// query is a question.
type query interface {
	wirer
	read(view) (wirer, error)
}

// Machine implements [store.Machine] for filesystems. It has no state.
type Machine struct{}

var (
	_ store.Machine = (*Machine)(nil)
	_ store.Pinner  = (*Machine)(nil)
	_ store.Waiter  = (*Machine)(nil)
)

// New returns the machine.
func New() *Machine { return &Machine{} }

// Kind implements [store.Machine].
func (*Machine) Kind() store.Kind { return store.KindFile }

// Pinned implements [store.Pinner]. What a query sees of snapshots it has from other rows.
func (*Machine) Pinned() []store.Col { return []store.Col{colNewest, colTrashTime, colLayout} }

// open begins to read a command or query: behind the format byte is its number.
func open(b []byte) (c *wire.Coder, op opcode) {
	c = wire.NewReader(b)
	wire.Uvarint(c, &op)
	return c, op
}

// Inspect implements [store.Machine].
func (*Machine) Inspect(cmd []byte) (frees bool, err error) {
	if intent.Owns(cmd) {
		if cmd, err = intent.Inspect(cmd); err != nil || cmd == nil {
			return err == nil, err
		}
	}
	k, err := commands.Find(open(cmd))
	return k.Frees || err == nil && runsWhenFull(cmd), err
}

// Apply implements [store.Machine].
func (*Machine) Apply(tx store.Txn, at store.Time, cmd []byte) ([]byte, error) {
	if intent.Owns(cmd) {
		return protocol.Apply(tx, at, cmd)
	}
	name, x, err := commands.Read(open(cmd))
	if err != nil {
		return nil, err
	}
	l, err := layoutOf(tx)
	if err != nil {
		return nil, err
	}
	if l.Split {
		return protocol.Apply(tx, at, cmd)
	}
	return newChange(view{rd: tx, layout: l}, tx, at).reply(name, x)
}

// reply applies a command, and encodes its reply.
func (c *change) reply(name string, x command) ([]byte, error) {
	reply, err := run(c, x)
	if err != nil {
		return nil, named(name, err)
	}
	return encode(reply), nil
}

// run applies a command. Every command of a session that is over is refused, so
// what a client still sends that has lost its locks changes nothing.
func run(c *change, x command) (*answer, error) {
	c.cmd = x
	if err := c.admit(x); err != nil {
		return nil, err
	}
	if u, ok := x.(called); ok {
		c.who = u.caller()
		if err := c.alive(c.who.Session); err != nil {
			return nil, err
		}
	}
	reply, err := x.apply(c)
	if err != nil && !errors.Is(err, errLent) {
		return nil, err
	}
	recalled, err := c.commit()
	return &answer{recalled, reply}, err
}

// answer is the reply to a command. If leases had to be recalled first, it had no
// other effect, and there is no body.
type answer struct {
	recalled bool
	body     wirer
}

func (a *answer) wire(c *wire.Coder) {
	c.Bool(&a.recalled)
	if !a.recalled && a.body != nil {
		a.body.wire(c)
	}
}

// Read implements [store.Machine].
func (*Machine) Read(rd store.Reader, q []byte) ([]byte, error) {
	if intent.Owns(q) {
		return protocol.Read(rd, q)
	}
	name, x, err := queries.Read(open(q))
	if err != nil {
		return nil, err
	}
	l, err := layoutOf(rd)
	if err != nil {
		return nil, err
	}
	if l.Split {
		return protocol.Read(rd, q)
	}
	return view{rd: rd, layout: l}.reply(name, x)
}

// reply answers a query, and encodes its reply.
func (v view) reply(name string, x query) ([]byte, error) {
	reply, err := v.answer(x)
	if err != nil {
		return nil, named(name, err)
	}
	if reply == nil { // see awaitNotices
		return nil, nil
	}
	return encode(reply), nil
}

// References implements [store.Machine]: a blob has a row under the key that it
// was written for, for exactly as long as an extent names it.
func (*Machine) References(rd store.Reader, key []byte, blobs []store.BlobID) ([]bool, error) {
	named := make([]bool, len(blobs))
	for i, b := range blobs {
		_, ok, err := rd.Get(colBlob, key, b[:])
		if err != nil {
			return nil, err
		}
		named[i] = ok
	}
	return named, nil
}
