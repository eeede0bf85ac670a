package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// For each crowdOfSessions that a filesystem has, idle sessions renew once more seldom, up to maxStretch times.
	crowdOfSessions = 250
	maxStretch      = 12
)

func applyKeepAlive(x *machine.KeepAlive, c *change) (machine.Wirer, error) {
	r, f, err := renewSession(&x.Renew, c)
	if err != nil {
		return nil, err
	}
	return scheduleKeepAlive(x, c, r, f), nil
}

// scheduleKeepAlive decides how long a session that was just renewed may rest, and whether it is to reap.
func scheduleKeepAlive(x *machine.KeepAlive, c *change, r *sessionRec, f *fsRec) *machine.KeptAlive {
	stretch := min(max(f.sessions/crowdOfSessions, 1), maxStretch)
	if x.Idle {
		r.rest = uint32(stretch-1) * min(r.Lease/3, reapEvery)
	}
	due := c.at >= f.reaped+reapEvery*store.Time(stretch) || c.at < f.reaped
	if due && f.sessions > 1 {
		f.reaped, f.changed = c.at, true
	}
	return &machine.KeptAlive{Renewed: machine.Renewed{Now: c.at, Reap: due}, Rest: r.rest}
}
