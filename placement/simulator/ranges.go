package simulator

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/placement/rangeplan"
)

// Metadata describes a cluster whose one bucket grows evenly over its keys.
type Metadata struct {
	Nodes, NodesPerGroup int
	Objects              float64
	Limits               rangeplan.Limits
}

// The model's assumptions.
const (
	objectBytes    = 300 // of an object's row
	directoryBytes = 230 // of a range's row in the root group, with keys of 64 bytes
	voters         = 6
	growth         = 0.03 // of the bucket in a round, in which a group takes part in one move
	surveyed       = 8    // the largest ranges of a group that the planner hears of
	maxPlans       = 5000
)

// modelRange has the keys from lo up to hi, of all from 0 to 1.
type modelRange struct{ lo, hi float64 }

func modelKey(x float64) string {
	if x == 0 || x == 1 {
		return ""
	}
	return fmt.Sprintf("%016x", math.Float64bits(x))
}

type metadataRun struct {
	Metadata
	groups        [][]modelRange
	bytes, moved  float64
	splits, moves int
}

// RunMetadata lets the planner of ranges follow the growth, and prints a report.
func RunMetadata(w io.Writer, m Metadata) error {
	r := &metadataRun{Metadata: m, groups: [][]modelRange{{{0, 1}}}}
	for round, all := 0, m.Objects*objectBytes; round < maxPlans; round++ {
		r.bytes = min(all, r.bytes*(1+growth)+float64(m.Limits.Bytes)/8)
		for len(r.groups) < rangeplan.GroupsWanted(m.Nodes, m.NodesPerGroup, int64(r.bytes), m.Limits) {
			r.groups = append(r.groups, nil)
		}
		if r.step() == 0 && r.bytes == all {
			r.report(w)
			return nil
		}
	}
	return errors.New("the planner of ranges did not come to rest")
}

func (r *metadataRun) size(ranges ...modelRange) (bytes float64) {
	for _, x := range ranges {
		bytes += (x.hi - x.lo) * r.bytes
	}
	return bytes
}

// step carries out one plan, and returns the number of its actions.
func (r *metadataRun) step() int {
	var groups []*rangeplan.Group
	model := map[*rangeplan.Range]modelRange{}
	for i, ranges := range r.groups {
		slices.SortFunc(ranges, func(a, b modelRange) int { return cmp.Compare(b.hi-b.lo, a.hi-a.lo) })
		g := &rangeplan.Group{ID: uint32(i), Bytes: int64(r.size(ranges...)), Ranges: make([]rangeplan.Range, min(len(ranges), surveyed))}
		for j := range g.Ranges {
			x := ranges[j]
			g.Ranges[j] = rangeplan.Range{Start: modelKey(x.lo), End: modelKey(x.hi), Bytes: int64(r.size(x)), Settled: true, BySize: modelKey(x.middle())}
			model[&g.Ranges[j]] = x
		}
		groups = append(groups, g)
	}
	actions := rangeplan.Plan(groups, r.Limits)
	for _, a := range actions {
		x := model[a.Range]
		r.groups[a.From] = slices.DeleteFunc(r.groups[a.From], func(o modelRange) bool { return o == x })
		if a.Kind == rangeplan.Split {
			r.groups[a.From], r.splits = append(r.groups[a.From], modelRange{x.lo, x.middle()}, modelRange{x.middle(), x.hi}), r.splits+1
		} else { // no range is quiet, so none is merged
			r.groups[a.To], r.moves, r.moved = append(r.groups[a.To], x), r.moves+1, r.moved+r.size(x)
		}
	}
	return len(actions)
}

// middle is off the center by up to a tenth of the range, as a key from a sample is.
func (x modelRange) middle() float64 {
	return x.lo + (x.hi-x.lo)*(0.5+0.1*math.Sin(1e9*(x.lo+x.hi)))
}

func (r *metadataRun) report(w io.Writer) {
	var largest float64
	for _, ranges := range r.groups {
		largest = max(largest, r.size(ranges...))
	}
	ranges, mean := r.splits+1, r.bytes/float64(len(r.groups))
	fmt.Fprintf(w, "%d nodes; one bucket of %.3g objects of %d bytes of metadata each, %.1f GB in all\n", r.Nodes, r.Objects, objectBytes, r.bytes/1e9)
	fmt.Fprintf(w, "  %d metadata groups, %d ranges; %.1f GB of metadata per node\n", len(r.groups), ranges, r.bytes*float64(min(voters, r.Nodes))/float64(r.Nodes)/1e9)
	fmt.Fprintf(w, "  the root group's directory: %.1f MB, on every node\n", float64(ranges)*directoryBytes/1e6)
	fmt.Fprintf(w, "  balance: the largest group has %.1f GB, %.2f of the mean\n", largest/1e9, largest/mean)
	fmt.Fprintf(w, "  moved: %d ranges, %.1f GB, %.1f %% of the metadata\n", r.moves, r.moved/1e9, 100*r.moved/r.bytes)
}
