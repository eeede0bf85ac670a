package history

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// checkTime bounds the search for an order of one key's operations, and all shrinking.
const checkTime = time.Minute

var register = porcupine.Model{
	Init: func() any { return Absent },
	Step: func(state, input, _ any) (bool, any) {
		has, op := state.(Value), input.(Op)
		switch {
		case op.Kind == Read:
			return op.Value == has, has
		case op.Kind == Swap && op.Expect != has:
			return op.Refused || op.Error != "", has
		}
		return !op.Refused, op.Value
	},
}

// Check returns an error unless the history of every key is shown to be linearizable. If
// some are not, it also returns the shortest part of one that it could find to prove it.
func Check(ops []Op) (shortest []Op, err error) {
	var illegal [][]Op
	for _, h := range byKey(ops) {
		switch linearize(h) {
		case porcupine.Illegal:
			illegal = append(illegal, h)
		case porcupine.Unknown:
			err = fmt.Errorf("the history of %s key %d could not be decided in %v", h[0].Workload, h[0].Key, checkTime)
		}
	}
	if illegal == nil {
		return nil, err
	}
	deadline := time.Now().Add(checkTime)
	for i, h := range illegal {
		illegal[i] = shrink(h, deadline)
	}
	shortest = slices.MinFunc(illegal, func(a, b []Op) int { return len(a) - len(b) })
	return shortest, fmt.Errorf("keys whose history is not linearizable: %d", len(illegal))
}

// byKey splits a history. Reads that failed say nothing, and are left out.
func byKey(ops []Op) (all [][]Op) {
	ops = slices.DeleteFunc(slices.Clone(ops), func(op Op) bool { return op.Kind == Read && op.Error != "" })
	order := func(a, b Op) int { return cmp.Or(cmp.Compare(a.Workload, b.Workload), a.Key-b.Key) }
	slices.SortFunc(ops, func(a, b Op) int { return cmp.Or(order(a, b), cmp.Compare(a.Call, b.Call)) })
	first := 0
	for i := range ops {
		if i+1 == len(ops) || order(ops[i], ops[i+1]) != 0 {
			all, first = append(all, ops[first:i+1]), i+1
		}
	}
	return all
}

// latest is the last moment at which the operation can have taken effect.
func (o Op) latest() time.Duration {
	if o.Error != "" {
		return math.MaxInt64
	}
	return o.Return
}

// withoutUnseen drops the failed writes that no other operation can have observed. Such a
// write may never have happened, and each one doubles the search.
func withoutUnseen(h []Op) []Op {
	seen := map[Value]bool{Absent: true}
	for _, op := range h {
		switch {
		case op.Refused: // any value may have been in its way
			return h
		case op.Kind == Read:
			seen[op.Value] = true
		case op.Kind == Swap:
			seen[op.Expect] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(h), func(op Op) bool { return op.Kind == Write && op.Error != "" && !seen[op.Value] })
}

func linearize(h []Op) porcupine.CheckResult {
	h = withoutUnseen(h)
	ops := make([]porcupine.Operation, len(h))
	for i, op := range h {
		ops[i] = porcupine.Operation{Input: op, Call: int64(op.Call), Return: int64(op.latest())}
	}
	return porcupine.CheckOperationsTimeout(register, ops, checkTime)
}

// shrink drops operations while the history stays illegal. It keeps a change that may
// explain another answer: without it a legal history would be illegal too.
func shrink(h []Op, deadline time.Time) []Op {
	for before := 0; before != len(h); {
		before = len(h)
		for i := len(h) - 1; i >= 0 && time.Now().Before(deadline); i-- {
			rest := slices.Concat(h[:i], h[i+1:])
			if !slices.ContainsFunc(rest, h[i].mayExplain) && linearize(rest) == porcupine.Illegal {
				h = rest
			}
		}
	}
	return h
}

func (o Op) mayExplain(other Op) bool {
	seen := other.Refused || other.Kind == Read && other.Value == o.Value || other.Kind == Swap && other.Expect == o.Value
	return seen && o.changes() && o.Call <= other.latest()
}
