package meta

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

// The age fence relies on group time never running backwards: a blob that was declared
// dead, or whose colFreed row was dropped, must stay too old for good (invariant 3). So a
// rewind leaves the fence where it was, and opens it only for blobs that were created after
// the last command before the rewind. No decision can have been made about those.

// colRewound has one row, a [rewoundFence], in a group whose time was ever rewound.
const colRewound = 0x4f

// maxBlobAhead is how many seconds later than group time a new blob can be dated.
const maxBlobAhead = 60

// rewoundFence is what remains of the age fence from before a rewind. Its times are those
// of [store.BlobID.Created]. Format 1: u8 format | i64 closed | i64 reopened.
type rewoundFence struct {
	closed   int64 // the fence had passed blobs created up to here; 0: there was no rewind
	reopened int64 // blobs created from here on are newer than the rewind
}

var rewoundFormats = wire.Formats{Newest: 1}

func (r *rewoundFence) wire(c *wire.Coder) {
	wire.U64(c, &r.closed)
	wire.U64(c, &r.reopened)
}

// rejects reports whether a blob may have been given up before the rewind. One that is
// dated in the future was written while the clocks were ahead, so it is not new either.
func (r *rewoundFence) rejects(blob store.BlobID, at store.Time) bool {
	created := int64(blob.Created())
	return r.closed != 0 && created <= r.closed && (created < r.reopened || created > at.CreatedSeconds()+maxBlobAhead)
}

func (r *rewoundFence) load(rows raftgroup.Rows) error {
	*r = rewoundFence{}
	row, ok, err := rows.Get([]byte{colRewound})
	if err != nil || !ok {
		return err
	}
	return rewoundFormats.Decode(row, r.wire, store.KindCorrupt, "age fence row")
}

var _ raftgroup.Rewinder = (*fsm)(nil)

// Rewound implements [raftgroup.Rewinder].
func (f *fsm) Rewound(tx *raftgroup.Txn, r raftgroup.Rewind) error {
	f.setRewound(tx, rewoundFence{
		closed:   max(f.rewound.closed, r.From.CreatedSeconds()-fenceSeconds),
		reopened: r.Quiet.CreatedSeconds(),
	})
	return f.redateDeletions(tx, r.To)
}

func (f *fsm) setRewound(tx *raftgroup.Txn, fence rewoundFence) {
	f.rewound = fence
	c := wire.NewWriter(rewoundFormats.Newest)
	f.rewound.wire(c)
	tx.Put([]byte{colRewound}, c.B)
}

// redateBatch bounds the rows of the delete queue that one command moves.
const redateBatch = 4096

// redateDeletions gives rows that were queued while group time was ahead a grace period
// from now. Collecting them moves the next batch.
func (f *fsm) redateDeletions(tx *raftgroup.Txn, at store.Time) error {
	if f.rewound.closed == 0 {
		return nil
	}
	due := uint32(max(at.CreatedSeconds(), 0)) + graceSeconds
	it, err := tx.Iter(binary.BigEndian.AppendUint32([]byte{colGC}, due+1), []byte{colGC + 1})
	if err != nil {
		return err
	}
	defer it.Close()
	for n := 0; n < redateBatch && it.Next(); n++ {
		d, err := decodeDeletion(it.Key()[1:], it.Value())
		if err != nil {
			return err
		}
		tx.Put(gcKey(due, d.Blob), it.Value())
		tx.Delete(it.Key())
	}
	return it.Close()
}
