package machine

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

// The steps of a transfer at the new key.

// ticketState is how a transfer has ended. Numbers are stored.
type ticketState uint8

const (
	open    ticketState = 0
	arrived ticketState = 1
	closed  ticketState = 2
)

// ticket is the row that decides a transfer.
//
// Format 1: u8 format | u8 state | u64 time of the last page | uvarint pages | old key.
type ticket struct {
	state ticketState
	at    store.Time
	pages uint64
	from  []byte
}

func decodeTicket(b []byte) (*ticket, error) {
	d := newDecoder(b)
	k := &ticket{ticketState(d.u8()), d.time(), d.uvarint(), d.bytes()}
	d.bad = d.bad || k.state > closed
	return k, d.finish(store.KindCorrupt, "ticket row")
}

// loadTicket returns a closed ticket in place of a missing one.
func (x *transfer) loadTicket(rd store.Reader) (k *ticket, exists bool, err error) {
	row, ok, err := rd.Get(colTicket, x.to, x.id[:])
	if err != nil || !ok {
		return &ticket{state: closed}, false, err
	}
	k, err = decodeTicket(row)
	return k, true, err
}

func (k *ticket) encode() []byte {
	e := newEncoder()
	e.u8(uint8(k.state))
	e.u64(uint64(k.at))
	e.uvarint(k.pages)
	e.bytes(k.from)
	return e.b
}

func (x *transfer) putTicket(tx store.Txn, k *ticket) { tx.Put(colTicket, x.to, x.id[:], k.encode()) }

// endTicket gives an open ticket its last state, and removes its pages.
func (x *transfer) endTicket(tx store.Txn, k *ticket, state ticketState) {
	for page := range k.pages {
		tx.Delete(colStaged, x.to, x.pageSuffix(page))
	}
	k.state, k.pages = state, 0
	x.putTicket(tx, k)
}

func (x *transfer) pageSuffix(page uint64) []byte {
	return binary.BigEndian.AppendUint32(x.id[:len(x.id):len(x.id)], uint32(page))
}

func (x *transfer) overtaken() error {
	return fail(renaming, x.from, store.KindConflict, ReasonChanged, "the rename took too long and was given up; try again")
}

// applyStage adds a page to a ticket. The first opens it.
//
// Format 1: transfer | uvarint page | the page, as [readBody] has it.
func applyStage(t *txn, d *decoder) ([]byte, error) {
	x := d.transfer()
	number := d.uvarint()
	page := d.bytes()
	if err := d.finish(store.KindInvalid, renaming); err != nil {
		return nil, err
	}
	k, exists, err := x.loadTicket(t)
	if err != nil {
		return nil, err
	}
	if !exists && number == 0 {
		k = &ticket{from: x.from}
	}
	if k.state != open || k.pages != number {
		return nil, x.overtaken()
	}
	t.Put(colStaged, x.to, x.pageSuffix(number), append([]byte{formatV1}, page...))
	k.at, k.pages = t.at, number+1
	x.putTicket(t, k)
	return nil, nil
}

// applyArrive installs the object, and answers as [applyRename].
//
// Format 1: transfer | u64 stamp of the target | uvarint pages | the answer of [applyLeave] | encryption | token.
func applyArrive(t *txn, d *decoder) ([]byte, error) {
	x := d.transfer()
	target := d.u64()
	pages := d.uvarint()
	answer := d.bytes()
	encryption := d.bytes()
	token := d.bytes()
	digest := answer[:min(len(answer), sha256.Size)]
	r, err := decodeObjRec(answer[len(digest):])
	d.bad = d.bad || err != nil || len(encryption) > maxOpaque || len(token) > 64
	if err := d.finish(store.KindInvalid, renaming); err != nil {
		return nil, err
	}
	k, _, err := x.loadTicket(t)
	if err != nil {
		return nil, err
	}
	if k.state != open || k.pages != pages {
		return nil, x.overtaken()
	}
	old, err := t.changeInPlace(renaming, x.to, target)
	left := false
	if err == nil && old != nil {
		left, err = t.destroy(x.to, old, false)
	}
	for page := uint64(0); page < pages && err == nil; page++ {
		err = x.unpack(t, page)
	}
	if err != nil {
		return nil, err
	}
	// The stamp does not cover the blobs, which may have been repacked since their rows were staged.
	if staged, _, err := digestBody(t, x.to, r); err != nil || !bytes.Equal(staged, digest) {
		return nil, cmp.Or(err, Overtaken(string(x.from)))
	}
	x.endTicket(t, k, arrived)
	r.head = true
	r.Encryption = encryption
	r.RenameToken = token
	r.Source = ""
	putRow(t, x.to, r)
	e := newEncoder()
	e.bool(left)
	return e.b, t.tell(Created, x.to, r)
}

func (x *transfer) unpack(tx store.Txn, page uint64) error {
	rows, _, err := tx.Get(colStaged, x.to, x.pageSuffix(page))
	if err != nil {
		return err
	}
	d := newDecoder(rows)
	for len(d.b) > 0 && !d.bad {
		col := store.Col(d.u8())
		suffix := d.bytes()
		row := d.bytes()
		d.bad = d.bad || col != colManifest && col != colPart && col != colReminder || len(suffix) < len(VersionID{})
		if !d.bad {
			tx.Put(col, x.to, suffix, row)
		}
	}
	return d.finish(store.KindInvalid, renaming)
}

// applyDecide answers with the state of a ticket, after it has closed one that stood open too long.
//
// Format 1: transfer | u64 patience in ms | u8 remove it unless it is open. Reply: u8 format | u8 state.
func applyDecide(t *txn, d *decoder) ([]byte, error) {
	x := d.transfer()
	patience := d.time()
	remove := d.bool()
	if err := d.finish(store.KindInvalid, renaming); err != nil {
		return nil, err
	}
	k, exists, err := x.loadTicket(t)
	if err != nil {
		return nil, err
	}
	if k.state == open && (t.at-k.at >= patience || t.at < k.at) { // the second: time was rewound
		x.endTicket(t, k, closed)
	}
	if exists && remove && k.state != open {
		t.Delete(colTicket, x.to, x.id[:])
	}
	e := newEncoder()
	e.u8(uint8(k.state))
	return e.b, nil
}
