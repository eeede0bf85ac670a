package console

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// A list of patterns with * and ? stands for the names that match any of them. Where a result cannot
// be exact, it has too many names, so that no button that can work is hidden.

// namesAfter returns the patterns of the names with which a prefix matches one of the given patterns.
func namesAfter(prefix string, patterns []string) (names []string) {
	for _, p := range patterns {
		for i := range len(p) {
			if policy.Match(p[:i], prefix) || p[i] == '*' && policy.Match(p[:i+1], prefix) {
				names = append(names, p[i:])
			}
		}
	}
	return names
}

// covers reports whether a pattern surely matches all names that another matches.
func covers(outer, inner string) bool {
	if strings.Contains(outer, "?") && strings.Contains(inner, "*") { // the ? could take the *
		return outer == inner
	}
	return policy.Match(outer, inner)
}

// disjoint reports whether surely no name matches both patterns.
func disjoint(a, b string) bool {
	switch {
	case !isPattern(a):
		return !policy.Match(b, a)
	case !isPattern(b):
		return !policy.Match(a, b)
	}
	headA, tailA := literalEnds(a)
	headB, tailB := literalEnds(b)
	headsAgree := strings.HasPrefix(headA, headB) || strings.HasPrefix(headB, headA)
	tailsAgree := strings.HasSuffix(tailA, tailB) || strings.HasSuffix(tailB, tailA)
	return !headsAgree || !tailsAgree
}

func literalEnds(pattern string) (head, tail string) {
	return pattern[:strings.IndexAny(pattern, "*?")], pattern[strings.LastIndexAny(pattern, "*?")+1:]
}

// namesInBoth returns the names of both lists.
func namesInBoth(these, those []string) (names []string) {
	for _, a := range these {
		for _, b := range those {
			switch {
			case covers(a, b):
				names = append(names, b)
			case !disjoint(a, b):
				names = append(names, a)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// namesNotIn returns the names of the first list that are not in the second.
func namesNotIn(these, those []string) []string {
	return slices.DeleteFunc(slices.Clone(these), func(a string) bool {
		return slices.ContainsFunc(those, func(b string) bool { return covers(b, a) })
	})
}
