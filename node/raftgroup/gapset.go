package raftgroup

import (
	"bytes"
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/RaduBerinde/btreemap"
)

// gap is an interval of physical keys, lo ≤ key < hi, that has dead entries and no row.
type gap struct {
	lo, hi []byte

	// dead is about how many entries the gap saves an iterator. Each split takes one off, so that
	// keeping a gap never costs more than the deletions that made it.
	dead int
	used atomic.Int64 // position in the [writeLog] when it was made or last jumped over
}

func (g *gap) size() int { return 128 + len(g.lo) + len(g.hi) }

// maxGapBytes bounds the memory of a gapSet. Several thousand gaps fit.
const maxGapBytes = 1 << 20

// gapSet holds gaps that neither overlap nor touch. The zero value is empty.
type gapSet struct {
	byEnd *btreemap.BTreeMap[[]byte, *gap]
	size  int
}

// after returns the first gap that contains key or follows it, or nil.
func (s *gapSet) after(key []byte) *gap {
	if s.size == 0 {
		return nil
	}
	_, g, _ := s.byEnd.SeekGT(key)
	return g
}

// touching returns the first gap that overlaps or adjoins the interval from lo to hi, or nil.
func (s *gapSet) touching(lo, hi []byte) *gap {
	if s.size == 0 {
		return nil
	}
	_, g, ok := s.byEnd.SeekGE(lo)
	if !ok || bytes.Compare(g.lo, hi) > 0 {
		return nil
	}
	return g
}

// add merges an interval with the gaps that it touches. The set keeps lo and hi.
func (s *gapSet) add(lo, hi []byte, dead int, now int64) {
	most := 0
	for g := s.touching(lo, hi); g != nil; g = s.touching(lo, hi) {
		s.remove(g)
		most = max(most, g.dead)
		if bytes.Compare(g.lo, lo) < 0 {
			lo = g.lo
		}
		if bytes.Compare(g.hi, hi) > 0 {
			hi = g.hi
		}
	}
	s.insert(lo, hi, most+dead, now)
}

// split takes a key out of the gap that contains it, and reports whether there was one.
func (s *gapSet) split(key []byte, now int64) bool {
	g := s.after(key)
	if g == nil || bytes.Compare(key, g.lo) < 0 {
		return false
	}
	s.remove(g)
	next := successor(key)
	s.insert(g.lo, next[:len(key)], g.dead-1, now)
	s.insert(next, g.hi, g.dead-1, now)
	return true
}

func (s *gapSet) insert(lo, hi []byte, dead int, now int64) {
	if dead <= 0 || bytes.Compare(lo, hi) >= 0 {
		return
	}
	if s.byEnd == nil {
		s.byEnd = btreemap.New[[]byte, *gap](8, bytes.Compare)
	}
	if s.size > maxGapBytes {
		s.evict()
	}
	g := &gap{lo: lo, hi: hi, dead: dead}
	g.used.Store(now)
	s.byEnd.ReplaceOrInsert(hi, g)
	s.size += g.size()
}

func (s *gapSet) remove(g *gap) {
	s.byEnd.Delete(g.hi)
	s.size -= g.size()
}

// evict drops the least recently used half.
func (s *gapSet) evict() {
	all := s.all()
	slices.SortFunc(all, func(a, b *gap) int { return cmp.Compare(a.used.Load(), b.used.Load()) })
	for _, g := range all[:len(all)/2] {
		s.remove(g)
	}
}

func (s *gapSet) all() (gaps []*gap) {
	if s.size == 0 {
		return nil
	}
	for _, g := range s.byEnd.Ascend(btreemap.Min[[]byte](), btreemap.Max[[]byte]()) {
		gaps = append(gaps, g)
	}
	return gaps
}

// clone returns a copy that later changes of s leave alone. It takes constant time.
func (s *gapSet) clone() *gapSet {
	if s.size == 0 {
		return &gapSet{}
	}
	return &gapSet{byEnd: s.byEnd.Clone(), size: s.size}
}

// successor returns the first key after key, in new memory.
func successor(key []byte) []byte { return append(slices.Clip(key), 0) }
