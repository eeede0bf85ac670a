package fsm

import (
	"errors"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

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
func (*Machine) Pinned() []store.Col {
	return []store.Col{machine.ColNewest, machine.ColTrashTime, machine.ColLayout}
}

// Inspect implements [store.Machine].
func (*Machine) Inspect(cmd []byte) (frees bool, err error) {
	if intent.Owns(cmd) {
		if cmd, err = intent.Inspect(cmd); err != nil || cmd == nil {
			return err == nil, err
		}
	}
	k, err := machine.Commands.Find(machine.OpenMessage(cmd))
	return k.Frees || err == nil && runsWhenFull(cmd), err
}

// Apply implements [store.Machine].
func (*Machine) Apply(tx store.Txn, at store.Time, cmd []byte) ([]byte, error) {
	if intent.Owns(cmd) {
		return protocol.Apply(tx, at, cmd)
	}
	name, x, err := machine.Commands.Read(machine.OpenMessage(cmd))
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
func (c *change) reply(name string, x machine.Command) ([]byte, error) {
	reply, err := run(c, x)
	if err != nil {
		return nil, machine.Named(name, err)
	}
	return machine.Encode(reply), nil
}

// run applies a command. Every command of a session that is over is refused, so
// what a client still sends that has lost its locks changes nothing.
func run(c *change, x machine.Command) (*machine.Answer, error) {
	c.cmd = x
	if err := c.admit(x); err != nil {
		return nil, err
	}
	if u, ok := x.(machine.Called); ok {
		c.who = u.Sender()
		if err := c.alive(c.who.Session); err != nil {
			return nil, err
		}
	}
	reply, err := applyCommand(x, c)
	if err != nil && !errors.Is(err, errLent) {
		return nil, err
	}
	recalled, err := c.commit()
	return &machine.Answer{Recalled: recalled, Body: reply}, err
}

// Read implements [store.Machine].
func (*Machine) Read(rd store.Reader, q []byte) ([]byte, error) {
	if intent.Owns(q) {
		return protocol.Read(rd, q)
	}
	name, x, err := machine.Queries.Read(machine.OpenMessage(q))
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
func (v view) reply(name string, x machine.Query) ([]byte, error) {
	reply, err := v.answer(x)
	if err != nil {
		return nil, machine.Named(name, err)
	}
	if reply == nil { // see AwaitNotices
		return nil, nil
	}
	return machine.Encode(reply), nil
}

// References implements [store.Machine]: a blob has a row under the key that it
// was written for, for exactly as long as an extent names it.
func (*Machine) References(rd store.Reader, key []byte, blobs []store.BlobID) ([]bool, error) {
	named := make([]bool, len(blobs))
	for i, b := range blobs {
		_, ok, err := rd.Get(machine.ColBlob, key, b[:])
		if err != nil {
			return nil, err
		}
		named[i] = ok
	}
	return named, nil
}
