package machine

import (
	"bytes"
	"context"

	cluster "github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

// countPage is about how many rows one command adds to a tally.
const countPage = 2000

// Requires implements [version.Gated].
func (*Machine) Requires(cmd []byte) cluster.Cluster {
	if op, err := newDecoder(cmd).opcode(); err == nil && op == opCount {
		return cluster.V3
	}
	return 0
}

// Count returns the tally of a bucket, at the cost of one query for each range. The first call makes
// the bucket keep a tally. While that is partial, each call counts a further page of each range.
func (c *Client) Count(ctx context.Context, ns store.NS) (all Tally, err error) {
	for at := []byte{}; at != nil; {
		t, next, err := decodeTallyReply(c.rows.Ask(ctx, ns, at, []byte{formatV1, byte(askTally)}))
		if err == nil && t.Partial {
			t, next, err = decodeTallyReply(c.rows.Do(ctx, ns, at, []byte{formatV1, byte(opCount)}))
		}
		if err != nil {
			return Tally{}, err
		}
		all, at = Tally{all.Objects + t.Objects, all.Bytes + t.Bytes, all.Partial || t.Partial}, next
	}
	return all, nil
}

// tallyReply is u8 format | u64 objects | u64 bytes | u8 partial | u8 further range, its first key.
func tallyReply(r *tallyRec) []byte {
	e := newEncoder()
	e.u64(uint64(r.objects))
	e.u64(uint64(r.bytes))
	e.bool(r.next != nil)
	e.optional(r.end)
	return e.b
}

func decodeTallyReply(reply []byte, err error) (t Tally, next []byte, _ error) {
	if err != nil {
		return t, nil, err
	}
	d := newDecoder(reply)
	t, next = Tally{d.size(), d.size(), d.bool()}, d.optional()
	return t, next, d.finish(store.KindInternal, "reply")
}

// tallyOrNew returns the range's tally, or one in which nothing is counted.
func tallyOrNew(rd store.Reader, d *decoder) (*tallyRec, error) {
	if err := d.finish(store.KindInvalid, "count bucket"); err != nil {
		return nil, err
	}
	r, err := loadTally(rd)
	if r == nil {
		r = &tallyRec{end: rd.RangeEnd(), next: &rowAddr{col: colHead, key: rd.RangeStart()}}
	}
	return r, err
}

// readTally answers with the range's tally.
//
// Format 1: u8 format | u8 query.
func readTally(rd store.Reader, d *decoder) ([]byte, error) {
	r, err := tallyOrNew(rd, d)
	if err != nil {
		return nil, err
	}
	return tallyReply(r), nil
}

// applyCount adds a page of rows to the range's tally, and answers as [readTally].
//
// Format 1: u8 format | u8 command.
func (m *Machine) applyCount(t *txn, d *decoder) ([]byte, error) {
	r, err := tallyOrNew(t, d)
	for room := m.countPage; err == nil && r.next != nil && room > 0; {
		room, err = r.countColumn(t, room)
	}
	if err != nil {
		return nil, err
	}
	t.Put(colTally, t.RangeStart(), nil, r.encode())
	return tallyReply(r), nil
}

// countColumn counts rows from r.next on while there is room, and returns how much is left.
func (r *tallyRec) countColumn(rd store.Reader, room int) (_ int, err error) {
	col := r.next.col
	it, err := rd.Iter(col, r.next.key, nil)
	if err != nil {
		return 0, err
	}
	defer func() { err = closeIter(it, err) }()
	for ok := it.SeekGE(r.next.key, r.next.suffix); ok; ok, room = it.Next(), room-1 {
		if room <= 0 {
			r.next = &rowAddr{col, bytes.Clone(it.Key()), bytes.Clone(it.Suffix())}
			return 0, nil
		}
		if col != colUpload {
			if err := r.addVersion(it.Value(), 1); err != nil {
				return 0, err
			}
			continue
		}
		sum, parts, err := sumParts(rd, it.Key(), it.Suffix())
		if err != nil {
			return 0, err
		}
		r.objects, r.bytes, room = r.objects+1, r.bytes+sum, room-parts
	}
	if r.next = nil; col != colUpload {
		r.next = &rowAddr{col: col + 1, key: rd.RangeStart()}
	}
	return room, nil
}
