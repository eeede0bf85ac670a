package machine

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// The columns in which commands leave work for background jobs.
const (
	EventCols       store.Cols = 1<<colEvents | 1<<colFeed
	ReplicationCols store.Cols = 1<<colReplication | 1<<colShipment
	RestoreCols     store.Cols = 1 << colReminder
	// SweepCols has the seal too, which holds up a sweep until it is taken back.
	SweepCols store.Cols = 1<<colDead | 1<<colTicket | 1<<colRelease | 1<<colSeal
)

// HasEvents reports whether the outbox of events has any.
func (c *Client) HasEvents(ctx context.Context, ns store.NS, _ store.Time) (bool, error) {
	changes, _, err := c.Outbox(ctx, ns, Events, nil, 1)
	return len(changes) > 0, err
}

// HasUnreplicated reports whether a change may be waiting for replication.
func (c *Client) HasUnreplicated(ctx context.Context, ns store.NS, _ store.Time) (bool, error) {
	changes, _, err := c.Outbox(ctx, ns, Replication, nil, 1)
	if err != nil || len(changes) > 0 {
		return true, err
	}
	for from := (&Position{}); from != nil; {
		b, err := c.Backlog(ctx, ns, BacklogQuery{From: *from})
		if err != nil || len(b.Lags) > 0 {
			return true, err
		}
		from = b.Next
	}
	return false, nil
}

// HasReminders reports whether a restore may have a step that is due before a time.
func (c *Client) HasReminders(ctx context.Context, ns store.NS, before store.Time) (bool, error) {
	page, more, err := c.Reminders(ctx, ns, Reminder{})
	return more || slices.ContainsFunc(page, func(r Reminder) bool { return r.Due < before }), err
}

// HasTransfers reports whether a rename between ranges is unfinished. [Client.Sweep] leaves recent ones alone.
func (c *Client) HasTransfers(ctx context.Context, ns store.NS) (bool, error) {
	tickets, _, err := listRanges(ctx, c, ns, askTickets, scan{max: 1}, decodeListedTicket)
	return len(tickets) > 0, err
}
