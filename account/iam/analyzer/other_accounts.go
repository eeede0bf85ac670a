package analyzer

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// unknownOwner stands for the account of a resource whose ARN names none that exists.
const unknownOwner = "another account"

// ownerIn returns the canonical id of the account whose number is in an ARN, or "".
func (a *Analyzer) ownerIn(ctx context.Context, arn string) string {
	number := field(arn, accountField)
	if number == "" {
		return ""
	}
	account, err := a.IAM.AccountByID(ctx, number)
	if err != nil {
		return ""
	}
	return account.CanonicalID
}

// closedTo reports whether an asker who may simulate in its own account is denied that in the account
// of a resource. x is the resource's explanation, and may be nil.
func (a *Analyzer) closedTo(ctx context.Context, asker Asker, arn string, x *Explanation) bool {
	owner := a.ownerIn(ctx, arn)
	if x != nil && field(arn, serviceField) == "s3" {
		owner = x.Owner
	}
	acting := asker.Access.Acting
	return owner != "" && acting.MayIn(asker.Who.CanonicalID, actionSimulate, asker.Origin) && !acting.MayIn(owner, actionSimulate, asker.Origin)
}

// confine returns the result x, or failure, of a question as an asker may see it who reaches only its
// own account. Another account's resource that denies the request cannot be told from a missing one.
// Only the names of buckets are public, as in S3.
func (a *Analyzer) confine(ctx context.Context, asker *iam.Identity, q *Question, x *Explanation, failure error) (*Explanation, error) {
	missing := store.Is(failure, store.KindNotFound)
	number := field(q.Resource, accountField)
	service := field(q.Resource, serviceField)
	// EC2 rejects the id of an existing resource in an ARN of the wrong account, and names the right one.
	missing = missing || service == "ec2" && wellFormed(q.Action, q.Resource) && store.Is(failure, store.KindInvalid)
	switch {
	case failure != nil && !missing:
		return nil, failure
	case !missing && (x.Owner == "" || x.Owner == asker.CanonicalID):
		return x, nil
	case number == asker.AccountID(), missing && service == "s3":
		return nil, &store.Error{Op: "explain", Kind: store.KindNotFound, Resource: q.Resource}
	}
	owner := unknownOwner
	if service == "s3" {
		owner = x.Owner
	} else if account, err := a.IAM.AccountByID(ctx, number); err == nil {
		owner = account.CanonicalID
	}
	return q.askWithoutResource(owner, x), nil
}

// askWithoutResource explains what the caller's own policies say, without the resource's tags. It takes
// from the full explanation, which may be nil, only that the request is allowed.
func (q *Question) askWithoutResource(owner string, full *Explanation) *Explanation {
	r := iam.Request{Action: q.Action, Resource: q.Resource, Owner: owner, Granted: policy.AllowAccount}
	x := q.Ask(r)
	x.Notes = []string{"Your account has no such resource. The policy and the tags of another account's resource are not shown, nor is whether it exists."}
	switch {
	case full != nil && full.Allowed:
		x.Allowed = true
		x.ExplicitDeny = false
		x.Reason = full.Reason
	case x.Allowed:
		x.Allowed = false
		x.Reason = fmt.Sprintf("User: %s is not authorized to perform: %s on resource: %s because of the resource's policy or tags, or because it does not exist",
			q.Who.ARN(), q.Action, q.Resource)
	}
	return x
}
