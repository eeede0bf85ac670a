package fill

import (
	"sync"

	pb "github.com/cairn-storage/cairn/proto"
)

// The seconds that rates are taken over.
const (
	shortWindow = 10
	longWindow  = 60
)

// meter counts what fills have done in each of the last seconds.
type meter struct {
	mu      sync.Mutex
	now     work
	seconds []work // the newest last; none from before the work began
}

type work struct{ bytes, slots float64 }

func (w work) plus(o work) work { return work{w.bytes + o.bytes, w.slots + o.slots} }

func (m *meter) add(w work) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.now = m.now.plus(w)
}

// tick ends a second.
func (m *meter) tick() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seconds, m.now = append(m.seconds, m.now), work{}
	m.seconds = m.seconds[max(len(m.seconds)-longWindow, 0):]
	if m.meanLocked(longWindow) == (work{}) {
		m.seconds = m.seconds[:0]
	}
}

func (m *meter) meanLocked(window int) (sum work) {
	last := m.seconds[max(len(m.seconds)-window, 0):]
	for _, w := range last {
		sum = sum.plus(w)
	}
	n := float64(max(len(last), 1))
	return work{sum.bytes / n, sum.slots / n}
}

// Pace tells how fast slots are being filled.
func (f *Filler) Pace() *pb.PaceReport {
	backsOff := f.pacer.backsOff()
	f.meter.mu.Lock()
	defer f.meter.mu.Unlock()
	long := f.meter.meanLocked(longWindow)
	return &pb.PaceReport{RecentBytes: f.meter.meanLocked(shortWindow).bytes, Bytes: long.bytes, Slots: long.slots, BacksOff: backsOff}
}
