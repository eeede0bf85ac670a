package metric

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/tally"
	"github.com/cairn-storage/cairn/store"
)

// repeatLag is how long after its time a repeated point appears. A measured one usually arrives
// sooner, and alarms look later.
const repeatLag = 10 * time.Second

// Repeat says that a level stands for later points too, so that an unchanged one is not written
// again. It holds until the series' next point with a Repeat, and at most until [EndOfRepeats].
type Repeat struct {
	Every time.Duration // whole minutes; 0: the point only ends an earlier repeat, and may have no samples
}

// EndOfRepeats returns when a point of a time stops repeating: at the end of its day in UTC.
func EndOfRepeats(t time.Time) time.Time { return t.Truncate(day).Add(day) }

// repeats is how their rows are keyed and kept. It has the finest step and the longest life of the tiers.
var repeats = tier{number: 4, step: time.Minute, keep: 455 * day, block: 30 * day}

// repeatsUntil returns the end of a point's repeats, or the zero time.
func (p *Point) repeatsUntil() time.Time {
	if p.Repeat == nil || p.Repeat.Every == 0 {
		return time.Time{}
	}
	return EndOfRepeats(p.Time)
}

func repeatRows(points []Point) (rows []table.Row) {
	for _, p := range points {
		if p.Repeat == nil {
			continue
		}
		value := binary.BigEndian.AppendUint16([]byte{format}, uint16(p.Repeat.Every/time.Minute))
		if p.Repeat.Every != 0 {
			value = append(value, p.Encode()...)
		}
		rows = append(rows, table.Row{Key: repeats.key(p.series(), &p), Value: value})
	}
	return rows
}

func decodeRepeat(row table.Row) (p Point, ok bool) {
	const head = 3
	p.Time, p.Unit, ok = repeats.parse(row.Key)
	if !ok || len(row.Value) < head || row.Value[0] != format {
		return p, false
	}
	p.Repeat = &Repeat{Every: time.Duration(binary.BigEndian.Uint16(row.Value[1:])) * time.Minute}
	if p.Repeat.Every != 0 {
		p.Tally, ok = tally.Decode(row.Value[head:])
	}
	return p, ok
}

// repeated returns the points with from ≤ time < to that repeats of a metric stand for.
func (db *DB) repeated(ctx context.Context, owner string, m Metric, from, to time.Time) (points []Point, _ error) {
	if m.quota() != reserved {
		return nil, nil
	}
	var stored []Point
	for row, err := range db.rowsOf(ctx, owner, repeats, m.series(), from.Truncate(day), to) {
		if err != nil {
			return nil, err
		}
		p, ok := decodeRepeat(row)
		if !ok {
			return nil, store.Errorf(store.KindCorrupt, "read metric", "row %x of %s", row.Key, m.MetricName)
		}
		stored = append(stored, p)
	}
	to = earlier(to, db.now().Add(-repeatLag))
	for _, p := range slices.Backward(stored) {
		end := earlier(to, p.repeatsUntil())
		to = earlier(to, p.Time)
		for at := p.Time.Add(p.Repeat.Every); at.Before(end); at = at.Add(p.Repeat.Every) {
			if !at.Before(from) {
				points = append(points, Point{Time: at, Unit: p.Unit, Tally: p.Tally})
			}
		}
	}
	return points, nil
}
