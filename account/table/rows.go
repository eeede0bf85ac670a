package table

import (
	"context"
	"iter"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// All yields the rows of a range, page by page. An error is the last that it yields.
func (t *Table) All(ctx context.Context, partition string, r Range) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		for {
			p, err := t.Scan(ctx, partition, r)
			if err != nil {
				yield(Row{}, err)
				return
			}
			for _, row := range p.Rows {
				if !yield(row, nil) {
					return
				}
			}
			if r.From = p.Next; p.Next == nil {
				return
			}
		}
	}
}

// keysAtOnce is how many rows a query asks for by their keys.
const keysAtOnce = 512

// GetAll returns the values of rows, nil for those that are absent. Many are not read at one instant.
func (t *Table) GetAll(ctx context.Context, partition string, keys [][]byte) (values [][]byte, _ error) {
	for len(values) < len(keys) {
		rest := keys[len(values):]
		d, err := t.ask(ctx, queryKeys, []byte(partition), appendList(nil, rest[:min(len(rest), keysAtOnce)]))
		if err != nil {
			return nil, err
		}
		if d == nil {
			return make([][]byte, len(keys)), nil
		}
		if values = append(values, d.list()...); d.end() != nil {
			return nil, d.end()
		}
	}
	return values, nil
}

// readKeys answers with the values of the first keys, as many as make a page.
func readKeys(rd store.Reader, partition []byte, keys [][]byte) ([]byte, error) {
	var values [][]byte
	for size := 0; len(values) < len(keys) && size < pageBytes; {
		value, ok, err := rd.Get(column, partition, keys[len(values)])
		if err == nil && ok {
			value, err = valueOf(value)
		}
		if err != nil {
			return nil, err
		}
		values, size = append(values, value), size+len(value)
	}
	return appendList([]byte{format}, values), nil
}

// Retry calls f, which reads and then writes on conditions, until its error is not
// [store.KindConflict], or 50 times.
func Retry(ctx context.Context, f func() error) (err error) {
	for try := range 50 {
		if err = f(); !store.Is(err, store.KindConflict) || ctx.Err() != nil {
			break
		}
		retry.Sleep(ctx, rand.N(time.Duration(try+1)*time.Millisecond))
	}
	return err
}
