// Package caller is who asks for an operation. Every operation on a bucket, volume, filesystem, key
// or user takes a [Caller] and authorizes itself, so the AWS APIs, the admin API and the console get
// the same decision.
//
// An operation has three steps:
//
//  1. It finds its resources within [Caller.Scope].
//  2. It calls [Caller.Authorize] for all that it reads, creates and changes.
//  3. It calls [Caller.Proceed], and then works on what it has found, in [Caller.Context].
//
// A dry run ends at Proceed. That is EC2's DryRun, and how the console learns what to offer.
//
// Tags and policies are those that a resource had when it was found. A later change does not stop
// an operation that is under way.
package caller

import (
	"context"
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

// Caller is the principal of one request. It is not safe for concurrent use.
type Caller struct {
	Who     *iam.Identity // nil: it has a node's admin token, and no policy applies
	Origin  *iam.Origin
	Request *http.Request
	// Access is what Cairn's own actions add to the policies of Who. On the AWS APIs they add nothing.
	Access iam.AdminAccess

	opener       string // the action that opens the route; empty on the AWS APIs
	operator     bool   // see [Caller.Operator]
	everyAccount bool   // it reaches other accounts than its own
	stop         error  // what Proceed returns
	*trail
}

// trail is what an operation has done so far. Copies of a caller share it.
type trail struct {
	call      *audit.Call
	actions   []string
	abroad    bool // a resource belongs to another account
	proceeded bool
}

// Signed returns the caller of a request to an AWS API. call gets the resources for the audit.
func Signed(r *http.Request, who *iam.Identity, from *iam.Origin, call *audit.Call) *Caller {
	c := &Caller{Who: who, Origin: from, Request: r, Access: iam.AdminAccess{Acting: who}, trail: &trail{call: call}}
	if IsDryRun(r.Context()) {
		c.DryRun()
	}
	return c
}

// Context returns the context of the caller's work. In it, KMS decides each use of a key for the caller.
func (c *Caller) Context() context.Context {
	if c.Who == nil {
		return c.Request.Context()
	}
	ctx := iam.WithCaller(c.Request.Context(), c.Access.Acting, c.Origin)
	if c.abroad {
		return kms.AcrossAccounts(ctx)
	}
	return ctx
}

// WithContext returns the caller with another context, such as one with a deadline.
func (c *Caller) WithContext(ctx context.Context) *Caller {
	changed := *c
	changed.Request = c.Request.WithContext(ctx)
	return &changed
}

// Performs names the AWS actions under which the audit records a call of the admin API.
func (c *Caller) Performs(actions ...string) { c.actions = append(c.actions, actions...) }

// Performed returns what Performs was told.
func (c *Caller) Performed() []string { return c.actions }

// Touch notes a further resource for the audit. owner is the canonical id of its account.
func (c *Caller) Touch(arn, owner string) { c.call.Touch(arn, owner) }

// Authorize refuses a caller who may not do what q asks, and notes the resource for the audit. To a
// caller who reaches every account, the resource of another one counts as shared: its policy can only
// deny. Error: [store.KindDenied] with [iam.ReasonUnauthorized].
func (c *Caller) Authorize(q iam.Request) error {
	if c.opener != "" && !c.Reaches(q.Owner) && q.Granted == policy.Silent {
		return OtherAccount("it belongs to another account")
	}
	c.call.Touch(q.Resource, q.Owner)
	c.abroad = c.abroad || c.everyAccount && c.Foreign(q.Owner)
	v := c.decide(&q)
	if v.Allowed() {
		return nil
	}
	return c.refusal(&q, v, "")
}

// Forbids is [Caller.Authorize] for an action that needs no Allow: only an explicit denial refuses it.
func (c *Caller) Forbids(q iam.Request) error {
	v := c.decide(&q)
	if v.Decision != policy.Deny {
		return nil
	}
	return c.refusal(&q, v, "")
}

// May reports whether a response may show what q reads. It leaves no trace in the audit.
func (c *Caller) May(q iam.Request) bool { return c.Viewer().Authorize(q) == nil }

func (c *Caller) decide(q *iam.Request) iam.Verdict {
	if c.Who == nil {
		return iam.Verdict{Decision: policy.Allow}
	}
	if c.everyAccount && c.Foreign(q.Owner) {
		q.Granted = max(q.Granted, policy.AllowAccount)
	}
	if q.Origin == nil {
		q.Origin = c.Origin
	}
	return c.Access.Acting.Decide(q)
}

// refusal names the keys with which `cairn iam explain` comes to the same verdict.
func (c *Caller) refusal(q *iam.Request, v iam.Verdict, hint string) error {
	sentence := c.Who.Sentence(q, v)
	if c.Access.Named && c.Access.Acting != c.Who && v.Decision == policy.Silent && v.By != iam.LayerCredentials {
		sentence += " (decided with " + analyzer.KeyOpener + "=" + c.opener + ")"
	}
	if q.Every {
		sentence += " (decided with " + analyzer.KeyEvery + "=true, for every resource that matches)"
	}
	return denied(sentence, hint)
}

func denied(cause, hint string) error {
	return &store.Error{Op: "authorize", Kind: store.KindDenied, Reason: iam.ReasonUnauthorized, Err: errors.New(cause), Hint: hint}
}

// ErrDryRun ends an operation that would have been allowed.
var ErrDryRun = &store.Error{Op: "dry run", Kind: store.KindPrecondition, Err: errors.New("the operation is allowed")}

// Proceed ends an operation's authorization. If it returns an error, the operation must not go on.
func (c *Caller) Proceed() error {
	c.proceeded = c.stop == nil
	return c.stop
}

// Proceeded reports whether an operation has gone past [Caller.Proceed].
func (c *Caller) Proceeded() bool { return c.proceeded }

// DryRun makes operations end with [ErrDryRun] once they are authorized.
func (c *Caller) DryRun() { c.stop = ErrDryRun }

type dryRunKey struct{}

// WithDryRun returns a context whose calls within the process are dry runs, or are not. The audit does
// not record those.
func WithDryRun(ctx context.Context, dry bool) context.Context {
	return context.WithValue(ctx, dryRunKey{}, dry)
}

// IsDryRun reports what [WithDryRun] was given.
func IsDryRun(ctx context.Context) bool { return ctx.Value(dryRunKey{}) == true }
