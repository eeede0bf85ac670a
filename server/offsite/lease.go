package offsite

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/node/offsite/record"
)

const (
	leaseLength  = 45 * time.Second
	leaseRenewal = 5 * time.Second
)

// lease is a run's right to change the target.
type lease struct {
	site
	token schedule.Token
	now   func() time.Time
	meter *record.Meter
}

// task is the token as the record has it.
func (l *lease) task() string { return strconv.FormatUint(uint64(l.token), 16) }

// claim fails with [schedule.ErrFenced] while another node has the lease. The caller excludes the other
// runs of its own node, so a lease of that node is from before a restart.
func (r *run) claim(ctx context.Context) (err error) {
	r.state, err = r.update(ctx, func(state *record.Record) error {
		left := state.Lease.Until.Sub(r.now())
		if left > 0 && left < 2*leaseLength && state.Lease.Node != r.node.Name() {
			return schedule.ErrFenced
		}
		state.Since = cmp.Or(state.Since, r.now().UTC())
		state.Interval = client.Seconds(r.cfg.Settings.Interval.Seconds())
		r.extend(state)
		return nil
	})
	return err
}

func (l *lease) extend(r *record.Record) {
	r.Lease = record.Lease{Node: l.node.Name(), Task: l.task(), Until: l.now().Add(leaseLength)}
	r.Running = new(l.meter.Read())
}

// change edits the record, if the lease is still this run's.
func (l *lease) change(ctx context.Context, edit func(*record.Record)) error {
	_, err := l.update(ctx, func(r *record.Record) error {
		if r.Lease.Task != l.task() {
			return schedule.ErrFenced
		}
		edit(r)
		return nil
	})
	return err
}

func (l *lease) renew(ctx context.Context) error { return l.change(ctx, l.extend) }

// hold does the run's work under the lease, and then releases it and records the outcome.
func (r *run) hold(ctx context.Context) error {
	release := func(releasing context.Context, failure error) error {
		return r.change(releasing, func(state *record.Record) {
			state.Lease = record.Lease{}
			state.Running = nil
			if failure != nil && ctx.Err() == nil {
				state.Error = brief(failure.Error())
				state.Failed = r.now()
			}
		})
	}
	fence := schedule.Fence{Lease: leaseLength, RenewEvery: leaseRenewal, Claim: r.claim, Renew: r.renew, Release: release}
	return fence.Hold(ctx, r.work)
}

// brief shortens a text for the record.
func brief(text string) string { return strings.ToValidUTF8(fmt.Sprintf("%.600s", text), "?") }
