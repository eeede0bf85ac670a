package iam

import "github.com/cairn-storage/cairn/account/iam/policy"

// Explanation is a verdict with what every statement said to it.
type Explanation struct {
	Verdict
	Sentence string
	Policies []ExplainedPolicy
}

// ExplainedPolicy is one policy's part in an [Explanation].
type ExplainedPolicy struct {
	Layer Layer
	Name  string
	Steps []policy.Step
}

// Explain is [Identity.Decide], statement by statement.
func (i *Identity) Explain(r *Request) Explanation {
	e := Explanation{Verdict: i.Decide(r)}
	e.Sentence = i.Sentence(r, e.Verdict)
	q := i.question(r)
	add := func(l Layer, sources ...Source) {
		for _, s := range sources {
			e.Policies = append(e.Policies, ExplainedPolicy{l, s.Name, s.Policy.Explain(q)})
		}
	}
	if r.Policy != nil {
		add(LayerResource, Source{r.Resource, r.Policy})
	}
	if i != nil && i.Principal != nil {
		add(LayerIdentity, i.Principal.Policies...)
		add(LayerBoundary, i.Principal.Boundary...)
		add(LayerSession, i.Principal.SessionPolicies...)
	}
	return e
}
