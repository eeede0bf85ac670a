// Package rangeplan decides which ranges of metadata to split, move and merge, and how many Raft
// groups a cluster should have. It does no I/O: the balancer and the simulator give it what they
// measure. docs/internals/ranges.md explains the rules, and why they come to rest.
package rangeplan

import (
	"cmp"
	"math"
	"slices"
)

// Limits are the most that one range should have.
type Limits struct {
	Bytes  int64
	Writes float64 // a second
}

// Small is the size up to which quiet neighbours are merged.
func (l Limits) Small() int64 { return l.Bytes / 4 }

// busy is the rate of writes above which a group gives ranges away, and a range is worth halving.
func (l Limits) busy() float64 { return l.Writes / 4 }

// Quiet is the rate of writes below which a range counts as quiet.
func (l Limits) Quiet() float64 { return l.Writes / 16 }

// Range is what is known of a range.
type Range struct {
	NS         uint64
	Start, End string // End is empty for the last
	Bytes      int64
	Writes     float64 // a second, on average
	Sustained  float64 // the least rate of the same time
	// Settled says that the rates cover a whole window, Quiet that they were low for long.
	Settled, Quiet bool
	Manual         bool // an operator chose Start
	// BySize and ByLoad are the keys that halve it, or empty.
	BySize, ByLoad string
}

// Group is what is known of a metadata group.
type Group struct {
	ID     uint32
	Bytes  int64
	Writes float64
	Busy   bool    // it can take part in no move now
	Short  bool    // the disk of one of its voters is filling up
	Ranges []Range // those worth a look, and none that is moving
}

// Kind is what an [Action] does.
type Kind uint8

// The kinds. A merge adds the range to the one before it.
const (
	Split Kind = iota + 1
	Move
	Merge
)

// Action is one change of a range.
type Action struct {
	Kind  Kind
	Range *Range
	From  uint32
	Key   string // of a split
	To    uint32 // of a move
	Why   string
}

// uneven is how far a group may be above the mean before it gives ranges away.
const uneven = 1.2

// Plan returns changes that can all be made now. A range is in one of them at most, and a group in
// one move.
func Plan(groups []*Group, l Limits) []Action {
	p := &planner{Limits: l, groups: groups, changed: map[*Range]bool{}, moving: map[*Group]bool{}}
	for _, rule := range []func(){p.split, p.shed, p.spreadWrites, p.merge, p.gather, p.spreadBytes} {
		rule()
	}
	return p.actions
}

type planner struct {
	Limits
	groups  []*Group
	actions []Action
	changed map[*Range]bool
	moving  map[*Group]bool
}

func (p *planner) add(from *Group, a Action) {
	a.From, p.changed[a.Range] = from.ID, true
	p.actions = append(p.actions, a)
}

func (p *planner) move(r *Range, from, to *Group, why string) {
	p.moving[from], p.moving[to] = true, true
	p.add(from, Action{Kind: Move, Range: r, To: to.ID, Why: why})
}

func (p *planner) free(g *Group) bool { return !g.Busy && !p.moving[g] }

// mayMove is false if a move would only trade a full disk for another, or fill one.
func (p *planner) mayMove(from, to *Group) bool {
	return from != to && p.free(from) && p.free(to) && (from.Short || !to.Short)
}

// best returns the unchanged range of a group with the highest positive score, or nil.
func (p *planner) best(g *Group, score func(*Range) float64) (best *Range) {
	most := 0.0
	for i := range g.Ranges {
		if r := &g.Ranges[i]; !p.changed[r] && score(r) > most {
			best, most = r, score(r)
		}
	}
	return best
}

// pairs calls f for each group that is well above the mean of a measure, the highest first, with the
// lowest that can take a range from it.
func (p *planner) pairs(measure func(*Group) float64, f func(from, to *Group)) {
	var mean float64
	for _, g := range p.groups {
		mean += measure(g) / float64(len(p.groups))
	}
	order := slices.SortedStableFunc(slices.Values(p.groups), func(a, b *Group) int { return cmp.Compare(measure(a), measure(b)) })
	for _, from := range slices.Backward(order) {
		if measure(from) <= uneven*mean {
			return
		}
		if i := slices.IndexFunc(order, func(to *Group) bool { return p.mayMove(from, to) }); i >= 0 {
			f(from, order[i])
		}
	}
}

func (p *planner) split() {
	for _, g := range p.groups {
		for i := range g.Ranges {
			switch r := &g.Ranges[i]; {
			case r.Sustained > p.Writes && r.ByLoad != "":
				p.add(g, Action{Kind: Split, Range: r, Key: r.ByLoad, Why: "load"})
			case r.Bytes > p.Bytes && r.BySize != "":
				p.add(g, Action{Kind: Split, Range: r, Key: r.BySize, Why: "size"})
			}
		}
	}
}

