package rangeplan

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

var limits = Limits{Bytes: 1000, Writes: 1000}

// world is a bucket whose keys are cells with a fixed size and load.
type world struct {
	bytes, writes []int
	starts        map[int]uint32 // the group of each range, by its first cell
	groups        uint32
	short         uint32
}

func cellKey(i, cells int) string {
	if i%cells == 0 {
		return ""
	}
	return fmt.Sprintf("%04d", i)
}

// halve returns the sum of some cells, and the key that divides them best.
func halve(cells []int, from, to int) (sum int, key string) {
	for _, n := range cells[from:to] {
		sum += n
	}
	for i, before := from, 0; i < to; i, before = i+1, before+cells[i] {
		if 2*before+cells[i] >= sum && 5*before > sum && 5*before < 4*sum {
			return sum, cellKey(i, len(cells))
		}
	}
	return sum, ""
}

func (w *world) survey() (groups []*Group) {
	for id := range w.groups {
		groups = append(groups, &Group{ID: id + 1, Short: id+1 == w.short})
	}
	for from, to := 0, 1; from < len(w.bytes); to++ {
		if w.starts[to] == 0 && to < len(w.bytes) {
			continue
		}
		bytes, bySize := halve(w.bytes, from, to)
		writes, byLoad := halve(w.writes, from, to)
		r := Range{
			Start: cellKey(from, len(w.bytes)), End: cellKey(to, len(w.bytes)), Bytes: int64(bytes), Writes: float64(writes), Sustained: float64(writes),
			Settled: true, Quiet: float64(writes) < limits.Quiet(), BySize: bySize, ByLoad: byLoad,
		}
		g := groups[w.starts[from]-1]
		g.Bytes, g.Writes, g.Ranges, from = g.Bytes+r.Bytes, g.Writes+r.Writes, append(g.Ranges, r), to
	}
	return groups
}

// settle carries out plans until there is nothing to do.
func (w *world) settle(t require.TestingT) []*Group {
	for range 500 {
		groups := w.survey()
		actions := Plan(groups, limits)
		if len(actions) == 0 {
			return groups
		}
		for _, a := range actions {
			start, _ := strconv.Atoi(a.Range.Start)
			switch at, _ := strconv.Atoi(a.Key); a.Kind {
			case Split:
				w.starts[at] = a.From
			case Move:
				w.starts[start] = a.To
			case Merge:
				delete(w.starts, start)
			}
		}
	}
	require.Fail(t, "the planner does not come to rest", "%+v", Plan(w.survey(), limits))
	return nil
}

func uniform(bytes, writes int, groups uint32) *world {
	return &world{bytes: slices.Repeat([]int{bytes}, 256), writes: slices.Repeat([]int{writes}, 256), starts: map[int]uint32{0: 1}, groups: groups}
}

func TestPlannerComesToRest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &world{starts: map[int]uint32{0: 1}, groups: rapid.Uint32Range(1, 9).Draw(t, "groups")}
		w.short = rapid.Uint32Range(0, 20).Draw(t, "short")
		for range 3 {
			cells := func(name string) []int {
				return rapid.SliceOfN(rapid.IntRange(0, rapid.SampledFrom([]int{0, 5, 50, 500}).Draw(t, "most")), 64, 64).Draw(t, name)
			}
			w.bytes, w.writes = cells("bytes"), cells("writes")
			w.settle(t)
		}
	})
}

func TestLoadSpreads(t *testing.T) {
	for groups := uint32(2); groups <= 12; groups++ {
		for _, g := range uniform(0, 50, groups).settle(t) {
			require.LessOrEqual(t, g.Writes, 1.5*256*50/float64(groups), "%d groups", groups)
		}
	}
}

// The load has fallen since the splits, so a group is below the limit long before it is down to its share.
func TestLoadBelowTheLimitSpreadsWithoutSplits(t *testing.T) {
	w := uniform(0, 10, 5)
	for start := 0; start < 256; start += 32 {
		w.starts[start] = 1
	}
	for _, g := range w.settle(t) {
		require.LessOrEqual(t, g.Writes, 1.5*256*10/5)
	}
	require.Len(t, w.starts, 8)

	w = uniform(0, 3, 5)
	w.settle(t)
	require.Equal(t, map[int]uint32{0: 1}, w.starts)
}

func TestSizeSpreadsAndEmptyRangesMerge(t *testing.T) {
	w := uniform(100, 0, 5)
	for _, g := range w.settle(t) {
		require.LessOrEqual(t, g.Bytes, int64(1.25*256*100/5))
	}
	clear(w.bytes)
	w.settle(t)
	require.Len(t, w.starts, 1)
}

func TestAGroupShortOfSpaceShedsItsRanges(t *testing.T) {
	w := uniform(100, 0, 3)
	w.settle(t)
	w.short = 2
	require.Zero(t, w.settle(t)[1].Bytes)
}

func TestGroupsWanted(t *testing.T) {
	require.Equal(t, 5, GroupsWanted(9, 2, 0, limits))
	require.Equal(t, 8, GroupsWanted(9, 2, 30_000, limits))
	require.Equal(t, 20, GroupsWanted(9, 2, 1<<40, limits))
	require.Zero(t, GroupsWanted(9, 0, 1<<40, limits))
}
