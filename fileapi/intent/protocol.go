package intent

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Protocol is what the package needs to know of a state machine.
type Protocol struct {
	// FirstKey is the namespace's lowest key. See [Txn.RangeKey] and [Txn.FirstTime].
	FirstKey []byte
	// Intents and Decisions are two columns that the machine leaves to this package.
	Intents, Decisions store.Col
	// Own reports whether a column's rows are locked by key, together with those of all other such columns.
	Own func(store.Col) bool
	// Timed reports whether a column's suffixes depend on the time, so that a rehearsal cannot tell them.
	Timed func(store.Col) bool
	// Unlocked is a column under FirstKey whose single rows are read without a lock, so that readers never delay
	// a writer. A command sees such a row as it was at some time after it took its last lock. It must be
	// correct with that unless it also writes the row, which locks it as usual.
	Unlocked store.Col
	// OfRange are the columns that most requests read under their range's key, and OfKey those that they read
	// under each key that they use. A rehearsal reads them together, to save round trips.
	OfRange, OfKey []store.Col
	// OfFirst are the columns that many requests read under FirstKey. A rehearsal that needs one row there
	// also reads the first rows of each.
	OfFirst []store.Col

	// Run applies a command of the machine, and Answer answers a query.
	Run    func(t *Txn, at store.Time, cmd []byte) ([]byte, error)
	Answer func(t *Txn, query []byte) ([]byte, error)
	// Write is called before a change is applied that a command made in another range. A nil value deletes the row.
	Write func(tx store.Txn, col store.Col, key, suffix, value []byte) error
	// Dangling reports whether a query's error may come from seeing two ranges at different instants.
	Dangling func(error) bool
	// Waiting runs beside a command that has met a lock. It must return when ctx ends, which it does with the command.
	Waiting func(ctx context.Context, call store.Call, cmd []byte)

	// Patience is how long a request waits for an intent before it ends that, if its task may still run.
	Patience time.Duration
}

const (
	// marker is the first byte of this package's messages. No format of a machine has its number.
	marker = 0x80
	// messageBytes is about how many bytes of spans or rows go into one command. A group takes 1 MiB.
	messageBytes = 256 << 10
)

var formats = wire.Formats{Newest: 1}

type wirer interface{ wire(*wire.Coder) }

func encode(v wirer) []byte {
	c := wire.NewWriter(formats.Newest)
	if v != nil {
		v.wire(c)
	}
	return c.B
}

func decode(b []byte, v wirer, kind store.ErrKind, what string) error {
	return formats.Decode(b, v.wire, kind, what)
}

// opcode numbers commands and queries. Numbers are stored in logs.
type opcode uint8

const (
	opPrepare opcode = 1
	opStage   opcode = 2
	opCommit  opcode = 3
	opAbort   opcode = 4
	opFinish  opcode = 5
	opForget  opcode = 6
	opReserve opcode = 7

	queryRange    opcode = 128
	queryRows     opcode = 129
	queryDecision opcode = 130
	queryWithRows opcode = 131
)

type command interface {
	wirer
	apply(p *Protocol, tx store.Txn, at store.Time) ([]byte, error)
}

type query interface {
	wirer
	read(p *Protocol, rd store.Reader) ([]byte, error)
}

var commands = wire.Table[opcode, command]{
	Formats: &formats, Name: "command", Fields: command.wire,
	Kinds: map[opcode]wire.Kind[command]{
		opPrepare: {Name: "prepare intent", Make: func() command { return &prepare{} }},
		opStage:   {Name: "stage intent", Make: func() command { return &stage{} }},
		opCommit:  {Name: "commit intent", Make: func() command { return &commit{} }},
		opAbort:   {Name: "abort intent", Make: func() command { return &abort{} }},
		opFinish:  {Name: "finish intent", Make: func() command { return &finish{} }},
		opForget:  {Name: "forget intent", Make: func() command { return &forget{} }},
		opReserve: {Name: "reserve rows", Make: func() command { return &reserve{} }},
	},
}

var queries = wire.Table[opcode, query]{
	Formats: &formats, Name: "query", Fields: query.wire,
	Kinds: map[opcode]wire.Kind[query]{
		queryRange:    {Name: "describe range", Make: func() query { return &askRange{} }},
		queryRows:     {Name: "read rows", Make: func() query { return &askRows{} }},
		queryDecision: {Name: "read decision", Make: func() query { return &askDecision{} }},
		queryWithRows: {Name: "query several ranges", Make: func() query { return &withRows{} }},
	},
}

func message(op opcode, body wirer) []byte {
	c := wire.NewWriter(marker)
	c.B = append(c.B, formats.Newest)
	wire.Uvarint(c, &op)
	body.wire(c)
	return c.B
}

func open(msg []byte) (c *wire.Coder, op opcode) {
	c = wire.NewReader(msg[1:])
	wire.Uvarint(c, &op)
	return c, op
}

// Owns reports whether a command or query is of this package. Only nodes may send those.
func Owns(msg []byte) bool { return len(msg) > 0 && msg[0] == marker }

// Inspect checks a command of this package, and returns the machine's command in it, if there is one.
// All others must run on a full disk.
func Inspect(cmd []byte) (inner []byte, err error) {
	_, x, err := commands.Read(open(cmd))
	if c, ok := x.(*commit); ok && err == nil {
		return c.cmd, nil
	}
	return nil, err
}

// Apply applies any command in a namespace that has been split.
func (p *Protocol) Apply(tx store.Txn, at store.Time, cmd []byte) ([]byte, error) {
	if !Owns(cmd) {
		t, err := p.newTxn(tx, tx, id{}, pages(nil))
		if err != nil {
			return nil, err
		}
		return t.run(at, cmd)
	}
	_, x, err := commands.Read(open(cmd))
	if err != nil {
		return nil, err
	}
	return x.apply(p, tx, at)
}

// Read answers any query in a namespace that has been split.
func (p *Protocol) Read(rd store.Reader, q []byte) ([]byte, error) {
	if !Owns(q) {
		return (&withRows{query: q}).read(p, rd)
	}
	_, x, err := queries.Read(open(q))
	if err != nil {
		return nil, err
	}
	return x.read(p, rd)
}

// rangeKey returns the key of the rows that each range has once.
func (p *Protocol) rangeKey(rd store.Reader) []byte {
	if start := rd.RangeStart(); len(start) > 0 {
		return start
	}
	return p.FirstKey
}

// load reads a row into v, and reports whether it is there.
func load(rd store.Reader, col store.Col, key, suffix []byte, v wirer) (bool, error) {
	b, ok, err := rd.Get(col, key, suffix)
	if err != nil || !ok {
		return false, err
	}
	return true, decode(b, v, store.KindCorrupt, "intent row")
}
