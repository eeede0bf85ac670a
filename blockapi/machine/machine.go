package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// command is a change that a client asks for. apply returns the reply, nil if
// there is none.
type command interface {
	wirer
	apply(*change) (wirer, error)
}

// query is a question.
type query interface {
	wirer
	read(view) (wirer, error)
}

// Machine implements [store.Machine] for families of volumes. It has no state.
type Machine struct{}

var _ store.Machine = (*Machine)(nil)

// New returns the machine.
func New() *Machine { return &Machine{} }

// Kind implements [store.Machine].
func (*Machine) Kind() store.Kind { return store.KindBlock }

// open begins to read a command or query: behind the format byte is its number.
func open(b []byte) (c *wire.Coder, op opcode) {
	c = wire.NewReader(b)
	wire.U8(c, &op)
	return c, op
}

// Inspect implements [store.Machine]. What deletes frees space. So do flushes
// in the end, as they let the journal be trimmed, but they bring blobs.
func (*Machine) Inspect(cmd []byte) (frees bool, err error) {
	k, err := commands.Find(open(cmd))
	return k.Frees, err
}

// Apply implements [store.Machine].
func (*Machine) Apply(tx store.Txn, at store.Time, cmd []byte) ([]byte, error) {
	r, op := open(cmd)
	name, x, err := commands.Read(r, op)
	if err != nil {
		return nil, err
	}
	c := newChange(tx, at)
	if t, ok := x.(tokened); ok {
		c.digest(op, t)
	}
	reply, err := x.apply(c)
	if err == nil {
		err = c.commit()
	}
	if err != nil {
		return nil, named(name, err)
	}
	return encodeReply(reply), nil
}

// Read implements [store.Machine].
func (*Machine) Read(rd store.Reader, q []byte) ([]byte, error) {
	name, x, err := queries.Read(open(q))
	if err != nil {
		return nil, err
	}
	reply, err := x.read(view{rd})
	if err != nil {
		return nil, named(name, err)
	}
	return encodeReply(reply), nil
}

// empty is the reply of commands that have nothing to say.
type empty struct{}

func (*empty) wire(*wire.Coder) {}

func encodeReply(v wirer) []byte {
	if v == nil {
		v = &empty{}
	}
	return encode(v)
}

// References implements [store.Machine]: a blob has a live row for exactly as
// long as a row names it.
func (*Machine) References(rd store.Reader, key []byte, blobs []store.BlobID) ([]bool, error) {
	named := make([]bool, len(blobs))
	if string(key) != string(Key) {
		return named, nil
	}
	for i, b := range blobs {
		_, ok, err := rd.Get(colLive, Key, b[:])
		if err != nil {
			return nil, err
		}
		named[i] = ok
	}
	return named, nil
}
