package policy

import (
	"slices"
	"strings"
)

// Policy is a compiled policy. Make one with [Parse].
type Policy struct {
	statements []statement
	outlines   []Outline
	public     bool
}

type statement struct {
	effect     Decision
	everyone   bool // the principal is "*"
	principals []Principal
	actions    []pattern // in lower case
	resources  []pattern
	conditions []condition

	notPrincipal, notAction, notResource bool
}

// Principal is one name of a caller, as a policy writes it.
type Principal struct {
	Type string // [AWS], [CanonicalUser], [Service] or [Federated]
	Name string
}

// The types of principals.
const (
	AWS           = "AWS"
	CanonicalUser = "CanonicalUser"
	Service       = "Service"
	Federated     = "Federated"
)

// Outline is what one statement names, be it with or without Not.
type Outline struct {
	Principals []Principal // without "*"
	Actions    []string
	Resources  []string
	Keys       []string // of conditions and variables, in lower case
}

// Outlines returns what each statement names. The result must not be changed.
func (p *Policy) Outlines() []Outline { return p.outlines }

// Request is what a policy is asked.
type Request struct {
	Principals []Principal // all names of the caller; none if it is anonymous
	Action     string      // such as "s3:GetObject"
	Resource   string      // an ARN
	Context    Context
}

// Context has the condition keys of a request.
type Context interface {
	// Values returns the values of a key, which is in lower case; none if the request
	// does not have it. It is asked only by statements whose action and principal match,
	// and may be asked more than once.
	Values(key string) []string
}

// Decision is what a policy says to a request.
type Decision uint8

// The decisions.
const (
	Silent Decision = iota // no statement applies: the implicit deny
	Allow
	Deny // explicit: it overrides every Allow, of whichever policy
)

// Evaluate returns Deny if a statement that denies applies, else Allow if one that
// allows does.
func (p *Policy) Evaluate(r *Request) Decision {
	e := evaluation{context: r.Context, steps: maxSteps}
	action := strings.ToLower(r.Action)
	decision := Silent
	for i := range p.statements {
		s := &p.statements[i]
		if s.effect == decision {
			continue
		}
		if e.matchAny(s.actions, action) != s.notAction && s.names(r.Principals) &&
			e.matchAny(s.resources, r.Resource) != s.notResource && e.holdAll(s.conditions) {
			decision = s.effect
		}
		if decision == Deny || e.exhausted() {
			return Deny
		}
	}
	return decision
}

// names reports whether the statement is about a caller.
func (s *statement) names(caller []Principal) bool {
	named := s.everyone || slices.ContainsFunc(caller, func(p Principal) bool { return slices.Contains(s.principals, p) })
	return named != s.notPrincipal
}

// maxSteps bounds an evaluation to about a millisecond. A step compares one token of a
// pattern, or up to bytesPerStep bytes; a policy of 20 KB commonly takes a thousand.
const (
	maxSteps     = 200_000
	bytesPerStep = 16
)

// evaluation is the state of one [Policy.Evaluate].
type evaluation struct {
	context Context
	steps   int // that are left
}

// spend accounts for a step that looks at n bytes.
func (e *evaluation) spend(n int) { e.steps -= 1 + n/bytesPerStep }

// exhausted reports that nothing found since the steps ran out means anything.
func (e *evaluation) exhausted() bool { return e.steps < 0 }
