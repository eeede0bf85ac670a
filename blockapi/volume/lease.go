package volume

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// renewer extends the lease, and announces direct writes. While the rows cannot be reached,
// the volume is served on.
func (v *Volume) renewer() {
	tick := time.NewTicker(v.cfg.Lease / 3)
	defer tick.Stop()
	task := v.track("volume-lease")
	defer task.Done()
	for {
		select {
		case <-tick.C:
		case <-v.stalled:
			if !v.log.Stalled() || retry.Sleep(v.ctx, stalledRenewal) != nil {
				continue
			}
		case <-v.direct.wanted:
			v.heed(v.announce(v.ctx))
			continue
		case <-v.ctx.Done():
			return
		}
		if v.direct.announced.Load() {
			v.heed(v.announce(v.ctx))
		}
		began := v.cfg.Clock()
		err := v.rows.Renew(v.ctx, v.family, &machine.Renew{Branch: v.branch, Epoch: v.epoch, Lease: uint32(v.cfg.Lease.Milliseconds())})
		task.Note(err)
		if err == nil {
			v.leasedFrom(began)
		} else {
			v.heed(err)
			v.yieldIfReadOnly(err)
		}
	}
}

// stalledRenewal is the pause before each extra renewal, by which an owner whose journal has
// stalled learns whether the rows have a quorum.
const stalledRenewal = 500 * time.Millisecond

// leasedFrom notes a lease that was asked for at the given time. A quarter of it is
// left for clocks that go wrong.
func (v *Volume) leasedFrom(began time.Time) {
	end := began.Add(v.cfg.Lease * 3 / 4)
	v.leased.Store(&end)
}

// leaseHolds reports whether nobody can have claimed the volume without force. The wall
// clock may be set back, and the monotonic one stands still while a machine sleeps: both
// must say so.
func (v *Volume) leaseHolds() bool {
	now, end := v.cfg.Clock(), v.leased.Load()
	return now.Before(*end) && now.UnixNano() < end.UnixNano()
}

// Cut reports whether the journal's holders or the rows seem to be out of reach: the log
// gets nowhere, or the lease could not be renewed.
func (v *Volume) Cut() bool { return v.log.Stuck() || !v.leaseHolds() }

// Reach returns without an error if this process could take the volume over now: it
// reaches the rows, and enough of the journal's holders. The owner with this epoch does not
// notice.
func Reach(ctx context.Context, cfg Config, family store.NS, b machine.Branch, epoch uint64) error {
	rows := machine.NewClient(cfg.Store)
	t, err := rows.Volume(ctx, family, b)
	if err != nil {
		return err
	}
	return wal.Reach(ctx, &wal.Config{Journals: cfg.Journals, Rows: rows, Family: family, Branch: b, Epoch: epoch}, t)
}

// heed ends the service if an error of the rows says that this owner may do nothing any
// more: there is another, or the volume is deleted.
func (v *Volume) heed(err error) {
	switch store.ReasonOf(err) {
	case machine.ReasonEpoch, machine.ReasonOwner, machine.ReasonVolume, machine.ReasonState:
		v.lose(err)
		v.log.Fail(v.served())
	}
}

// sure returns when it is certain that nobody else has become the owner since the
// call, unless by force. Within the lease that takes no time.
func (v *Volume) sure(ctx context.Context) error {
	if v.end.Load() == nil && v.leaseHolds() {
		return nil
	}
	return v.Confirm(ctx)
}

// Confirm fails if another process had become the owner before the call, with force or
// without. It takes a record without contents: that the journal's holders accept one says
// that no newer owner has finished its recovery.
func (v *Volume) Confirm(ctx context.Context) error {
	if err := v.served(); err != nil {
		return err
	}
	r := wal.Zeroes(0, 0, v.freed)
	v.memory.add(r.Cost())
	return v.append(ctx, r, false)
}
