package health

import (
	"cmp"
	"slices"
	"strings"
)

// Problem is a cause, with the conditions that follow from it. It has the severity of the worst of them.
type Problem struct {
	Condition
	Consequences []Condition `json:"consequences,omitempty"`
}

// Names of conditions, by their part in a problem.
var (
	outages     = []string{"zone-down", "node-down", "node-suspect", "node-unknown", "node-unreachable"}
	diskFaults  = []string{"disk-failed", "disk-hung", "disk-missing"}
	dataFaults  = []string{"zone-down", "disk-failed", "disk-hung", "disk-missing", "node-down", "node-unknown", "disk-out", "node-suspect", "node-unreachable"}
	voterFaults = []string{"metadata-disk-hung", "metadata-disk-full", "replica-halted", "replica-muted", "replica-damaged", "replica-behind", linkDown, linkLosing}

	groupEffects = []string{"group-reduced", "no-quorum", "no-root-quorum", "root-silent", "no-leader", "debts-unknown"}
	dataEffects  = []string{
		"redundancy-reduced", "data-unreadable", "data-unwritable", "debts",
		"journal-degraded", "journal-unowned", "journal-unavailable", "journals-unknown", "work-stuck",
	}
)

// sharedWords describe the conditions that are reported once for each Raft group or erasure code.
var sharedWords = map[string]string{
	"group-reduced":      "metadata has fewer working replicas than it should",
	"no-leader":          "some metadata waits for the election of a leader",
	"no-quorum":          "metadata has no quorum",
	"no-root-quorum":     "buckets, accounts and nodes cannot be changed",
	"redundancy-reduced": "data has less redundancy than it should",
}

// problems sorts the warnings and critical conditions under their causes, the worst problem first.
func (v *view) problems() []Problem {
	all := v.outage()
	for _, c := range v.Conditions {
		if c.Severity != Info && !c.is(outages...) {
			all = append(all, c)
		}
	}
	byName := map[string][]int{}
	for i, c := range all {
		byName[c.Name] = append(byName[c.Name], i)
	}
	effects := make([][]Condition, len(all))
	folded := make([]bool, len(all))
	for i, c := range all {
		cause := i
		for next := v.causeOf(c, all, byName); next >= 0; next = v.causeOf(all[next], all, byName) {
			cause = next
		}
		folded[i] = cause != i
		if folded[i] {
			effects[cause] = merge(effects[cause], c)
		}
	}
	out := []Problem{}
	var alone []Condition
	for i, c := range all {
		if len(effects[i]) > 0 {
			out = append(out, newProblem(c, effects[i]))
		} else if !folded[i] && c.Severity != Info {
			alone = merge(alone, c)
		}
	}
	for _, c := range alone {
		out = append(out, Problem{Condition: c})
	}
	slices.SortStableFunc(out, func(a, b Problem) int { return cmp.Compare(b.Severity.rank(), a.Severity.rank()) })
	return out
}

func (c Condition) is(names ...string) bool { return slices.Contains(names, c.Name) }

func newProblem(cause Condition, effects []Condition) Problem {
	for _, c := range effects {
		if c.Severity.rank() > cause.Severity.rank() {
			cause.Severity = c.Severity
		}
		cause.Stops = cause.Stops || c.Stops
		cause.Later = cause.Later && c.Later
	}
	return Problem{cause, effects}
}

// merge appends a condition, or adds it to one of another group or code that has the same remedy.
func merge(to []Condition, c Condition) []Condition {
	words, shared := sharedWords[c.Name]
	if !shared {
		return append(to, c)
	}
	i := slices.IndexFunc(to, func(other Condition) bool { return other.Name == c.Name && other.Next == c.Next })
	if i >= 0 {
		to[i].Affected = slices.Concat(to[i].Affected, c.Affected)
	} else {
		i = len(to)
		to = append(to, c)
	}
	to[i].say(words, "")
	if c.Stops { // the remedy is safe only for these groups
		to[i].say(words, list(to[i].Affected)+" "+c.effect)
	}
	return to
}

