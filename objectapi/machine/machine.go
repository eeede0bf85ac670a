package machine

import "github.com/cairn-storage/cairn/store"

// opcode numbers commands and queries. Numbers are stored in logs.
type opcode uint8

// The commands.
const (
	opPut           opcode = 1
	opDeleteCurrent opcode = 2 // retired
	opSetTags       opcode = 3 // retired
	opCreate        opcode = 4
	opPutPart       opcode = 5
	opComplete      opcode = 6
	opAbort         opcode = 7
	opDrain         opcode = 8
	opSeal          opcode = 9
	opUnseal        opcode = 10
	opDiscard       opcode = 11
	opUnder         opcode = 12 // an envelope
	opAdopt         opcode = 13
	opDelete        opcode = 14
	opUpdate        opcode = 15
	opDone          opcode = 16
	opTurn          opcode = 17
	opRename        opcode = 18
	opAppend        opcode = 19

	opEnqueue  opcode = 35
	opDequeue  opcode = 36
	opClear    opcode = 37
	opMove     opcode = 25
	opExpire   opcode = 20
	opRemind   opcode = 21
	opReplica  opcode = 40 // part of an envelope
	opDispatch opcode = 41
	opSettle   opcode = 42
	opImport   opcode = 43 // part of an envelope
	opCount    opcode = 44

	opStage   opcode = 45
	opLeave   opcode = 46
	opArrive  opcode = 47
	opDecide  opcode = 48
	opLeft    opcode = 49
	opRelease opcode = 50

	opRepack     opcode = 51
	opPutSetting opcode = 52
	opKeepNull   opcode = 53 // before an envelope
)

// The queries.
const (
	askGet          opcode = 128
	askList         opcode = 129
	askUpload       opcode = 130
	askListParts    opcode = 131
	askListUploads  opcode = 132
	askObjectParts  opcode = 133
	askDead         opcode = 134
	askListVersions opcode = 135
	askEvents       opcode = 136
	askReplication  opcode = 137
	askTurn         opcode = 138
	askNextPart     opcode = 139

	askFeeds     opcode = 155
	askNotices   opcode = 156
	askHoldings  opcode = 145
	askReminders opcode = 140
	askShipments opcode = 160
	askBacklog   opcode = 161
	askTally     opcode = 162
	askBody      opcode = 163
	askLeaving   opcode = 164
	askTickets   opcode = 165
	askReleases  opcode = 166
	askSetting   opcode = 167
)

// Machine implements [store.Machine] for objects. It has no state.
type Machine struct {
	minPart   int64 // MinPart, except in tests
	countPage int   // countPage, except in tests
}

var (
	_ store.Machine = (*Machine)(nil)
	_ store.Pinner  = (*Machine)(nil)
)

// New returns the machine.
func New() *Machine { return &Machine{minPart: MinPart, countPage: countPage} }

// Kind implements [store.Machine].
func (m *Machine) Kind() store.Kind { return store.KindObject }

// Pinned implements [store.Pinner]. A query that sees a seal row early finds the
// bucket gone, or open again, and what it then reads of its objects is what was
// there before: none, as only an empty bucket is sealed.
func (m *Machine) Pinned() []store.Col { return []store.Col{colSeal} }

// command is how a command is run.
type command struct {
	apply func(*Machine, *txn, *decoder) ([]byte, error)
	// frees tells that it gives space back, or is needed for that.
	frees bool
	// sealed tells that it works on a sealed bucket; to all others that is gone.
	sealed bool
}

// plain adapts what needs nothing of the machine.
func plain(f func(*txn, *decoder) ([]byte, error)) func(*Machine, *txn, *decoder) ([]byte, error) {
	return func(_ *Machine, t *txn, d *decoder) ([]byte, error) { return f(t, d) }
}

var commands = map[opcode]command{
	opPut:     {apply: plain(applyPut)},
	opDelete:  {apply: plain(applyDelete), frees: true},
	opUpdate:  {apply: plain(applyUpdate), frees: true},
	opRename:  {apply: plain(applyRename)},
	opAppend:  {apply: plain(applyAppend)},
	opMove:    {apply: plain(applyMove), frees: true},
	opRepack:  {apply: plain(applyRepack), frees: true},
	opDiscard: {apply: (*Machine).applyDiscard, frees: true},

	opExpire: {apply: plain(applyExpire), frees: true},
	opRemind: {apply: plain(applyRemind), frees: true},

	opCreate:   {apply: plain(applyCreate)},
	opPutPart:  {apply: plain(applyPutPart)},
	opComplete: {apply: (*Machine).applyComplete},
	opAbort:    {apply: plain(applyAbort), frees: true},

	opDrain:  {apply: plain(applyDrain), frees: true, sealed: true},
	opSeal:   {apply: plain(applySeal), frees: true, sealed: true},
	opUnseal: {apply: plain(applyUnseal), frees: true, sealed: true},
	opAdopt:  {apply: plain(applyAdopt), frees: true},
	opDone:   {apply: plain(applyDone), frees: true},
	opTurn:   {apply: plain(applyTurn), frees: true},
	opCount:  {apply: (*Machine).applyCount, frees: true},

	opPutSetting: {apply: plain(applyPutSetting), frees: true},

	opEnqueue:  {apply: plain(applyEnqueue)},
	opClear:    {apply: plain(applyClear), frees: true, sealed: true},
	opDequeue:  {apply: plain(applyDequeue), frees: true},
	opDispatch: {apply: plain(applyDispatch), frees: true},
	opSettle:   {apply: plain(applySettle), frees: true},

	opStage:   {apply: plain(applyStage)},
	opLeave:   {apply: plain(applyLeave)},
	opArrive:  {apply: plain(applyArrive)},
	opDecide:  {apply: plain(applyDecide), frees: true},
	opLeft:    {apply: plain(applyLeft), frees: true},
	opRelease: {apply: plain(applyRelease), frees: true},

	opDeleteCurrent: {apply: plain(applyDeleteCurrent), frees: true},
	opSetTags:       {apply: plain(applySetTags), frees: true},
}

