package host

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// control carries out what is not I/O. Its arguments and results are JSON, the same
// whether the request came from this process or another.
func (o *owned) control(ctx context.Context, q *request) (err error) {
	var result any
	switch q.op {
	case opSnapshot:
		var x machine.CreateSnapshot
		if err := json.Unmarshal(q.arg, &x); err != nil {
			return malformed("snapshot")
		}
		result, err = o.volume.Snapshot(ctx, &x)
	case opClone:
		var x machine.CreateVolume
		if err := json.Unmarshal(q.arg, &x); err != nil {
			return malformed("clone")
		}
		result, err = o.volume.Clone(ctx, &x)
	case opReload:
		err = o.reload(ctx)
	default:
		return malformed("operation")
	}
	if err == nil && result != nil {
		q.result, err = json.Marshal(result)
	}
	return err
}

// reload makes the volume what its row says. Requests that its attachments and reservations
// forbid now have ended when it returns.
func (o *owned) reload(ctx context.Context) error {
	select {
	case o.reloading <- struct{}{}: // what was read first must not be heeded last
		defer func() { <-o.reloading }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := o.volume.Reload(ctx); err != nil {
		return err
	}
	v := o.volume.Info()
	o.limit.Set(&v.Spec)
	return o.heed(ctx, &v)
}

// stats returns how the volume does here.
func (p *place) stats() Stats {
	s := p.site.Load()
	if s == nil || s.own == nil {
		return Stats{}
	}
	st := s.own.counted()
	st.Owner, st.Stats = p.host.self, s.own.volume.Stats()
	return st
}

// counted returns the part of the volume's stats that its requests make.
func (o *owned) counted() Stats {
	c := &o.counts
	return Stats{
		Reads: c.reads.Load(), Writes: c.writes.Load(),
		ReadBytes: c.readBytes.Load(), WriteBytes: c.writeBytes.Load(),
		ReadTime: time.Duration(c.readTime.Load()), WriteTime: time.Duration(c.writeTime.Load()),
		Failed: c.failed.Load(), Idle: time.Duration(c.idle.Load()) + c.quietFor(), Queue: c.queued.Load(),
		Balance: o.limit.Balance(),
	}
}
