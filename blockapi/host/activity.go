package host

import (
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
)

// Activity is what a volume has done at this process in a span of time.
type Activity struct {
	User                  string // whose it is
	Span                  time.Duration
	Reads, Writes         uint64
	ReadBytes, WriteBytes uint64
	ReadTime, WriteTime   time.Duration
	Idle                  time.Duration
	Queue                 int64   // at its end
	Balance               float64 // at its end
}

// activities has what was not taken yet. Requests never touch it: it is made of their counts.
type activities struct {
	sync.Mutex // also guards owned.told
	of         map[catalog.VolumeID]*Activity
}

// told is a volume's counts when they were last noted.
type told struct {
	at time.Time
	Stats
}

// TakeActivity returns what volumes have done here since the last call, with those that were
// given up meanwhile. Volumes at rest are left out: no request ran, and their credits are full.
func (h *Host) TakeActivity() map[catalog.VolumeID]*Activity {
	for _, p := range h.all() {
		if s := p.site.Load(); s != nil && s.own != nil {
			h.activities.note(p.id, s.own)
		}
	}
	h.activities.Lock()
	defer h.activities.Unlock()
	all := h.activities.of
	h.activities.of = nil
	return all
}

// note adds what a volume has done since it was last noted.
func (all *activities) note(id catalog.VolumeID, o *owned) {
	all.Lock()
	defer all.Unlock()
	was, is := o.told, told{time.Now(), o.counted()}
	o.told = is
	if is.Reads == was.Reads && is.Writes == was.Writes && is.Queue == 0 && is.Balance == 1 && was.Balance == 1 {
		return
	}
	if all.of == nil {
		all.of = map[catalog.VolumeID]*Activity{}
	}
	if all.of[id] == nil {
		all.of[id] = &Activity{User: o.user}
	}
	a, span := all.of[id], is.at.Sub(was.at)
	a.Span, a.Idle = a.Span+span, a.Idle+min(max(is.Idle-was.Idle, 0), span)
	a.Reads, a.Writes = a.Reads+is.Reads-was.Reads, a.Writes+is.Writes-was.Writes
	a.ReadBytes, a.WriteBytes = a.ReadBytes+is.ReadBytes-was.ReadBytes, a.WriteBytes+is.WriteBytes-was.WriteBytes
	a.ReadTime, a.WriteTime = a.ReadTime+is.ReadTime-was.ReadTime, a.WriteTime+is.WriteTime-was.WriteTime
	a.Queue, a.Balance = is.Queue, is.Balance
}
