package metric

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/table"
)

// pageSize is how many metrics are listed at a time.
const pageSize = 500

// Filter selects metrics. What is empty selects all.
type Filter struct {
	Namespace, MetricName string
	Dimensions            []Dimension   // that a metric has among its own; an empty value is any
	Within                time.Duration // of its last point, give or take an hour; at most [ListedFor]
}

func (f *Filter) matches(r *seriesRow, now time.Time) bool {
	lacks := func(want Dimension) bool {
		return !slices.ContainsFunc(r.Dimensions, func(d Dimension) bool {
			return d.Name == want.Name && (want.Value == "" || d.Value == want.Value)
		})
	}
	return r.active(now, f.Within) && (f.MetricName == "" || f.MetricName == r.MetricName) && !slices.ContainsFunc(f.Dimensions, lacks)
}

// active errs towards yes, by how far the row may lag.
func (r *seriesRow) active(now time.Time, within time.Duration) bool {
	return now.Sub(r.last.Std()) < within+refresh
}

// List returns up to 500 metrics of an account by namespace and name, from a cursor (nil: the
// first). next is nil behind the last.
func (db *DB) List(ctx context.Context, owner string, f Filter, cursor []byte) (page []Metric, next []byte, err error) {
	prefix := []byte{'s'}
	if f.Namespace != "" {
		prefix = []byte("s" + f.Namespace + "\x00" + f.MetricName)
	}
	if bytes.Compare(cursor, prefix) < 0 {
		cursor = prefix
	}
	for row, err := range db.rows.All(ctx, owner, table.Range{From: cursor, To: table.PrefixEnd(prefix)}) {
		if err != nil {
			return nil, nil, err
		}
		switch r, err := decodeSeries(row.Value); {
		case err != nil:
			return nil, nil, err
		case !f.matches(&r, db.now()):
		case len(page) == pageSize:
			return page, row.Key, nil
		default:
			page = append(page, r.Metric)
		}
	}
	return page, nil, nil
}

// unlist deletes the rows of series that have had no point for long. Their points stay.
func (db *DB) unlist(ctx context.Context, owner string) error {
	for from := []byte{'s'}; from != nil; {
		var page table.Page
		err := table.Retry(ctx, func() (err error) {
			if page, err = db.rows.Scan(ctx, owner, table.Range{From: from, To: []byte{'s' + 1}, Limit: seriesAtOnce}); err != nil {
				return err
			}
			return db.unlistSome(ctx, owner, page.Rows)
		})
		if err != nil {
			return err
		}
		from = page.Next
	}
	return nil
}

func (db *DB) unlistSome(ctx context.Context, owner string, rows []table.Row) error {
	var b table.Batch
	gone := map[*quota]int{}
	for _, row := range rows {
		r, err := decodeSeries(row.Value)
		if err != nil {
			return err
		}
		if !r.active(db.now(), ListedFor) {
			b.If, b.Delete = append(b.If, row), append(b.Delete, row.Key)
			gone[r.quota()]++
		}
	}
	if len(gone) == 0 {
		return nil
	}
	for q, n := range gone {
		c, err := db.counter(ctx, owner, q)
		if err != nil {
			return err
		}
		c.move(&b, -n)
	}
	return db.rows.Write(ctx, owner, b)
}
