package health

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/placement"
)

// failure is the loss of any so many zones, 0 or 1, and of any so many nodes besides.
type failure struct{ zones, nodes int }

func (f failure) String() string {
	switch {
	case f.zones == 0:
		return counted(f.nodes, "node")
	case f.nodes == 0:
		return "1 zone"
	}
	return "1 zone and " + counted(f.nodes, "more node")
}

// failuresWithin returns the failures that a margin allows, the largest first.
func failuresWithin(m placement.Margin) (all []failure) {
	for nodes := m.After[1]; nodes >= 0; nodes-- {
		all = append(all, failure{1, nodes})
	}
	for nodes := m.After[0]; nodes > 0; nodes-- {
		all = append(all, failure{0, nodes})
	}
	return all
}

func (v *view) keepsWrites(f failure) bool {
	return v.Metadata.writes.After[f.zones] >= f.nodes && v.outlook.takesDataAfter(f.zones == 1, f.nodes) && !v.outlook.needsEveryDisk()
}

// forecast says what further failures would do. "The cluster survives" promises reads and writes,
// and "read-only" promises reads. Package chaos/promise reads these sentences, and causes the largest loss.
func (v *view) forecast(reads service) (phrases []string) {
	if reads == failing || !v.Data.holds || len(v.Metadata.Groups) == 0 {
		return nil
	}
	m := v.Data.margin.And(v.Metadata.reads)
	readable := failuresWithin(m)
	atBest := v.outlook.marginOfKnownDamage().And(v.Metadata.reads)
	switch {
	case m.After[0] <= 0 && atBest.After[0] > 0:
		return []string{fmt.Sprintf("it is not known yet whether all data stays readable if %s fails", v.another("disk or node"))}
	case m.Disks <= 0:
		phrases = []string{fmt.Sprintf("if %s fails, data may become unreadable", v.another("disk or node"))}
	case v.Verdict == Unavailable:
		return nil
	case len(readable) > 0:
		phrases = v.forecastNodes(readable, atBest)
	default:
		phrases = []string{fmt.Sprintf("data survives the loss of %s, but not of a node", counted(m.Disks, "disk"))}
		if writeClause(v.Status, m) != "" {
			phrases = append(phrases, "the loss of a disk may leave the cluster read-only")
		}
	}
	if m.String() != v.Data.blobs.And(v.Metadata.reads).String() {
		phrases = append(phrases, "this is limited by volume journals")
	}
	return append(phrases, caveats(v.Status, m)...)
}

// forecastNodes names the largest of the failures that writes survive, the next larger one, and the largest of all.
func (v *view) forecastNodes(readable []failure, atBest placement.Margin) (phrases []string) {
	worst := readable[0]
	i := slices.IndexFunc(readable, v.keepsWrites)
	subject := "the cluster"
	if i >= 0 {
		verb := "survives"
		if v.Verdict != Healthy {
			verb = "still survives"
		}
		words := fmt.Sprintf("the cluster %s the loss of %s", verb, readable[i])
		if atBest.Zones() == 0 && len(v.Zones) > 1 {
			words += ", but not of a zone"
		}
		phrases = []string{words}
		subject = "it"
	}
	if i == 0 {
		return phrases
	}
	stop := readable[len(readable)-1]
	if i > 0 {
		stop = readable[i-1]
	}
	event := stop.String()
	if stop == (failure{nodes: 1}) {
		event = v.another("node")
	}
	// The outcome depends on which nodes fail, unless they all vote and a single node tips the balance.
	// A full voter completes a majority for as long as its reserve lasts.
	outcome := "may become"
	if stop.nodes > 0 && v.Metadata.majority.After[stop.zones] < stop.nodes && len(v.Metadata.Groups[0].voters) == len(v.Nodes) {
		outcome = "becomes"
	}
	phrases = append(phrases, fmt.Sprintf("if %s %s, %s %s read-only", event, byCount(stop.zones+stop.nodes, "fails", "fail"), subject, outcome))
	if stop != worst {
		phrases = append(phrases, "data stays readable after the loss of "+worst.String())
	}
	return phrases
}

// another returns "one more node" if some node is absent already, and otherwise "one node".
func (v *view) another(noun string) string {
	if slices.ContainsFunc(v.Conditions, func(c Condition) bool { return c.is(outages...) }) {
		return "one more " + noun
	}
	return "one " + noun
}
