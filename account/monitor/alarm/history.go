package alarm

import (
	"bytes"
	"context"
	"encoding/json"
	"iter"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/table"
)

const (
	maxEvents = 10_000
	keepFor   = 30 * 24 * time.Hour
	// window is how many events are read at a time.
	window = 200
)

// The types of events. The words are stored.
const (
	ConfigurationUpdate = "ConfigurationUpdate"
	StateUpdate         = "StateUpdate"
	Action              = "Action"
)

// Event is an item of an account's history, under CloudWatch's names.
type Event struct {
	Number          uint64 // counts the account's, from 1
	AlarmName       string
	Timestamp       time.Time
	HistoryItemType string
	HistorySummary  string
	HistoryData     string // JSON
}

func (c *Change) record(alarm, kind, summary string, data map[string]any) {
	data["version"] = "1.0"
	c.ledger.Events++
	n := c.ledger.Events
	c.put(eventKey(n), Event{n, alarm, c.now, kind, summary, toJSON(data)})
	if n > maxEvents {
		c.batch.Delete = append(c.batch.Delete, eventKey(n-maxEvents))
	}
}

// told returns a status as the data of an event has it.
func (s *Status) told() map[string]any {
	m := map[string]any{"stateValue": s.StateValue, "stateReason": s.StateReason}
	if s.StateReasonData != "" {
		m["stateReasonData"] = json.RawMessage(s.StateReasonData)
	}
	return m
}

// History yields an account's events, the newest first or the oldest, beginning with a number
// (0: at the end). An error is the last that it yields.
func (b *Book) History(ctx context.Context, owner string, newestFirst bool, from uint64) iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		l, _, err := b.ledger(ctx, owner)
		low, high := l.Events-min(l.Events, maxEvents)+1, l.Events+1 // low ≤ number < high
		if from != 0 && newestFirst {
			high = min(high-1, from) + 1
		} else {
			low = max(low, from)
		}
		for err == nil && low < high {
			var some []*Event
			if n := min(window, high-low); newestFirst {
				some, err = b.events(ctx, owner, high-n, high)
				high -= n
				slices.Reverse(some)
			} else {
				some, err = b.events(ctx, owner, low, low+n)
				low += n
			}
			for _, e := range some {
				if !yield(e, nil) {
					return
				}
			}
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

// events returns those with low ≤ number < high that have not expired.
func (b *Book) events(ctx context.Context, owner string, low, high uint64) (some []*Event, _ error) {
	for row, err := range b.rows.All(ctx, owner, table.Range{From: eventKey(low), To: eventKey(high)}) {
		e, err := decode[Event](row.Value, err)
		if err != nil {
			return nil, err
		}
		if b.cfg.Now().Sub(e.Timestamp) <= keepFor {
			some = append(some, e)
		}
	}
	return some, nil
}

// Sweep deletes the events of an account that have expired.
func (b *Book) Sweep(ctx context.Context, owner string) error {
	end := eventKey(0)
	for row, err := range b.rows.All(ctx, owner, table.Range{From: end, To: []byte{'h' + 1}}) {
		e, err := decode[Event](row.Value, err)
		if err != nil {
			return err
		}
		if b.cfg.Now().Sub(e.Timestamp) <= keepFor {
			break
		}
		end = eventKey(e.Number + 1)
	}
	if bytes.Equal(end, eventKey(0)) {
		return nil
	}
	return b.rows.Drop(ctx, owner, eventKey(0), end)
}
