package memstore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// maxHolders is how many holders a segment has at most.
const maxHolders = 3

// Journals is [store.Journals] in memory. Its holders are numbered from 1, zone
// by zone, and each is a machine of its own. A test decides what becomes of
// them: see [Journals.SetFaults], Kill, PowerOff, Start and Wipe, which may be
// called at any time.
type Journals struct {
	mu      sync.Mutex
	last    uint32 // the number given last
	holders map[uint32]*holder
	leaving []uint32
	faults  func(holder uint32, call string) JournalFault
}

var _ store.Journals = (*Journals)(nil)

// JournalFault is what happens to one call. The zero value is no fault.
type JournalFault struct {
	// Err is the call's error; it has no effect.
	Err error
	// Delay is waited before the call takes effect.
	Delay time.Duration
	// DropRequest loses the call: it has no effect, and the caller waits until its
	// context ends or the holder's process does.
	DropRequest bool
	// DropReply is the same, but the call takes effect.
	DropReply bool
}

// holder is one disk. All is guarded by Journals.mu.
type holder struct {
	zone int
	logs map[store.Log]*heldLog
	dead chan struct{} // closed when its process ends
	up   bool
	shun bool   // see SetUnsuitable
	life uint64 // of its machine
}

type heldLog struct {
	fence    uint64
	segments map[uint32]*heldSegment
}

type heldSegment struct {
	start   uint64
	records []store.Record
	synced  int // so many outlive the machine
	lost    bool
}

func (s *heldSegment) next() uint64 { return s.start + uint64(len(s.records)) }

// NewJournals returns holders: as many in each zone as are named. The caller is
// in the first zone.
func NewJournals(zones ...int) *Journals {
	j := &Journals{holders: make(map[uint32]*holder)}
	for zone, n := range zones {
		for range n {
			j.addLocked(zone)
		}
	}
	return j
}

func (j *Journals) addLocked(zone int) uint32 {
	j.last++
	j.holders[j.last] = &holder{zone: zone, logs: make(map[store.Log]*heldLog), dead: make(chan struct{}), up: true, life: 1}
	return j.last
}

// SetFaults installs the fault of every later call; nil removes it. A call is
// named after the method, in lower case: "append". f must be safe for
// concurrent use.
func (j *Journals) SetFaults(f func(holder uint32, call string) JournalFault) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.faults = f
}

// Kill ends the processes of holders at the same instant, as kill -9 does: calls fail
// until Start, and all that was appended is there then.
func (j *Journals) Kill(holders ...uint32) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, id := range holders {
		j.holders[id].killLocked()
	}
}

func (h *holder) killLocked() {
	if h.up {
		close(h.dead)
		h.up = false
	}
}

// PowerOff ends a holder's machine: calls fail until Start, and only what was
// synced is there then.
func (j *Journals) PowerOff(holder uint32) {
	j.mu.Lock()
	defer j.mu.Unlock()
	h := j.holders[holder]
	h.killLocked()
	h.life++
	for _, l := range h.logs {
		for _, s := range l.segments {
			s.lost = s.lost || len(s.records) > s.synced
			s.records = s.records[:s.synced]
		}
	}
}

// PowerCycle is PowerOff, then Start.
func (j *Journals) PowerCycle(holder uint32) {
	j.PowerOff(holder)
	j.Start(holder)
}

// Start starts a holder again.
func (j *Journals) Start(holder uint32) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if h := j.holders[holder]; !h.up {
		h.up, h.dead = true, make(chan struct{})
	}
}

// Wipe replaces a holder's disk by an empty one, and returns its number. The old
// number is never used again.
func (j *Journals) Wipe(holder uint32) uint32 {
	j.mu.Lock()
	defer j.mu.Unlock()
	h := j.holders[holder]
	h.killLocked()
	delete(j.holders, holder)
	return j.addLocked(h.zone)
}

// Drain makes a holder one that is leaving.
func (j *Journals) Drain(holder uint32) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.leaving = append(j.leaving, holder)
}

