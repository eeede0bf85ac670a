package holder

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/store"
)

// model is what a holder must be indistinguishable from.
type model struct {
	t    *rapid.T
	disk *testDisk
	h    *Holder
	boot byte
	logs map[uint32]*modelLog

	image struct {
		sync.Mutex
		disk *testDisk // what the crash leaves; nil: none was taken
	}
}

type modelLog struct {
	fence    uint64
	segments map[uint32]*modelSegment
}

// modelSegment has its records from start on; what they are follows from the LSN.
type modelSegment struct {
	start  uint64
	next   uint64 // behind what was acknowledged
	synced uint64 // behind what a sync covered
	whole  bool
	rested bool // nothing was appended since the holder noted that all is synced
	quiet  int  // rounds of Maintain since the last append
}

func (s *modelSegment) clone() *modelSegment { c := *s; return &c }

func TestModel(t *testing.T) {
	arena.CheckLeaks(t)
	rapid.Check(t, func(t *rapid.T) {
		m := &model{t: t, disk: &testDisk{fs: memfs.New()}, boot: 1, logs: map[uint32]*modelLog{}}
		m.disk.fs.Tear = true
		for num := range uint32(3) {
			m.logs[num+1] = &modelLog{segments: map[uint32]*modelSegment{}}
		}
		m.open()
		defer func() { require.NoError(t, m.h.Close()) }()
		t.Repeat(map[string]func(*rapid.T){
			"step":     func(t *rapid.T) { m.run(m.draw(t)) },
			"step2":    func(t *rapid.T) { m.run(m.draw(t)) },
			"step3":    func(t *rapid.T) { m.run(m.draw(t)) },
			"sync":     m.sync,
			"maintain": m.maintain,
			"reopen":   m.reopen,
			"crash":    m.crash,
			"":         m.check,
		})
	})
}

func (m *model) open() {
	h, err := Open(m.disk, Options{FileBytes: 16 * pageSize, MaxBytes: 1 << 30, Boot: [16]byte{m.boot}})
	require.NoError(m.t, err)
	m.h = h
}

func name(num uint32) store.Log { return store.Log{NS: 1, Num: num} }

// records returns the records of a log that have these LSNs.
func records(num uint32, from, to uint64) []store.Record {
	var out []store.Record
	for lsn := from; lsn < to; lsn++ {
		size := []int{0, 10, 700, 3000, 4096, 9000}[(lsn*7+uint64(num))%6]
		r := store.Record{LSN: lsn, Head: []byte{byte(num), byte(lsn)}, Body: bytes.Repeat([]byte{byte(lsn), byte(num)}, size/2)}
		r.CRC = store.RecordSum(r.Head, r.Body)
		out = append(out, r)
	}
	return out
}

// step is one call about one log, and what it does to the model.
type step struct {
	num   uint32
	call  func(h *Holder) error
	model func(l *modelLog)
}

func (m *model) draw(t *rapid.T) step {
	num := rapid.Uint32Range(1, 3).Draw(t, "log")
	l := m.logs[num]
	switch rapid.IntRange(0, 9).Draw(t, "what") {
	case 0:
		last := rapid.SampledFrom([]uint32{1, 1, 2, store.ForgetLog}).Draw(t, "last")
		return step{num, func(h *Holder) error { return h.Drop(bg, name(num), last) }, func(l *modelLog) {
			maps.DeleteFunc(l.segments, func(n uint32, _ *modelSegment) bool { return n <= last })
			if last == store.ForgetLog {
				l.fence = 0
			}
		}}
	case 1:
		epoch := l.fence + rapid.Uint64Range(0, 1).Draw(t, "more")
		return step{num, func(h *Holder) error { _, err := h.Fence(bg, name(num), epoch); return err }, func(l *modelLog) { l.fence = epoch }}
	}
	return drawAppend(t, num, l)
}

