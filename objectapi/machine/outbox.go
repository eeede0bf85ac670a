package machine

import (
	"context"
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

// Queue is a part of a bucket's outbox: rows that a command writes beside what it changes, for
// somebody to pass on and then remove. They are ordered by key, and within a key as they
// happened.
type Queue store.Col

// The queues. [Rules] say whether they are written.
const (
	Events      = Queue(colEvents)
	Replication = Queue(colReplication)
)

// ChangeKind is what happened to a version. Numbers are stored.
type ChangeKind uint8

// The kinds. Those up to LockSet are of interest to replication too.
const (
	Created        ChangeKind = 1
	Marked         ChangeKind = 2 // a marker was added
	TagsSet        ChangeKind = 3
	TagsDeleted    ChangeKind = 4
	ACLSet         ChangeKind = 5
	LockSet        ChangeKind = 6
	Removed        ChangeKind = 7
	Expired        ChangeKind = 8 // Removed by a lifecycle rule
	MarkedExpired  ChangeKind = 9 // Marked by a lifecycle rule
	Transitioned   ChangeKind = 10
	Tiered         ChangeKind = 11
	RestoreBegun   ChangeKind = 12
	Restored       ChangeKind = 13
	RestoreExpired ChangeKind = 14

	ReplicationFailed    ChangeKind = 40
	ReplicationOverdue   ChangeKind = 41 // it has missed the threshold
	ReplicatedLate       ChangeKind = 42
	ReplicationUntracked ChangeKind = 43 // it was timed, and the version is gone
)

// Cause is the request that a command was sent for; the zero value is the cluster itself.
type Cause struct {
	Operation string // S3's name of it
	Requester string // canonical id; empty: anonymous
	Address   string // of the client
	Request   string // its id
	// Origin, if set, makes the command that of a replica. It is not kept with a change.
	Origin *Origin
	// Import, if set in its place, makes the command that of a migration.
	Import *Import
	// KeepNull, if set, is a further condition of the command. It is not kept with a change either.
	KeepNull *KeepNull
}

func (e *encoder) cause(c *Cause) {
	e.str(c.Operation)
	e.str(c.Requester)
	e.str(c.Address)
	e.str(c.Request)
}

func (d *decoder) cause() Cause {
	c := Cause{Operation: d.str(), Requester: d.str(), Address: d.str(), Request: d.str()}
	d.bad = d.bad || len(c.Operation)+len(c.Requester)+len(c.Address)+len(c.Request) > 4*maxName
	return c
}

// Change is a row of the outbox.
//
// Format 1: u8 format | u8 kind | u64 at | 12 B version | u8 versioned | u64 size | etag | cause |
// storage class | tiering | details.
type Change struct {
	Key string
	// Seq is greater than that of every change of the key before it.
	Seq       uint64
	Kind      ChangeKind
	At        store.Time
	Version   VersionID
	Versioned bool // false: it is the null version
	Size      int64
	ETag      string // without quotes; empty for a marker
	Cause

	// StorageClass and Tiering are the version's afterwards, for the kinds from Transitioned on.
	StorageClass string
	Tiering      []byte
	// Details are what an event of replication says about it.
	Details []Pair
}

func (c *Change) encode() []byte {
	e := newEncoder()
	e.u8(uint8(c.Kind))
	e.u64(uint64(c.At))
	e.raw(c.Version[:])
	e.bool(c.Versioned)
	e.u64(uint64(c.Size))
	e.str(c.ETag)
	e.cause(&c.Cause)
	e.str(c.StorageClass)
	e.bytes(c.Tiering)
	e.pairs(c.Details)
	return e.b
}

func decodeChange(b []byte) (Change, error) {
	d := newDecoder(b)
	c := Change{Kind: ChangeKind(d.u8()), At: d.time(), Version: d.version(), Versioned: d.bool(), Size: d.size(), ETag: d.str(), Cause: d.cause()}
	c.StorageClass, c.Tiering, c.Details = d.str(), d.bytes(), d.pairs()
	return c, d.finish(store.KindCorrupt, "outbox row")
}

// tell writes a change of r into the queues that want it.
func (t *txn) tell(kind ChangeKind, key []byte, r *objRec) error {
	replicate := t.rules.Replicates && kind.replicated() && t.cause.Origin == nil
	if kind == 0 || !t.rules.Events && !replicate {
		return nil
	}
	seq, err := t.nextSeq()
	if err != nil {
		return err
	}
	c := Change{Kind: kind, At: t.at, Version: r.Version, Versioned: r.Versioned, Size: r.Size, Cause: t.cause, Details: t.details}
	if !r.Marker {
		c.ETag = r.ETag()
	}
	if kind >= Transitioned {
		c.StorageClass, c.Tiering = r.StorageClass, r.Tiering
	}
	row := c.encode()
	if t.rules.Events {
		t.Put(colEvents, key, seq, row)
	}
	if replicate {
		t.Put(colReplication, key, seq, row)
	}
	return nil
}

// seqSuffix is that of the colJob row with the last number that the range gave a change. No
// job has this name.
var seqSuffix = []byte{0}

// nextSeq returns the suffix of a new row. It begins with the time, so that it goes on growing
// in a range that has split off.
func (t *txn) nextSeq() ([]byte, error) {
	seq := uint64(t.at) << 16
	last, ok, err := t.Get(colJob, t.RangeStart(), seqSuffix)
	if err != nil {
		return nil, err
	}
	if ok && len(last) == 8 {
		seq = max(seq, binary.BigEndian.Uint64(last)+1)
	}
	b := seqBytes(seq)
	t.Put(colJob, t.RangeStart(), seqSuffix, b)
	return b, nil
}

func seqBytes(seq uint64) []byte { return binary.BigEndian.AppendUint64(nil, seq) }

const readingOutbox = "read outbox"

// Outbox returns up to limit (1 to MaxPage) rows of a queue behind the row after (nil: from the
// first), and whether there are more.
func (c *Client) Outbox(ctx context.Context, ns store.NS, q Queue, after *Change, limit int) ([]Change, bool, error) {
	s := scan{max: clamp(limit, MaxPage)}
	if after != nil {
		s.after, s.afterRow = []byte(after.Key), seqBytes(after.Seq)
	}
	op := askEvents
	if q == Replication {
		op = askReplication
	}
	items, more, err := listRanges(ctx, c, ns, op, s, func(d *decoder) (string, Change) {
		key, seq := d.str(), d.u64()
		x, err := decodeChange(d.bytes())
		x.Key, x.Seq, d.bad = key, seq, d.bad || err != nil
		return key, x
	})
	changes, _ := parted(items)
	return changes, more, err
}

// readOutbox answers as [readList] does, with suffix and row behind each key.
func readOutbox(rd store.Reader, d *decoder, col store.Col) ([]byte, error) {
	s := d.scan(col)
	if err := d.finish(store.KindInvalid, readingOutbox); err != nil {
		return nil, err
	}
	e := newEncoder()
	next, err := s.run(rd, func(it store.Iterator) error {
		e.u8(markRow)
		e.bytes(it.Key())
		e.raw(it.Suffix())
		e.bytes(it.Value())
		return nil
	}, e.group)
	e.u8(markEnd)
	e.optional(next)
	return e.b, err
}

// Done removes rows of a queue, which are in its order. It may be repeated.
//
// Format 1: header | u8 column | uvarint count | per row: key, u64 seq. Reply: u8 format |
// uvarint how many were in the range.
func (c *Client) Done(ctx context.Context, ns store.NS, q Queue, changes []Change) error {
	for len(changes) > 0 {
		page := changes[:min(len(changes), keysPerCommand)]
		e := newEncoder()
		e.u8(uint8(opDone))
		e.u8(uint8(q))
		e.uvarint(uint64(len(page)))
		for i := range page {
			e.str(page[i].Key)
			e.u64(page[i].Seq)
		}
		d := newReplyDecoder(c.rows.Do(ctx, ns, []byte(page[0].Key), e.b))
		n := d.uvarint()
		d.bad = d.bad || n == 0 || n > uint64(len(page))
		if err := d.finish(store.KindInternal, "reply"); err != nil {
			return err
		}
		changes = changes[n:]
	}
	return nil
}

func applyDone(t *txn, d *decoder) ([]byte, error) {
	col, count := store.Col(d.u8()), d.count(1+8)
	d.bad = d.bad || col != colEvents && col != colReplication || count > keysPerCommand
	n := 0
	for i := 0; i < count && !d.bad; i++ {
		if key, seq := d.bytes(), d.take(8); !d.bad && i == n && inRange(t, key) {
			t.Delete(col, key, seq)
			n++
		}
	}
	e := newEncoder()
	e.uvarint(uint64(n))
	return e.b, d.finish(store.KindInvalid, "empty outbox")
}

func inRange(rd store.Reader, key []byte) bool {
	end := rd.RangeEnd()
	return string(key) >= string(rd.RangeStart()) && (end == nil || string(key) < string(end))
}
