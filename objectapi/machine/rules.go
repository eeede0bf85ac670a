package machine

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Versioning is whether a bucket keeps versions. Numbers are stored.
type Versioning uint8

// The states; a bucket never returns to the first.
const (
	Unversioned Versioning = 0
	Enabled     Versioning = 1
	Suspended   Versioning = 2
)

// Rules are the settings of a bucket that its commands obey. Every range keeps the newest it
// has seen, and a command of [Client.Under] brings those that its gateway knows: so neither a
// gateway that is behind nor a range that was never told runs a command under older ones.
//
// Format 1: u64 generation | u8 versioning | u8 events | u8 replicates | u8 retention mode |
// u64 retention in ms.
type Rules struct {
	Gen        uint64 // of the bucket
	Versioning Versioning
	// Events and Replicates have changes written to those queues of the outbox.
	Events, Replicates bool
	// Mode and RetainFor are the retention of new versions that bring none.
	Mode      LockMode
	RetainFor time.Duration
}

func (e *encoder) rules(r *Rules) {
	e.u64(r.Gen)
	e.u8(uint8(r.Versioning))
	e.bool(r.Events)
	e.bool(r.Replicates)
	e.u8(uint8(r.Mode))
	e.u64(uint64(r.RetainFor.Milliseconds()))
}

func (d *decoder) rules() Rules {
	r := Rules{Gen: d.u64(), Versioning: Versioning(d.u8()), Events: d.bool(), Replicates: d.bool(), Mode: LockMode(d.u8())}
	r.RetainFor = time.Duration(d.u64()) * time.Millisecond
	d.bad = d.bad || r.Versioning > Suspended || r.Mode > Compliance
	return r
}

// rulesSuffix tells the row of the rules from the seal's.
var rulesSuffix = []byte{'r'}

func loadRules(rd store.Reader) (Rules, error) {
	v, ok, err := rd.Get(colSeal, rd.RangeStart(), rulesSuffix)
	if err != nil || !ok {
		return Rules{}, err
	}
	d := newDecoder(v)
	r := d.rules()
	return r, d.finish(store.KindCorrupt, "rules row")
}

// txn is a command's transaction with all that the command runs under.
type txn struct {
	store.Txn
	at      store.Time
	rules   Rules
	cause   Cause
	details []Pair // for the changes that it tells of
}

// begin takes over rules that are newer than the range's.
func begin(tx store.Txn, at store.Time, under *envelope) (*txn, error) {
	rules, err := loadRules(tx)
	if err != nil {
		return nil, err
	}
	if under.rules.Gen > rules.Gen {
		rules = under.rules
		e := newEncoder()
		e.rules(&rules)
		tx.Put(colSeal, tx.RangeStart(), rulesSuffix, e.b)
	}
	return &txn{Txn: tx, at: at, rules: rules, cause: under.cause}, nil
}

// envelope is what may stand before a command.
//
// Format 1: u8 format | a [KeepNull], if there is one | u8 opUnder | rules | cause | an [Origin] or an [Import], if there is one | the command without its format byte.
type envelope struct {
	rules Rules
	cause Cause
}

// command reads the number of a command, and its envelope if it has one.
func (d *decoder) command() (op opcode, under envelope, err error) {
	var keep *KeepNull
	op, err = d.opcode()
	if err == nil && op == opKeepNull {
		keep = &KeepNull{Except: d.version()}
		op, err = d.opcode()
	}
	if err != nil || op != opUnder {
		return op, under, err
	}
	under = envelope{d.rules(), d.cause()}
	under.cause.KeepNull = keep
	if op, err = d.opcode(); err == nil && op == opReplica {
		under.cause.Origin = d.origin()
		op, err = d.opcode()
	} else if err == nil && op == opImport {
		under.cause.Import = d.imported()
		op, err = d.opcode()
	}
	return op, under, err
}

// enveloped are rows that put every command into an envelope.
type enveloped struct {
	store.Rows
	envelope
}

// Do implements [store.Rows].
func (r *enveloped) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	e := newEncoderFor(len(cmd))
	e.keepNull(r.cause.KeepNull)
	e.u8(uint8(opUnder))
	e.rules(&r.rules)
	e.cause(&r.cause)
	e.origin(r.cause.Origin)
	e.imported(r.cause.Import)
	e.raw(cmd[1:])
	return r.Rows.Do(ctx, ns, key, e.b, placed...)
}

// Under returns a client for one bucket whose commands bring its rules, and who asked for them.
// c must be one that [NewClient] made.
func (c *Client) Under(rules Rules, cause Cause) *Client {
	return &Client{rows: &enveloped{c.rows, envelope{rules, cause}}}
}

// SetRules gives all ranges of a bucket its rules. On return no command runs under older ones.
func (c *Client) SetRules(ctx context.Context, ns store.NS, rules Rules) error {
	_, err := c.Under(rules, Cause{}).walkRanges(ctx, ns, opAdopt)
	return err
}

// applyAdopt does nothing: its envelope has done it.
//
// Format and reply are those of [applySeal].
func applyAdopt(t *txn, d *decoder) ([]byte, error) {
	return sealReply(t, false), d.finish(store.KindInvalid, "set rules")
}
