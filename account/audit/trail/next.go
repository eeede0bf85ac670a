package trail

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/schedule"
)

// CheckEvery is how often a trail is examined while it has work, or while the audit's table changes.
const CheckEvery = 10 * time.Second

// Next returns when an account's trails need [Deliverer.Deliver] again, unless their rows or settings change.
// due reports whether a call now may have work.
func (d *Deliverer) Next(ctx context.Context, account string) (next schedule.Next, due bool, _ error) {
	for _, t := range d.Registry.Of(account) {
		s, err := load(ctx, d.Table, &t)
		if err != nil || s.Pending != nil {
			return schedule.Leased(CheckEvery), true, err
		}
		busy, err := d.hasWork(ctx, &t, s)
		switch {
		case err != nil:
			return next, true, err
		case busy:
			due = true
			next = next.Or(schedule.After(CheckEvery, "the next log file or digest"))
		case !s.Start.IsZero():
			next = next.Or(schedule.After(d.untilDigest(s), "the next digest"))
		}
	}
	return next, due, nil
}

func (d *Deliverer) untilDigest(s *state) time.Duration { return s.Start.Add(digestEvery).Sub(d.Now()) }

// hasWork reports whether a trail has more to do than to wait for its next digest.
func (d *Deliverer) hasWork(ctx context.Context, t *Trail, s *state) (bool, error) {
	wantsChain := t.Logging && t.Validation
	hasChain := !s.Start.IsZero()
	digestDue := hasChain && d.untilDigest(s) <= 0 || len(s.Files) >= digestFiles
	if wantsChain != hasChain || digestDue || !t.Deleted.IsZero() {
		return true, nil
	}
	first := t.queue()
	first.Limit = 1
	page, err := d.Table.Scan(ctx, t.Account(), first)
	return len(page.Rows) > 0, err
}