func drawAppend(t *rapid.T, num uint32, l *modelLog) step {
	seg := store.Segment{Log: name(num), Number: rapid.Uint32Range(1, 3).Draw(t, "segment")}
	seg.Start = uint64(seg.Number) * 1000
	from := seg.Start
	if s := l.segments[seg.Number]; s != nil {
		from = s.next - min(s.next-s.start, rapid.Uint64Range(0, 2).Draw(t, "again"))
	}
	to, epoch := from+rapid.Uint64Range(0, 5).Draw(t, "records"), l.fence
	return step{num, func(h *Holder) error { return h.Append(bg, seg, epoch, Encode(records(num, from, to))) }, func(l *modelLog) {
		s := l.segments[seg.Number]
		if s == nil {
			s = &modelSegment{start: seg.Start, next: seg.Start, synced: seg.Start, whole: true, rested: true}
			l.segments[seg.Number] = s
		}
		if to > s.next {
			if s.rested { // the first append is synced
				s.synced = to
			}
			s.next, s.rested, s.quiet = to, false, 0
		}
	}}
}

func (m *model) run(s step) {
	require.NoError(m.t, s.call(m.h))
	s.model(m.logs[s.num])
}

func (m *model) each(f func(s *modelSegment)) {
	for _, l := range m.logs {
		for _, s := range l.segments {
			f(s)
		}
	}
}

func (m *model) sync(t *rapid.T) {
	require.NoError(t, m.h.Sync(bg))
	m.each(func(s *modelSegment) { s.synced = s.next })
}

func (m *model) maintain(t *rapid.T) {
	for range rapid.SampledFrom([]int{1, 2, oldRounds + 2}).Draw(t, "rounds") {
		require.NoError(t, m.h.Maintain(bg))
		m.each(func(s *modelSegment) {
			s.synced = s.next
			s.quiet++
			s.rested = s.rested || s.quiet > 1
		})
	}
}

// reopen closes the holder in order; the machine may go down behind it.
func (m *model) reopen(t *rapid.T) {
	require.NoError(t, m.h.Close())
	if rapid.Bool().Draw(t, "reboot") {
		m.boot++
		m.disk = m.disk.crashed(rand.New(rand.NewPCG(1, 2)), 0)
	}
	m.open()
	m.each(func(s *modelSegment) { s.synced, s.rested = s.next, true })
}

// crash kills the process, or cuts the machine's power, before some change of the
// files, while calls about different logs run.
func (m *model) crash(t *rapid.T) {
	power := rapid.Bool().Draw(t, "power")
	keep := 1.0
	if power {
		keep = rapid.SampledFrom([]float64{0, 0.5, 0.9}).Draw(t, "keep")
	}
	rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	steps := map[uint32]step{}
	for range rapid.IntRange(0, 3).Draw(t, "at once") {
		s := m.draw(t)
		steps[s.num] = s
	}
	left := rapid.IntRange(0, 12).Draw(t, "changes")
	m.disk.fs.Before = func(string) error {
		m.image.Lock()
		defer m.image.Unlock()
		if left--; left < 0 && m.image.disk == nil {
			m.image.disk = m.disk.crashed(rng, keep)
		}
		return nil
	}
	acked := m.runAtOnce(steps)
	m.disk.fs.Before = nil
	if m.image.disk == nil {
		m.image.disk = m.disk.crashed(rng, keep)
	}
	require.NoError(t, m.h.Abandon())
	m.disk, m.image.disk = m.image.disk, nil
	m.disk.fs.Tear = true
	if power {
		m.boot++
	}
	m.open()
	for num, l := range m.logs {
		m.settle(num, l, steps[num], acked[num], power)
	}
}

// runAtOnce runs steps side by side and tells which returned before the crash.
func (m *model) runAtOnce(steps map[uint32]step) map[uint32]bool {
	var mu sync.Mutex
	acked := map[uint32]bool{}
	var wg sync.WaitGroup
	for num, s := range steps {
		wg.Go(func() {
			err := s.call(m.h)
			m.image.Lock()
			alive := m.image.disk == nil
			m.image.Unlock()
			mu.Lock()
			defer mu.Unlock()
			acked[num] = alive
			require.NoError(m.t, err)
		})
	}
	wg.Wait()
	return acked
}

