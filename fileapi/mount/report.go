package mount

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

const (
	// reportEvery is how often the mount reports how it does, if that has changed.
	reportEvery = 30 * time.Second
	// stalledAfter is from when on a request is reported that was not answered. The death of a
	// node or a zone takes less.
	stalledAfter = 10 * time.Second
)

// Stalled returns how many requests have not been answered for longer than a time, and for how
// long the oldest has not.
type Stalled func(than time.Duration) (n int, longest time.Duration)

// reports are what the mount says of itself. Only the session's goroutine sends them.
type reports struct {
	stalled atomic.Pointer[Stalled]
	last    machine.Report // that was heard
	tried   time.Time
}

// ReportStalled has the mount report what f returns, for `cairn fs sessions`.
func (fs *FS) ReportStalled(f Stalled) { fs.reports.stalled.Store(&f) }

// report sends a report if it is time. One that is not heard is sent again. It takes a third of
// a lease at most: the next renewal waits for it.
func (fs *FS) report(ctx context.Context, s machine.SessionID) {
	r := &fs.reports
	x := machine.Report{Session: s, Health: fs.health()}
	if s == noSession || x == r.last || s == r.last.Session && time.Since(r.tried) < reportEvery {
		return
	}
	r.tried = time.Now()
	ctx, cancel := context.WithTimeout(ctx, fs.cfg.Lease/3)
	defer cancel()
	if fs.rows.Report(ctx, &x) == nil {
		r.last = x
	}
}

func (fs *FS) health() machine.Health {
	h := machine.Health{Version: fs.cfg.Version, Cached: fs.cache.bytes(), Unwritten: fs.memory.bytes()}
	if f := fs.reports.stalled.Load(); f != nil {
		n, longest := (*f)(stalledAfter)
		h.Stalled, h.Longest = uint32(n), uint32(longest/time.Second)
	}
	return h
}
