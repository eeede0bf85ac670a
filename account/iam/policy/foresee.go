package policy

import (
	"slices"
	"strings"
)

// Scope is the resources of a statement, as patterns for [Match].
type Scope struct {
	Resources   []string
	NotResource bool
}

// Foresee returns what the policy says about an action for requests that have the keys of context,
// except those that vary: the scope of each Allow that can apply, and of each Deny that always does.
// Principals are ignored.
func (p *Policy) Foresee(action string, context Context, varies func(key string) bool) (allowed, denied []Scope) {
	set := &Set{Varies: varies}
	for i := range p.statements {
		s := &p.statements[i]
		e := evaluation{context: context, steps: maxSteps}
		if e.matchAny(s.actions, strings.ToLower(action)) == s.notAction {
			continue
		}
		fails := slices.ContainsFunc(s.conditions, func(c condition) bool { return !c.varies(set) && !e.holds(&c) })
		uncertain := slices.ContainsFunc(s.conditions, func(c condition) bool { return c.varies(set) })
		scope, known := e.scopeOf(s, varies)
		switch {
		case fails:
		case s.effect != Deny && known:
			allowed = append(allowed, scope)
		case s.effect != Deny:
			allowed = append(allowed, Scope{Resources: []string{"*"}})
		case known && !uncertain:
			denied = append(denied, scope)
		}
	}
	return allowed, denied
}

// scopeOf fills in the variables of a statement's resources. known is false if one varies, or if a
// pattern has a literal that [Match] would take for a wildcard.
func (e *evaluation) scopeOf(s *statement, varies func(key string) bool) (scope Scope, known bool) {
	scope.NotResource = s.notResource
	for _, p := range s.resources {
		if slices.ContainsFunc(p.keys(), varies) {
			return scope, false
		}
		tokens, ok := e.resolve(p)
		if !ok { // it matches nothing
			continue
		}
		var text strings.Builder
		for _, t := range tokens {
			switch {
			case t.kind == anyRun:
				text.WriteByte('*')
			case t.kind == anyOne:
				text.WriteByte('?')
			case strings.ContainsAny(t.text, "*?"):
				return scope, false
			default:
				text.WriteString(t.text)
			}
		}
		scope.Resources = append(scope.Resources, text.String())
	}
	return scope, true
}