// shed moves the largest range of each group whose disks fill up to the emptiest one with room.
func (p *planner) shed() {
	for _, from := range p.groups {
		if !from.Short {
			continue
		}
		var to *Group
		for _, g := range p.groups {
			if !g.Short && p.mayMove(from, g) && (to == nil || g.Bytes < to.Bytes) {
				to = g
			}
		}
		if r := p.best(from, func(r *Range) float64 { return float64(r.Bytes) }); r != nil && to != nil {
			p.move(r, from, to, "disk space")
		}
	}
}

func (p *planner) spreadWrites() {
	p.pairs(func(g *Group) float64 { return g.Writes }, func(from, to *Group) {
		if from.Writes <= p.busy() {
			return
		}
		gap := from.Writes - to.Writes
		// The score is how much lower the busier of the two is afterwards.
		r := p.best(from, func(r *Range) float64 {
			if gain := min(r.Writes, gap-r.Writes); r.Settled && gain > max(p.Quiet(), r.Writes/3) {
				return gain
			}
			return 0
		})
		if r != nil {
			p.move(r, from, to, "load")
			return
		}
		if from.Writes <= p.Writes {
			return
		}
		r = p.best(from, func(r *Range) float64 {
			if r.ByLoad != "" && r.Sustained > gap/2 && r.Sustained > p.busy() && gap > from.Writes/3 {
				return r.Sustained
			}
			return 0
		})
		if r != nil {
			p.add(from, Action{Kind: Split, Range: r, Key: r.ByLoad, Why: "load of the group"})
		}
	})
}

// spreadBytes leaves busy ranges to spreadWrites, so that the two do not undo each other.
func (p *planner) spreadBytes() {
	p.pairs(func(g *Group) float64 { return float64(g.Bytes) }, func(from, to *Group) {
		gap := from.Bytes - to.Bytes
		r := p.best(from, func(r *Range) float64 {
			if r.Settled && r.Writes < p.Quiet() && r.Bytes <= gap*3/5 {
				return float64(r.Bytes)
			}
			return 0
		})
		if r != nil && gap > p.Bytes {
			p.move(r, from, to, "size")
		}
	})
}

// placed is a range with its group.
type placed struct {
	*Range
	in *Group
}

// neighbours yields the unchanged pairs of ranges that are small and quiet enough to be merged.
func (p *planner) neighbours(yield func(left, right placed) bool) {
	type edge struct {
		ns  uint64
		key string
	}
	var small []placed
	ending := map[edge]placed{}
	for _, g := range p.groups {
		for i := range g.Ranges {
			if r := &g.Ranges[i]; r.Quiet && r.Bytes <= p.Small() {
				small = append(small, placed{r, g})
				ending[edge{r.NS, r.End}] = placed{r, g}
			}
		}
	}
	for _, right := range small {
		left, ok := ending[edge{right.NS, right.Start}]
		if !ok || right.Start == "" || right.Manual || p.changed[left.Range] || p.changed[right.Range] || left.Bytes+right.Bytes > p.Small() {
			continue
		}
		if !yield(left, right) {
			return
		}
	}
}

func (p *planner) merge() {
	for left, right := range p.neighbours {
		if left.in == right.in {
			p.add(right.in, Action{Kind: Merge, Range: right.Range, Why: "small and quiet"})
			p.changed[left.Range] = true
		}
	}
}

// gather moves the smaller of two neighbours to the other. The next plan merges them before any rule
// for sizes can part them again.
func (p *planner) gather() {
	for greater, lesser := range p.neighbours {
		if greater.Bytes < lesser.Bytes {
			lesser, greater = greater, lesser
		}
		if p.mayMove(lesser.in, greater.in) && !greater.in.Short {
			p.move(lesser.Range, lesser.in, greater.in, "to be merged")
			p.changed[greater.Range] = true
		}
	}
}

// rangesPerGroup is how many ranges of the largest size a group should have. A node that replaces a
// voter copies that much.
const rangesPerGroup = 4

// GroupsWanted returns how many metadata groups a cluster should have at least: one for every
// nodesPerGroup nodes, and up to four times as many while they are large. It is 0 if that is.
func GroupsWanted(nodes, nodesPerGroup int, bytes int64, l Limits) int {
	if nodesPerGroup == 0 {
		return 0
	}
	least := (nodes + nodesPerGroup - 1) / nodesPerGroup
	bySize := int(math.Ceil(float64(bytes) / float64(l.Bytes) / rangesPerGroup))
	return min(max(bySize, least), 4*least)
}
