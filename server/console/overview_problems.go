package console

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// adviceOf returns the conditions that are only worth knowing.
func adviceOf(s *client.Status) (advice []client.Problem) {
	for _, c := range s.Conditions {
		told := c.Name == "node-unreachable" && slices.ContainsFunc(s.Problems, func(p client.Problem) bool {
			return slices.Contains(p.Affected, c.Affected[0])
		})
		if c.Severity == client.SeverityInfo && !told {
			advice = append(advice, client.Problem{Condition: c})
		}
	}
	return advice
}

// problemCard shows the first problem of each name, and folds those after it that have no consequences.
func problemCard(title string, problems []client.Problem) any {
	var shown []client.Problem
	first := map[string]int{}
	alike := map[int][]string{}
	for _, p := range problems {
		i, seen := first[p.Name]
		if seen && len(p.Consequences) == 0 {
			alike[i] = append(alike[i], p.Message+". "+ui.Sentence(p.Remedy))
			continue
		}
		first[p.Name] = len(shown)
		shown = append(shown, p)
	}
	var notes []any
	for i, p := range shown {
		notes = append(notes, problemNote(p, alike[i]))
	}
	return when[any](notes != nil, ui.Card{Title: title, Body: notes})
}

// problemNote folds a problem's consequences, except those that stop clients: their remedies are urgent.
func problemNote(p client.Problem, alike []string) any {
	var urgent, folded []string
	for _, c := range p.Consequences {
		words := c.Message + ". " + ui.Sentence(c.Remedy)
		if c.BlocksIO && len(urgent) < pageRows {
			urgent = append(urgent, words)
		} else {
			folded = append(folded, words)
		}
	}
	affected := strings.Join(p.Affected[:min(len(p.Affected), 20)], ", ") + when(len(p.Affected) > 20, ", …")
	return ui.Note(ui.ToneOf(string(p.Severity)),
		ui.P(ui.Prose(p.Message)),
		ui.Facts("Affects", affected, "Since", when[any](p.Since != nil, p.Since), "Next step", when[any](p.Remedy != "", ui.Prose(p.Remedy))),
		when(urgent != nil, ui.List(urgent)),
		foldedList(ui.Counted(len(folded), when(urgent != nil, "more ")+"consequence"), folded),
		foldedList(ui.Count(len(alike))+" more of this kind", alike),
	)
}

func foldedList(summary string, items []string) any {
	return when(items != nil, ui.More(summary, ui.List(items[:min(len(items), pageRows)])))
}
