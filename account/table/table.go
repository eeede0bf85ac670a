package table

import (
	"bytes"
	"context"
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

// Row is a key with its value, which is not empty.
type Row struct{ Key, Value []byte }

// Batch is what changes together, in this order.
type Batch struct {
	If     []Row // must be there as given; with a nil value, must be absent
	Delete [][]byte
	Put    []Row
	Add    []Addition
}

// Range selects the rows with From ≤ key < To.
type Range struct {
	From, To []byte   // a nil To is the partition's end
	Limit    int      // of rows in a page; 0: as many as fit into 512 KiB
	Contains [][]byte // only rows whose values contain all of these
}

// Page is a part of a range. It may be short or empty although more follows.
type Page struct {
	Rows []Row
	Next []byte // the From of the next page; nil if there is none
}

// Table is a handle. Its methods may be called concurrently.
type Table struct {
	store store.Store
	name  string
}

// Open returns the table of a name. It does no I/O.
func Open(s store.Store, name string) *Table { return &Table{store: s, name: name} }

// namespace returns 0 if the table does not exist and is not to be made. The result is not
// cached: a recovery may lose a table, which is then made again.
func (t *Table) namespace(ctx context.Context, create bool) (store.NS, error) {
	n, err := t.store.Lookup(ctx, store.NameTable, t.name)
	if store.Is(err, store.KindNotFound) {
		if !create {
			return 0, nil
		}
		n, err = t.store.CreateName(ctx, store.Name{Kind: store.NameTable, Name: t.name})
	}
	if err != nil && !store.Is(err, store.KindExists) {
		return 0, err
	}
	return store.MakeNS(store.KindTable, n.ID), nil
}

// Write applies a batch of at most [MaxBatch] bytes to a partition, whose name is not empty. A
// condition that does not hold gives [store.KindConflict]; other errors are those of [store.Rows.Do].
func (t *Table) Write(ctx context.Context, partition string, b Batch) error {
	ns, err := t.namespace(ctx, true)
	if err == nil {
		_, err = t.store.Do(ctx, ns, []byte(partition), b.encode(partition))
	}
	return err
}

// ask returns a nil decoder if the table does not exist.
func (t *Table) ask(ctx context.Context, what byte, partition, rest []byte) (*decoder, error) {
	ns, err := t.namespace(ctx, false)
	if ns == 0 {
		return nil, err
	}
	reply, err := t.store.Ask(ctx, ns, partition, append(appendBytes([]byte{format, what}, partition), rest...))
	if err != nil {
		return nil, err
	}
	return decode(reply), nil
}

// Scan returns the first page of a range.
func (t *Table) Scan(ctx context.Context, partition string, r Range) (Page, error) {
	q := binary.AppendUvarint(appendBytes(appendBytes(nil, r.From), r.To), uint64(r.Limit))
	d, err := t.ask(ctx, queryRows, []byte(partition), appendList(q, r.Contains))
	if d == nil {
		return Page{}, err
	}
	p := Page{Rows: d.rows(), Next: d.bytes()}
	return p, d.end()
}

// Get returns the value of a row, or nil if there is none.
func (t *Table) Get(ctx context.Context, partition string, key []byte) ([]byte, error) {
	p, err := t.Scan(ctx, partition, Range{From: key, To: successor(key)})
	if err != nil || len(p.Rows) == 0 {
		return nil, err
	}
	return p.Rows[0].Value, nil
}

// Drop deletes the rows with from ≤ key < to, page by page. If there are none it writes nothing.
func (t *Table) Drop(ctx context.Context, partition string, from, to []byte) error {
	for {
		p, err := t.Scan(ctx, partition, Range{From: from, To: to, Limit: 1000})
		if err == nil && len(p.Rows) > 0 {
			err = t.Write(ctx, partition, Batch{Delete: p.Keys()})
		}
		if from = p.Next; err != nil || from == nil {
			return err
		}
	}
}

// Keys returns those of the page's rows.
func (p Page) Keys() [][]byte {
	keys := make([][]byte, len(p.Rows))
	for i, r := range p.Rows {
		keys[i] = r.Key
	}
	return keys
}

// Partitions returns those that have rows, in order. It asks once for each.
func (t *Table) Partitions(ctx context.Context) (all []string, err error) {
	for from := []byte{0}; from != nil; {
		d, err := t.ask(ctx, queryPartition, from, nil)
		if d == nil {
			return nil, err
		}
		first, end := d.bytes(), d.bytes()
		if err := d.end(); err != nil {
			return nil, err
		}
		if from = end; first != nil {
			all, from = append(all, string(first)), successor(first)
		}
	}
	return all, nil
}

// PrefixEnd returns the first key behind all that begin with prefix; nil if there is none.
func PrefixEnd(prefix []byte) []byte {
	end := bytes.Clone(prefix)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i]++; end[i] != 0 {
			return end[:i+1]
		}
	}
	return nil
}
