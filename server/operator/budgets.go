package operator

import (
	"reflect"
	"slices"

	"github.com/cairn-storage/cairn/internal/kube"
)

// The budgets' names are that of the StatefulSet with these suffixes.
const (
	heldSuffix      = "-held"
	stoppableSuffix = "-stoppable"
)

// noPod stands for the empty set, which a selector cannot have. A pod's name ends in a number.
const noPod = "none"

// budgetChange is one write of a budget.
type budgetChange struct {
	suffix string
	spec   kube.BudgetSpec
	// grants is set if the write allows an eviction, and so must not follow an unseen one.
	grants bool
}

// budgetChanges returns the writes that make the named pods the stoppable ones. If every pod was
// in a budget before, then it is after each write.
func budgetChanges(labels map[string]string, held, stoppable kube.BudgetSpec, names []string) (changes []budgetChange) {
	hold := func(except []string) {
		spec := kube.BudgetSpec{Selector: selectPods(labels, "NotIn", except), MaxUnavailable: new(0)}
		if !reflect.DeepEqual(spec, held) {
			held = spec
			changes = append(changes, budgetChange{suffix: heldSuffix, spec: spec})
		}
	}
	// maxUnavailable would count from the StatefulSet's replicas, not from the selected pods.
	spec := kube.BudgetSpec{Selector: selectPods(labels, "In", names), MinAvailable: new(max(len(names)-1, 0))}
	if !reflect.DeepEqual(spec, stoppable) {
		hold(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !listed(stoppable, name) }))
		changes = append(changes, budgetChange{suffix: stoppableSuffix, spec: spec, grants: len(names) > 0})
	}
	hold(names)
	return changes
}

func selectPods(labels map[string]string, operator string, names []string) kube.Selector {
	if len(names) == 0 {
		names = []string{noPod}
	}
	return kube.Selector{Labels: labels, Requirements: []kube.Requirement{{Key: kube.PodNameLabel, Operator: operator, Values: names}}}
}

// listed reports whether a budget's selector names a pod.
func listed(b kube.BudgetSpec, name string) bool {
	return len(b.Selector.Requirements) == 1 && slices.Contains(b.Selector.Requirements[0].Values, name)
}