// Leaving implements [store.Journals].
func (j *Journals) Leaving() []uint32 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.leaving)
}

// SetUnsuitable makes a holder one that logs should move from, although it stays in the cluster.
func (j *Journals) SetUnsuitable(holder uint32) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.holders[holder].shun = true
}

// Unsuitable implements [store.Journals].
func (j *Journals) Unsuitable() (out []uint32) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for id, h := range j.holders {
		if h.shun {
			out = append(out, id)
		}
	}
	return out
}

// Holders implements [store.Journals].
func (j *Journals) Holders() []uint32 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Sorted(maps.Keys(j.holders))
}

// Place implements [store.Journals]: the holder that has the fewest segments, of
// the first zone, then of the others. In a single zone each holder is a node of
// its own.
func (j *Journals) Place(n int) ([][]uint32, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	load := make(map[uint32]int)
	zones := make(map[int]bool)
	for id, h := range j.holders {
		if !h.up || h.shun || slices.Contains(j.leaving, id) {
			continue
		}
		load[id], zones[h.zone] = 0, true
		for _, l := range h.logs {
			load[id] += len(l.segments)
		}
	}
	if len(load) == 0 {
		return nil, store.Errorf(store.KindUnavailable, "place journal", "no holder is up")
	}
	out := make([][]uint32, n)
	for i := range out {
		for len(out[i]) < maxHolders {
			id := j.chooseLocked(load, out[i], len(zones) > 1)
			if id == 0 {
				break
			}
			load[id]++
			out[i] = append(out[i], id)
		}
	}
	return out, nil
}

// chooseLocked returns the best holder of a segment beside those that it has, or
// 0.
func (j *Journals) chooseLocked(load map[uint32]int, has []uint32, zones bool) (best uint32) {
	near := func(id uint32) int { return min(j.holders[id].zone, 1) }
	for _, id := range slices.Sorted(maps.Keys(load)) {
		if slices.ContainsFunc(has, func(o uint32) bool { return o == id || zones && j.holders[o].zone == j.holders[id].zone }) {
			continue
		}
		if best == 0 || cmp.Or(cmp.Compare(near(id), near(best)), cmp.Compare(load[id], load[best])) < 0 {
			best = id
		}
	}
	return best
}

// call runs f under the lock, as the holder would, with the fault that the test
// wants.
func (j *Journals) call(ctx context.Context, id uint32, name string, f func(h *holder) error) error {
	j.mu.Lock()
	h, faults := j.holders[id], j.faults
	if h == nil || !h.up {
		j.mu.Unlock()
		return journalDown(id)
	}
	dead := h.dead
	j.mu.Unlock()
	var fault JournalFault
	if faults != nil {
		fault = faults(id, name)
	}
	if fault.Err != nil {
		return fault.Err
	}
	if fault.DropRequest {
		return silence(ctx, id, dead)
	}
	if err := pause(ctx, id, dead, fault.Delay); err != nil {
		return err
	}
	j.mu.Lock()
	select {
	case <-dead:
		j.mu.Unlock()
		return silence(ctx, id, dead)
	default:
	}
	err := f(h)
	j.mu.Unlock()
	if fault.DropReply {
		return silence(ctx, id, dead)
	}
	return err
}

func journalDown(id uint32) error {
	return &store.Error{Op: "call journal", Kind: store.KindUnavailable, Resource: fmt.Sprintf("holder %d", id)}
}

// pause waits for d, and fails if the caller gives up or the holder ends first.
func pause(ctx context.Context, id uint32, dead <-chan struct{}, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
	case <-dead:
	}
	return silence(ctx, id, dead)
}

// silence is the end of a call that no answer comes to: its outcome is unknown.
func silence(ctx context.Context, id uint32, dead <-chan struct{}) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-dead:
		return &store.Error{Op: "call journal", Kind: store.KindTimeout, Resource: fmt.Sprintf("holder %d", id)}
	}
}
