package raftgroup

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// rewindFormat marks the only kind of entry that sets group time back:
// u8 format | i64 To | i64 Quiet.
const rewindFormat = 3

// Rewind describes a step back of group time.
type Rewind struct {
	From, To store.Time
	// Quiet is a cluster time before which all earlier commands were proposed. None of them
	// can have been about something that was created at Quiet or later.
	Quiet store.Time
}

// Rewinder is an Applier that relies on the order of group times.
type Rewinder interface {
	// Rewound changes the rows so that what earlier commands decided stays true after r.
	// Like Apply it must be pure. An error halts the replica.
	Rewound(tx *Txn, r Rewind) error
}

func (r *Rewind) wire(c *wire.Coder) {
	wire.U64(c, &r.To)
	wire.U64(c, &r.Quiet)
}

func (r *Rewind) encode() []byte {
	c := wire.NewWriter(rewindFormat)
	r.wire(c)
	return c.B
}

func isRewind(entry []byte) bool { return len(entry) > 0 && entry[0] == rewindFormat }

// applyRewind applies a rewind entry. One that another has overtaken does nothing.
func (f *fsm) applyRewind(b *pebble.Batch, tx *Txn, pos *position, entry []byte) error {
	r := Rewind{From: pos.time}
	formats := wire.Formats{Newest: rewindFormat}
	if err := formats.Decode(entry, r.wire, store.KindCorrupt, "rewind entry"); err != nil || r.From-r.To <= maxAhead {
		return err
	}
	pos.time = r.To
	if err := f.dedupe.rewind(b, r.To); err != nil {
		return err
	}
	app, ok := f.app.(Rewinder)
	if !ok {
		return nil
	}
	tx.reset()
	err := app.Rewound(tx, r)
	tx.release()
	if err != nil {
		return err
	}
	return tx.apply(b)
}

// rewind dates the replies that are later than to at to. Otherwise the order of expiry in
// memory would differ from the one that a restarted replica reads from the rows.
func (d *dedupe) rewind(b *pebble.Batch, to store.Time) error {
	for e := d.order.Back(); e != nil && e.Value.(*dedupeClient).last > to; e = e.Prev() {
		c := e.Value.(*dedupeClient)
		c.last = to
		for seq := range c.seqs {
			key := dedupeKey(d.id, c.id, seq)
			var row []byte
			err := readRow(b, key, func(old []byte) error {
				at, low, reply, err := decodeDedupeRow(old)
				row = appendDedupeRow(min(at, to), low, reply)
				return err
			})
			if err == nil {
				err = b.Set(key, row, nil)
			}
			if err != nil {
				return fmt.Errorf("rewind reply: %w", err)
			}
		}
	}
	return nil
}