// findCommand reads up to a command's own fields.
func findCommand(d *decoder) (command, envelope, error) {
	op, under, err := d.command()
	c, ok := commands[op]
	if err == nil && !ok {
		err = unknownFormat("command number", uint8(op))
	}
	return c, under, err
}

// Inspect implements [store.Machine].
func (m *Machine) Inspect(cmd []byte) (frees bool, err error) {
	c, _, err := findCommand(newDecoder(cmd))
	return c.frees, err
}

// Apply implements [store.Machine].
func (m *Machine) Apply(tx store.Txn, at store.Time, cmd []byte) ([]byte, error) {
	d := newDecoder(cmd)
	c, under, err := findCommand(d)
	if err == nil && !c.sealed {
		err = checkOpen(tx)
	}
	if err != nil {
		return nil, err
	}
	counted := &tallying{Txn: tx}
	t, err := begin(counted, at, &under)
	if err != nil {
		return nil, err
	}
	reply, err := c.apply(m, t, d)
	if err != nil {
		return reply, err
	}
	return reply, counted.finish()
}

// Read implements [store.Machine]. Queries of the same range see one snapshot,
// and none needs a second look at what an earlier one returned, except to go on
// reading an object: [Window.Version] then guards against a replacement.
func (m *Machine) Read(rd store.Reader, query []byte) ([]byte, error) {
	d := newDecoder(query)
	op, err := d.opcode()
	if err != nil {
		return nil, err
	}
	if op == askDead {
		return readDead(rd, d)
	}
	if op == askSetting {
		return readSetting(rd, d)
	}
	if err := checkOpen(rd); err != nil {
		return nil, err
	}
	switch op {
	case askGet:
		return readGet(rd, d)
	case askList:
		return readList(rd, d)
	case askUpload:
		return readUpload(rd, d)
	case askListParts:
		return readListParts(rd, d)
	case askListUploads:
		return readListUploads(rd, d)
	case askObjectParts:
		return readObjectParts(rd, d)
	case askListVersions:
		return readListVersions(rd, d)
	case askEvents:
		return readOutbox(rd, d, colEvents)
	case askReplication:
		return readOutbox(rd, d, colReplication)
	case askFeeds:
		return readFeeds(rd, d)
	case askNotices:
		return readNotices(rd, d)
	case askHoldings:
		return readHoldings(rd, d)
	case askNextPart:
		return readNextPart(rd, d)
	case askReminders:
		return readOutbox(rd, d, colReminder)
	case askShipments:
		return readShipments(rd, d)
	case askBacklog:
		return readBacklog(rd, d)
	case askTally:
		return readTally(rd, d)
	case askBody:
		return readBody(rd, d)
	case askLeaving:
		return readLeaving(rd, d)
	case askTickets:
		return readOutbox(rd, d, colTicket)
	case askReleases:
		return readOutbox(rd, d, colRelease)
	case askTurn:
		return readTurn(rd, d)
	}
	return nil, unknownFormat("query number", uint8(op))
}

// opcode reads the number behind the format byte, of which it has to know the
// format before anything else is looked at.
func (d *decoder) opcode() (opcode, error) {
	op := opcode(d.u8())
	if d.format > formatV1 {
		return op, unknownFormat("command", d.format)
	}
	if d.bad {
		return op, d.finish(store.KindInvalid, "command")
	}
	return op, nil
}

// key reads the key, which every command and most queries begin with, and
// checks it.
// An invalid key ends the decoding, and finish reports it.
func (d *decoder) key(op string) []byte {
	key := d.bytes()
	if d.bad {
		d.err = d.finish(store.KindInvalid, op)
		return nil
	}
	if err := checkKey(op, key); err != nil {
		*d = decoder{bad: true, err: err}
	}
	return key
}

func checkKey(op string, key []byte) error {
	switch {
	case len(key) == 0:
		return fail(op, key, store.KindInvalid, ReasonKey, "a key has at least one byte")
	case len(key) > MaxKey:
		return fail(op, key[:64], store.KindTooLarge, ReasonKey, "a key has at most 1,024 bytes")
	}
	return nil
}
