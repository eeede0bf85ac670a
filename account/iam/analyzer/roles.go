package analyzer

import (
	"context"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// Roles is the [Service] of IAM itself: a role is reached by whom its trust policy names.
type Roles struct{ IAM *iam.Service }

// Resources implements [Service].
func (s Roles) Resources(ctx context.Context, owner string) (all []Resource, err error) {
	arns, err := s.IAM.RoleARNs(ctx, owner)
	if err != nil {
		return nil, err
	}
	for _, arn := range arns {
		switch r, err := s.trust(ctx, arn); {
		case err == nil:
			all = append(all, Resource{ARN: arn, Owner: r.Owner, Policy: r.Policy})
		case !store.Is(err, store.KindNotFound): // else it was removed meanwhile
			return nil, err
		}
	}
	return all, nil
}

func (s Roles) trust(ctx context.Context, arn string) (*iam.Request, error) {
	role, err := s.IAM.ByARN(ctx, arn)
	if err != nil {
		return nil, err
	}
	return s.IAM.TrustRequest(ctx, role)
}

// Explain implements [Service]. The trust policy has a say in the actions of STS only.
func (s Roles) Explain(ctx context.Context, q *Question) (*Explanation, error) {
	if _, kind, _, _ := iam.SplitARN(q.Resource); kind != "role" || !strings.HasPrefix(strings.ToLower(q.Action), "sts:") {
		return nil, nil
	}
	r, err := s.trust(ctx, q.Resource)
	if err != nil {
		return nil, err
	}
	r.Action = q.Action
	e := q.Ask(*r)
	if q.Who != nil && q.Who.Service == nil && q.Who.Principal == nil {
		e.Allowed, e.Reason = false, "The root of an account cannot assume a role"
	}
	return e, nil
}