// causeOf returns the index of the condition that explains c, or -1. The rules have no cycle.
// If several conditions contribute, the order of the names decides.
func (v *view) causeOf(c Condition, all []Condition, byName map[string][]int) int {
	first := func(affects func(string) bool, names ...string) int {
		for _, name := range names {
			for _, i := range byName[name] {
				if affects == nil || slices.ContainsFunc(all[i].Affected, affects) {
					return i
				}
			}
		}
		return -1
	}
	switch {
	case c.is("disk-out"):
		disk := c.Affected[0]
		itOrItsNode := func(name string) bool { return disk == name || strings.HasSuffix(disk, " of "+name) }
		return first(itOrItsNode, slices.Concat(outages, diskFaults)...)
	case c.is(readsFailing, writesFailing):
		stopper := slices.IndexFunc(all, func(other Condition) bool { return other.Stops && !other.is(readsFailing, writesFailing) })
		if stopper >= 0 {
			return stopper
		}
		return first(nil, slices.Concat([]string{linkDown, linkLosing}, dataFaults)...)
	case c.is("disk-full"):
		return first(nil, "cluster-full")
	case c.is("data-unwritable") && v.outlook.TakesDataGivenRoom():
		return first(nil, "disk-full")
	case c.is(groupEffects...):
		var voters []string
		for _, g := range v.Metadata.Groups {
			if slices.Contains(c.Affected, g.Name) {
				voters = append(voters, unfit(g)...)
			}
		}
		return first(func(node string) bool { return slices.Contains(voters, node) }, slices.Concat(outages, voterFaults)...)
	case c.is("redundancy-reduced"):
		return first(nil, slices.Concat(dataFaults, []string{"bad-shards", "debts"})...)
	case c.is("repairing") && v.repairAwaitsAbsentNode():
		return first(nil, outages...)
	case c.is(dataEffects...):
		return first(nil, dataFaults...)
	}
	return -1
}

// outage returns one condition for all zones and nodes that are absent, if there are any. They are
// one problem, because what a quorum or a code still survives depends on all of them together.
func (v *view) outage() []Condition {
	ofNode := map[string]Condition{}
	ofZone := map[string]Condition{}
	for _, c := range v.Conditions {
		if c.is("zone-down") {
			ofZone[c.Affected[0]] = c
		} else if c.is(outages...) {
			ofNode[c.Affected[0]] = c
		}
	}
	var parts []Condition
	var zones, nodes, affected []string
	declaredDown := true
	for _, z := range v.Zones {
		whole, zoneDown := ofZone[z.Name]
		if zoneDown {
			zones = append(zones, z.Name)
			parts = append(parts, whole)
		}
		var silent []string
		for _, n := range z.Nodes {
			c, absent := ofNode[n.Name]
			if absent || zoneDown {
				affected = append(affected, n.Name)
			}
			if absent && !zoneDown {
				silent = append(silent, n.Name)
				parts = append(parts, c)
				declaredDown = declaredDown && c.is("node-down")
			}
		}
		if len(silent) > 1 && len(silent) == len(z.Nodes) && len(v.Zones) > 1 { // it is not declared down yet
			zones = append(zones, z.Name)
		} else {
			nodes = append(nodes, silent...)
		}
	}
	if len(parts) == 0 {
		return nil
	}
	c := slices.MinFunc(parts, func(a, b Condition) int { return slices.Index(outages, a.Name) - slices.Index(outages, b.Name) })
	c.Affected = affected
	verb := byCount(len(zones)+len(nodes), " does not respond", " do not respond")
	if declaredDown {
		verb = byCount(len(zones)+len(nodes), " is down", " are down")
	}
	c.say(strings.Join(slices.Concat(labelled("zone", zones), labelled("node", nodes)), " and ")+verb, "")
	if len(parts) > 1 && c.is("zone-down", "node-down", "node-unknown") {
		c.Next = "check the power and network of their hosts, and `systemctl status cairn` on each"
	}
	return []Condition{c}
}

// labelled returns a phrase such as "nodes a1, b1", or none if there are no names.
func labelled(noun string, names []string) []string {
	if len(names) == 0 {
		return nil
	}
	return []string{noun + byCount(len(names), " ", "s ") + list(names)}
}

func byCount(n int, one, several string) string {
	if n == 1 {
		return one
	}
	return several
}
