package policy

import (
	"slices"
	"strings"
)

// Set makes a [Request] one about many resources at once, present and future. The "*" that ends
// the request's Resource stands for any text, and so does a "*" in place of its account.
//
// A Deny applies if it could apply to any of the resources, and an Allow only if it applies to all.
type Set struct {
	// Varies reports whether a condition key, in lower case, may differ between the resources.
	Varies func(key string) bool
}

// applyToSet is the part of apply that looks at resources and conditions, for a request with a Set.
func (e *evaluation) applyToSet(s *statement, r *Request) mismatch {
	prefix, many := strings.CutSuffix(r.Resource, "*")
	some, all := false, false
	for _, p := range s.resources {
		if slices.ContainsFunc(p.keys(), r.Set.Varies) {
			some = true
			continue
		}
		tokens, ok := e.resolve(p)
		if !ok || len(tokens) == 0 {
			continue
		}
		p = pattern{tokens: tokens}
		all = all || (!many || tokens[len(tokens)-1].kind == anyRun) && e.match(p, prefix)
		some = some || all || many && e.overlapsARN(p, prefix)
	}
	if s.notResource {
		matchesSome := some
		some = !all
		all = !matchesSome
	}
	if !some || s.effect != Deny && !all {
		return otherResource
	}
	for i := range s.conditions {
		c := &s.conditions[i]
		holds := s.effect == Deny
		if !c.varies(r.Set) {
			holds = e.holds(c)
		}
		if !holds {
			return conditionFails
		}
	}
	return applies
}

func (c *condition) varies(set *Set) bool {
	return !c.unknown && c.uses(set.Varies)
}

// uses reports whether the condition's key, or a variable in its values, is one of some keys.
func (c *condition) uses(among func(key string) bool) bool {
	return among(c.key) || slices.ContainsFunc(c.values, func(v value) bool { return slices.ContainsFunc(v.keys, among) })
}

// overlapsARN reports whether p matches some ARN that begins with prefix. It compares part by part,
// or else the "*" in "arn:aws:iam::*:role/*" could stand for the beginning of a user's name.
func (e *evaluation) overlapsARN(p pattern, prefix string) bool {
	parts := p.splitARN()
	fields := strings.SplitN(prefix, ":", arnFields)
	if len(fields) < arnFields {
		return p.overlaps(prefix)
	}
	if len(parts) < arnFields {
		known, _, _ := strings.Cut(prefix, "*")
		return p.overlaps(known)
	}
	const last = arnFields - 1
	for i, field := range fields[:last] {
		if field != "*" && !e.match(parts[i], field) {
			return false
		}
	}
	return parts[last].overlaps(fields[last])
}

// overlaps reports whether p, which has no variables, matches some text that begins with prefix.
func (p pattern) overlaps(prefix string) bool {
	for _, t := range p.tokens {
		if prefix == "" || t.kind == anyRun || t.kind == literal && strings.HasPrefix(t.text, prefix) {
			return true
		}
		rest, ok := t.cut(prefix)
		if !ok {
			return false
		}
		prefix = rest
	}
	return prefix == ""
}
