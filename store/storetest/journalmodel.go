package storetest

import (
	"context"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

// journalModel is what a holder must have of one log.
type journalModel struct {
	s        *journals
	holder   uint32
	log      store.Log
	fence    uint64
	segments map[uint32]*modelSegment
}

type modelSegment struct {
	start   uint64
	records []store.Record
}

func (m *modelSegment) next() uint64 { return m.start + uint64(len(m.records)) }

// testModel drives two logs at one holder with random calls, good ones and such
// as are refused.
func (s *journals) testModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h, a := s.segment(t, 1)
		_, b := s.segment(t, 1)
		logs := []*journalModel{
			{s: s, holder: h, log: a.Log, segments: map[uint32]*modelSegment{}},
			{s: s, holder: h, log: b.Log, segments: map[uint32]*modelSegment{}},
		}
		pick := func(f func(m *journalModel, t *rapid.T)) func(t *rapid.T) {
			return func(t *rapid.T) { f(logs[rapid.IntRange(0, 1).Draw(t, "log")], t) }
		}
		t.Repeat(map[string]func(*rapid.T){
			"append": pick((*journalModel).append),
			"more":   pick((*journalModel).append),
			"fence":  pick((*journalModel).raise),
			"drop":   pick((*journalModel).drop),
			"read":   pick((*journalModel).read),
			"sync":   func(t *rapid.T) { s.sync(t, h) },
		})
		for _, m := range logs {
			m.check(t)
			require.NoError(t, s.Drop(context.Background(), h, m.log, store.ForgetLog))
		}
	})
}

// append begins anywhere between the segment's start and a gap behind its end.
func (m *journalModel) append(t *rapid.T) {
	number := rapid.Uint32Range(1, 3).Draw(t, "segment")
	epoch := rapid.Uint64Range(0, 5).Draw(t, "epoch")
	seg := store.Segment{Log: m.log, Number: number, Start: uint64(number) * 100}
	held := m.segments[number]
	if held == nil {
		held = &modelSegment{start: seg.Start}
	}
	from := rapid.Uint64Range(max(held.start, held.next()-min(held.next(), 6)), held.next()+1).Draw(t, "from")
	records := entries(m.log, from, rapid.IntRange(0, 6).Draw(t, "records"), rapid.SampledFrom([]int{0, 10, 4096, 20000}).Draw(t, "size"))
	for i, r := range records { // what was written once does not change
		if r.LSN < held.next() {
			records[i] = held.records[r.LSN-held.start]
		}
	}
	err := m.s.Append(context.Background(), m.holder, seg, epoch, records)
	switch {
	case epoch < m.fence:
		require.Equal(t, store.ReasonFenced, store.ReasonOf(err), "%v", err)
	case len(records) > 0 && from > held.next():
		require.Equal(t, store.KindConflict, store.KindOf(err), "%v", err)
	default:
		require.NoError(t, err)
		m.segments[number] = held
		for _, r := range records {
			if r.LSN == held.next() {
				held.records = append(held.records, r)
			}
		}
	}
}

func (m *journalModel) raise(t *rapid.T) {
	epoch := rapid.Uint64Range(0, 5).Draw(t, "epoch")
	if epoch < m.fence {
		_, err := m.s.Fence(context.Background(), m.holder, m.log, epoch)
		require.Equal(t, store.ReasonFenced, store.ReasonOf(err), "%v", err)
		return
	}
	m.fence = epoch
	m.check(t)
}

func (m *journalModel) drop(t *rapid.T) {
	last := rapid.SampledFrom([]uint32{0, 1, 2, 3, store.ForgetLog}).Draw(t, "last")
	require.NoError(t, m.s.Drop(context.Background(), m.holder, m.log, last))
	if last == store.ForgetLog {
		m.fence = 0
	}
	maps.DeleteFunc(m.segments, func(n uint32, _ *modelSegment) bool { return n <= last })
}

func (m *journalModel) read(t *rapid.T) {
	number := rapid.Uint32Range(1, 3).Draw(t, "segment")
	held := m.segments[number]
	if held == nil {
		_, err := m.s.Read(context.Background(), m.holder, m.log, number, 1000, 1)
		require.Equal(t, store.KindNotFound, store.KindOf(err), "%v", err)
		return
	}
	skip := rapid.IntRange(0, len(held.records)).Draw(t, "skip")
	m.s.requireRecords(t, m.holder, m.log, number, held.records[skip:], held.start+uint64(skip),
		rapid.SampledFrom([]int{1, 5000, 100000}).Draw(t, "max"))
}

// check compares all that the holder has of the log.
func (m *journalModel) check(t *rapid.T) {
	var want []store.HeldSegment
	for _, n := range slices.Sorted(maps.Keys(m.segments)) {
		want = append(want, whole(n, m.segments[n].start, m.segments[n].next()-1))
	}
	m.s.requireHeld(t, m.holder, m.log, m.fence, want...)
	for n, held := range m.segments {
		m.s.requireRecords(t, m.holder, m.log, n, held.records, held.start, 1<<20)
	}
}