// settle compares a log with what it was before and after the step that ran, and
// takes over what is there.
func (m *model) settle(num uint32, l *modelLog, s step, acked, power bool) {
	before := &modelLog{fence: l.fence, segments: map[uint32]*modelSegment{}}
	for n, seg := range l.segments {
		before.segments[n] = seg.clone()
	}
	if s.call != nil {
		s.model(l)
	}
	if acked {
		before = l
	}
	epoch := max(before.fence, l.fence)
	got, err := m.h.Fence(bg, name(num), epoch)
	require.NoError(m.t, err)
	held := map[uint32]store.HeldSegment{}
	for _, g := range got {
		held[g.Number] = g
	}
	for n := range uint32(4) {
		g, there := held[n]
		old, now := before.segments[n], l.segments[n]
		if !there {
			require.True(m.t, old == nil || now == nil, "segment %d of log %d is gone", n, num)
			delete(l.segments, n)
			continue
		}
		if now == nil {
			now = old
		}
		require.NotNil(m.t, now, "segment %d of log %d came back", n, num)
		m.settleSegment(g, old, now, power)
		l.segments[n] = now
	}
	l.fence = epoch
}

func (m *model) settleSegment(g store.HeldSegment, old, now *modelSegment, power bool) {
	least, acked := now.start, now.start
	if old != nil {
		least, acked = old.next, old.next
		if power {
			least = old.synced
		}
		if !power || old.rested && old.next == now.next {
			require.Equal(m.t, old.whole, g.Whole, "%+v", g)
		}
	}
	require.GreaterOrEqual(m.t, g.Last+1, least, "%+v", g)
	require.LessOrEqual(m.t, g.Last+1, now.next, "%+v", g)
	if g.Whole {
		require.GreaterOrEqual(m.t, g.Last+1, acked, "%+v", g)
	}
	now.next, now.synced, now.whole, now.rested, now.quiet = g.Last+1, g.Last+1, g.Whole, true, 0
}

func (m *model) check(t *rapid.T) {
	for num, l := range m.logs {
		got, err := m.h.Fence(bg, name(num), l.fence)
		require.NoError(t, err)
		var want []store.HeldSegment
		for _, n := range slices.Sorted(maps.Keys(l.segments)) {
			s := l.segments[n]
			want = append(want, store.HeldSegment{Number: n, Start: s.start, Last: s.next - 1, Whole: s.whole})
			m.read(num, n, s)
		}
		require.Equal(t, want, got)
	}
	m.checkFiles()
}

func (m *model) read(num, segment uint32, s *modelSegment) {
	want := records(num, s.start, s.next)
	for len(want) > 0 {
		b, free, err := m.h.Read(bg, name(num), segment, want[0].LSN, 5000)
		require.NoError(m.t, err)
		require.NotZero(m.t, b.Count)
		got := b.Records(bytes.Join(b.Body, nil))
		for i := range got {
			require.Equal(m.t, want[i].LSN, got[i].LSN)
			require.True(m.t, bytes.Equal(want[i].Head, got[i].Head) && bytes.Equal(want[i].Body, got[i].Body), "LSN %d", got[i].LSN)
		}
		want = want[len(got):]
		free()
	}
}

// checkFiles makes sure that what the holder knows of its files is right, and that
// they do not grow without end.
func (m *model) checkFiles() {
	live := map[uint32]int64{}
	for _, s := range m.h.segments {
		for _, r := range s.runs {
			live[r.file] += int64(r.size)
		}
	}
	var room int64
	for num, f := range m.h.files {
		require.Equal(m.t, live[num], f.live, "file %d", num)
		require.Zero(m.t, f.readers)
		size, _, err := f.Stat()
		require.NoError(m.t, err)
		require.True(m.t, size <= f.room && f.room <= m.h.o.FileBytes, "file %d has %d bytes, and room for %d", num, size, f.room)
		room += f.room
	}
	require.Equal(m.t, room, m.disk.taken)
}
