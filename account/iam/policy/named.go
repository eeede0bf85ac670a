package policy

import "strings"

// AllowsByName reports whether a statement allows the request by an action that spells out the
// service, such as "cairn:Read" or "cairn:*". "*" and NotAction do not. Denials are not looked at.
func (p *Policy) AllowsByName(r *Request) bool {
	e := evaluation{context: r.Context, steps: maxSteps}
	action := strings.ToLower(r.Action)
	service, _, _ := strings.Cut(action, ":")
	for _, s := range p.statements {
		if s.effect == Deny || s.notAction {
			continue
		}
		s.actions = ofService(s.actions, service)
		said, _ := e.apply(&s, action, r)
		if said != Silent && !e.exhausted() {
			return true
		}
	}
	return false
}

func ofService(actions []pattern, service string) (named []pattern) {
	for _, a := range actions {
		if len(a.tokens) > 0 && a.tokens[0].kind == literal && strings.HasPrefix(a.tokens[0].text, service+":") {
			named = append(named, a)
		}
	}
	return named
}
