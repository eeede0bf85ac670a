package machine

import (
	"bytes"
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/store"
)

// countPage is about how many rows one command adds to a tally.
const countPage = 2000

// Count returns the tally of a bucket, at the cost of one query for each range. The first call makes
// the bucket keep a tally. While that is partial, each call counts a further page of each range.
func (c *Client) Count(ctx context.Context, ns store.NS) (all Tally, err error) {
	for at := []byte{}; at != nil; {
		t, err := decodeTallyReply(c.rows.Ask(ctx, ns, at, []byte{formatV1, byte(askTally)}))
		if err == nil && t.Partial {
			t, err = decodeTallyReply(c.rows.Do(ctx, ns, at, []byte{formatV1, byte(opCount)}))
		}
		if err != nil {
			return Tally{}, err
		}
		if !bytes.Equal(t.start, at) { // a merge has added the figures of the range before
			all, at = Tally{}, []byte{}
			continue
		}
		all = Tally{all.Objects + t.Objects, all.Bytes + t.Bytes, all.Partial || t.Partial}
		at = t.end
	}
	return all, nil
}

// rangeTally is the reply about one range.
//
// Format 1: u8 format | i64 objects | i64 bytes | u8 partial | start | u8 has an end, end.
type rangeTally struct {
	Tally
	start, end []byte
}

func tallyReply(rd store.Reader, r *tallyRec) []byte {
	e := newEncoder()
	e.u64(uint64(r.objects))
	e.u64(uint64(r.bytes))
	e.bool(len(r.uncounted) > 0)
	e.bytes(rd.RangeStart())
	e.optional(rd.RangeEnd())
	return e.b
}

func decodeTallyReply(reply []byte, err error) (rangeTally, error) {
	d := newReplyDecoder(reply, err)
	t := rangeTally{Tally{int64(d.u64()), int64(d.u64()), d.bool()}, d.bytes(), d.optional()}
	return t, d.finish(store.KindInternal, "reply")
}

// tallyOrNew returns the range's tally, or one in which nothing is counted.
func tallyOrNew(rd store.Reader, d *decoder) (*tallyRec, error) {
	if err := d.finish(store.KindInvalid, "count bucket"); err != nil {
		return nil, err
	}
	r, err := loadTally(rd, rd.RangeStart())
	return cmp.Or(r, uncountedTally(rd.RangeStart(), rd.RangeEnd())), err
}

// readTally answers with the range's tally.
//
// Format 1: u8 format | u8 query.
func readTally(rd store.Reader, d *decoder) ([]byte, error) {
	r, err := tallyOrNew(rd, d)
	if err != nil {
		return nil, err
	}
	return tallyReply(rd, r), nil
}

// applyCount adds a page of rows to the range's tally, and answers as [readTally].
//
// Format 1: u8 format | u8 command.
func (m *Machine) applyCount(t *txn, d *decoder) ([]byte, error) {
	r, err := tallyOrNew(t, d)
	for room := m.countPage; err == nil && len(r.uncounted) > 0 && room > 0; {
		room, err = r.countColumn(t, room)
	}
	if err != nil {
		return nil, err
	}
	t.Put(colTally, t.RangeStart(), nil, r.encode())
	return tallyReply(t, r), nil
}

// countColumn counts rows of the first uncounted stretch while there is room, and returns how much is left.
func (r *tallyRec) countColumn(rd store.Reader, room int) (_ int, err error) {
	s := &r.uncounted[0]
	col, from := s.next.col, s.next
	if bytes.Compare(from.key, s.start) < 0 {
		from = rowAddr{key: s.start}
	}
	if s.end != nil && bytes.Compare(from.key, s.end) > 0 { // a split has cut the stretch before next
		from = rowAddr{key: s.end}
	}
	it, err := rd.Iter(col, s.start, s.end)
	if err != nil {
		return 0, err
	}
	defer func() { err = closeIter(it, err) }()
	for ok := it.SeekGE(from.key, from.suffix); ok; ok, room = it.Next(), room-1 {
		if room <= 0 {
			s.next = rowAddr{col, bytes.Clone(it.Key()), bytes.Clone(it.Suffix())}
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
		r.objects++
		r.bytes += sum
		room -= parts
	}
	s.next = (rowAddr{col: col + 1})
	if col == colUpload {
		r.uncounted = r.uncounted[1:]
	}
	return room, nil
}
