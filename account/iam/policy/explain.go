package policy

import (
	"fmt"
	"strings"
)

// Step is what one statement says to a request, and why.
type Step struct {
	Number   int // of the statement, from 1
	Sid      string
	Effect   Decision // [Allow] or [Deny]
	Decision Decision // [Silent] if it does not apply
	Why      string   // for people
}

// Explain returns a step for each statement. The greatest of their decisions is that of
// [Policy.Evaluate], unless the policy comes near the bound of an evaluation's time.
func (p *Policy) Explain(r *Request) []Step {
	e := evaluation{context: r.Context, steps: maxSteps}
	steps := make([]Step, len(p.statements))
	for i := range p.statements {
		s := &p.statements[i]
		said, miss := e.apply(s, strings.ToLower(r.Action), r)
		steps[i] = Step{Number: i + 1, Sid: p.outlines[i].Sid, Effect: s.effect, Decision: said, Why: reasons[miss]}
		switch {
		case e.exhausted():
			steps[i].Decision, steps[i].Why = Deny, "the policy takes too long to evaluate"
		case miss == conditionFails:
			steps[i].Why = failedCondition(s, r.Context)
		case said == AllowAccount:
			steps[i].Why = "it applies to the caller's account, whose own policies must allow too"
		}
	}
	return steps
}

var reasons = map[mismatch]string{
	applies:        "it applies",
	otherAction:    "it is about other actions",
	otherPrincipal: "it is about other principals",
	otherResource:  "it is about other resources",
}

func failedCondition(s *statement, context Context) string {
	e := evaluation{context: context, steps: maxSteps}
	for i := range s.conditions {
		c := &s.conditions[i]
		if e.holds(c) {
			continue
		}
		if c.unknown {
			return fmt.Sprintf("%s of %s never holds, as it uses an unsupported key; store the policy again to see which", c.operator, c.key)
		}
		if got := context.Values(c.key); len(got) > 0 {
			return fmt.Sprintf("%s of %s does not hold for %.200q", c.operator, c.key, strings.Join(got, ", "))
		}
		return fmt.Sprintf("%s of %s does not hold, as the request has no such key", c.operator, c.key)
	}
	return "a condition does not hold"
}

// String returns the decision in a word.
func (d Decision) String() string {
	return [...]string{"Silent", "AllowAccount", "AllowRole", "Allow", "Deny"}[d]
}

// MarshalText implements encoding.TextMarshaler.
func (d Decision) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Decision) UnmarshalText(text []byte) error {
	for *d = Silent; *d <= Deny; *d++ {
		if d.String() == string(text) {
			return nil
		}
	}
	*d = Silent
	return fmt.Errorf("%.40q is not a decision", text)
}
