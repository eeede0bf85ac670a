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
	Sid        string
	Effect     Decision    // [Allow] or [Deny]
	Everyone   bool        // "*" is among the principals
	Public     bool        // see [Policy.Public]
	Principals []Principal // without "*"
	Actions    []string
	Resources  []string
	Conditions []Condition
	Keys       []string // of conditions and variables, in lower case

	NotPrincipal, NotAction, NotResource bool
}

// Condition is one operator with one key, as they were written.
type Condition struct {
	Operator, Key string
	Values        []string
}

// Outlines returns what each statement names. The result must not be changed.
func (p *Policy) Outlines() []Outline { return p.outlines }

// Request is what a policy is asked.
type Request struct {
	Principals []Principal // the names of the caller itself; none if it is anonymous
	Role       []Principal // of the role that it has assumed
	Account    []Principal // of the account that it is part of
	Action     string      // such as "s3:GetObject"
	Resource   string      // an ARN
	Context    Context
	Set        *Set // nil: Resource is one resource, even if it has a "*"
}

// Context has the condition keys of a request.
type Context interface {
	// Values returns the values of a key, which is in lower case; none if the request
	// does not have it. It is asked only by statements whose action and principal match,
	// and may be asked more than once.
	Values(key string) []string
}

// Decision is what a policy says to a request. Of two, the greater counts.
type Decision uint8

// The decisions.
const (
	Silent       Decision = iota // no statement applies: the implicit deny
	AllowAccount                 // the caller's account may, and has to say who in it does
	AllowRole                    // the caller's role may, within the limits of the session
	Allow
	Deny // explicit: it overrides every Allow, of whichever policy
)

// Evaluate returns the greatest decision of the statements that apply.
func (p *Policy) Evaluate(r *Request) Decision {
	e := evaluation{context: r.Context, steps: maxSteps}
	action := strings.ToLower(r.Action)
	decision := Silent
	for i := range p.statements {
		s := &p.statements[i]
		if s.effect == decision {
			continue
		}
		said, _ := e.apply(s, action, r)
		if decision = max(decision, said); decision == Deny || e.exhausted() {
			return Deny
		}
	}
	return decision
}

// mismatch is the first element of a statement that keeps it from applying.
type mismatch uint8

const (
	applies mismatch = iota
	otherAction
	otherPrincipal
	otherResource
	conditionFails
)

// apply returns what one statement says. action is the request's in lower case.
func (e *evaluation) apply(s *statement, action string, r *Request) (Decision, mismatch) {
	if e.matchAny(s.actions, action) == s.notAction {
		return Silent, otherAction
	}
	reach := s.reach(r)
	switch {
	case reach == Silent:
		return Silent, otherPrincipal
	case r.Set != nil:
		miss := e.applyToSet(s, r)
		if miss != applies {
			return Silent, miss
		}
	case e.matchAny(s.resources, r.Resource) == s.notResource:
		return Silent, otherResource
	case !e.holdAll(s.conditions):
		return Silent, conditionFails
	}
	if s.effect == Deny {
		return Deny, applies
	}
	return reach, applies
}

// reach returns what the statement would allow by how it names the caller. NotPrincipal spares
// whom it names or whose role it names: to name an account spares its root alone.
func (s *statement) reach(r *Request) Decision {
	reach := Silent
	switch {
	case s.everyone || s.names(r.Principals):
		reach = Allow
	case s.names(r.Role):
		reach = AllowRole
	case s.names(r.Account):
		reach = AllowAccount
	}
	switch {
	case !s.notPrincipal:
		return reach
	case reach >= AllowRole:
		return Silent
	}
	return Allow
}

func (s *statement) names(caller []Principal) bool {
	return slices.ContainsFunc(caller, func(p Principal) bool { return slices.Contains(s.principals, p) })
}

// Bind returns the policy with other names for some principals of type [AWS]. Its outlines stay.
func (p *Policy) Bind(names map[string]string) *Policy {
	bound := &Policy{statements: slices.Clone(p.statements), outlines: p.outlines, public: p.public}
	for i := range bound.statements {
		s := &bound.statements[i]
		s.principals = slices.Clone(s.principals)
		for j, old := range s.principals {
			if name, ok := names[old.Name]; ok && old.Type == AWS {
				s.principals[j].Name = name
			}
		}
	}
	return bound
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

	key string   // the last one of a condition
	got []string // its values
}

// spend accounts for a step that looks at n bytes.
func (e *evaluation) spend(n int) { e.steps -= 1 + n/bytesPerStep }

// exhausted reports that nothing found since the steps ran out means anything.
func (e *evaluation) exhausted() bool { return e.steps < 0 }
