package table

import (
	"bytes"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

const (
	column store.Col = 0x10

	// MaxBatch bounds an encoded batch, in bytes.
	MaxBatch = 1000 << 10
	// A page ends before it passes pageBytes, unless it has no row yet, and when
	// pageVisits rows were looked at.
	pageBytes  = 512 << 10
	pageVisits = 10_000
)

// Machine is the [store.Machine] of all tables.
type Machine struct{}

// Kind implements [store.Machine].
func (Machine) Kind() store.Kind { return store.KindTable }

// Inspect implements [store.Machine].
func (Machine) Inspect(cmd []byte) (frees bool, err error) {
	partition, b, err := decodeBatch(cmd)
	// Small conditional writes are leases and single-use tokens, which signing in and
	// background deletions need.
	token := len(b.If) > 0 && len(b.Add) == 0 && len(cmd) <= maxToken
	return token || string(partition) == Essential || len(b.Put)+len(b.Add) == 0, err
}

// Essential names the partition of a table that can be written while the disks are full. It is for a bounded
// amount of rows without which nothing could be deleted.
const Essential = "\x01essential"

// maxToken is the largest conditional write that runs while the disks are full, in bytes.
const maxToken = 512

// References implements [store.Machine]: no row refers to a blob.
func (Machine) References(_ store.Reader, _ []byte, blobs []store.BlobID) ([]bool, error) {
	return make([]bool, len(blobs)), nil
}

// Apply implements [store.Machine].
func (Machine) Apply(tx store.Txn, _ store.Time, cmd []byte) ([]byte, error) {
	partition, b, err := decodeBatch(cmd)
	if err != nil {
		return nil, err
	}
	for _, want := range b.If {
		have, ok, err := tx.Get(column, partition, want.Key)
		if err == nil && ok {
			have, err = valueOf(have)
		}
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(have, want.Value) {
			return nil, store.Errorf(store.KindConflict, "write table", "row %q has changed", want.Key)
		}
	}
	for _, key := range b.Delete {
		tx.Delete(column, partition, key)
	}
	var row []byte
	for _, r := range b.Put {
		row = append(append(row[:0], format), r.Value...)
		tx.Put(column, partition, r.Key, row)
	}
	for _, a := range b.Add {
		if err := a.apply(tx, partition); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func valueOf(row []byte) ([]byte, error) {
	d := decode(row)
	return d.b, d.err
}

// Read implements [store.Machine].
func (Machine) Read(rd store.Reader, query []byte) ([]byte, error) {
	d := decode(query)
	what, partition := d.number(), d.bytes()
	var r Range
	if what == queryRows {
		r = Range{From: d.bytes(), To: d.bytes(), Limit: int(min(d.number(), pageVisits)), Contains: d.list()}
	}
	var keys [][]byte
	if what == queryKeys {
		keys = d.list()
	}
	switch err := d.end(); {
	case err != nil:
		return nil, err
	case what == queryRows:
		return readRows(rd, partition, r)
	case what == queryKeys:
		return readKeys(rd, partition, keys)
	case what == queryPartition:
		return readPartition(rd, partition)
	}
	return nil, store.Errorf(store.KindUnknownFormat, "read table", "query %d", what)
}

// readRows answers with the rows, and the key at which to go on.
func readRows(rd store.Reader, partition []byte, r Range) ([]byte, error) {
	it, err := rd.Iter(column, partition, successor(partition))
	if err != nil {
		return nil, err
	}
	var p Page
	size, visits := 0, 0
	for ok := it.SeekGE(partition, r.From); ok && (r.To == nil || bytes.Compare(it.Suffix(), r.To) < 0); ok = it.Next() {
		var value []byte
		if value, err = valueOf(it.Value()); err != nil {
			break
		}
		n := len(it.Suffix()) + len(value)
		if visits++; visits > pageVisits || len(p.Rows) > 0 && (len(p.Rows) == r.Limit || size+n > pageBytes) {
			p.Next = bytes.Clone(it.Suffix())
			break
		}
		if !slices.ContainsFunc(r.Contains, func(s []byte) bool { return !bytes.Contains(value, s) }) {
			p.Rows, size = append(p.Rows, Row{bytes.Clone(it.Suffix()), bytes.Clone(value)}), size+n
		}
	}
	if cerr := it.Close(); err == nil {
		err = cerr
	}
	return appendBytes(appendRows([]byte{format}, p.Rows), p.Next), err
}

// readPartition answers with the first partition at or behind from in this range, and the
// range's end.
func readPartition(rd store.Reader, from []byte) ([]byte, error) {
	it, err := rd.Iter(column, from, nil)
	if err != nil {
		return nil, err
	}
	var first []byte
	if it.Next() {
		first = it.Key()
	}
	reply := appendBytes(appendBytes([]byte{format}, first), rd.RangeEnd())
	return reply, it.Close()
}

// successor returns the first key behind key.
func successor(key []byte) []byte { return append(slices.Clip(key), 0) }
