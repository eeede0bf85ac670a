package analyzer

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// KeyEvery is a key of a [client.AccessQuery]. With the value "true" the query is about every resource that its ARN
// matches, as are the checks of an admin call that acts on many; see [iam.Request.Every].
const KeyEvery = "cairn:EveryResource"

// KeyOpener is a key of a [client.AccessQuery]. Its value is the action of Cairn's that opens a route of the admin
// API, and the query is decided as on that route; see [iam.AdminAccess].
const KeyOpener = "cairn:OpenedBy"

// Question is a [client.AccessQuery] as a [Service] gets it.
type Question struct {
	Who              *iam.Identity // nil: anonymous
	Origin           *iam.Origin
	Action, Resource string
	Keys             iam.Keys
	Every            bool // see [KeyEvery]
	// Changed are keys of the resource that the request may set to other values.
	Changed []string
}

// Explanation is the answer to a [client.AccessQuery].
type Explanation struct {
	client.AccessExplanation

	Owner string `json:"-"` // the canonical id of the resource's account; empty: the caller's
	// AllowedByOwnPolicies says that the request would be allowed if the resource's policy allowed it.
	AllowedByOwnPolicies bool `json:"-"`
}

// NewExplanation returns what IAM has explained, with the notes of a service.
func NewExplanation(e iam.Explanation, notes ...string) *Explanation {
	x := &Explanation{AccessExplanation: client.AccessExplanation{
		Allowed: e.Allowed(), ExplicitDeny: e.Decision == policy.Deny, Reason: e.Sentence,
		Notes: append([]string{}, notes...), Policies: []client.PolicyEvaluation{},
	}}
	x.AllowedByOwnPolicies = ownPoliciesAllow(e)
	for _, p := range e.Policies {
		shown := client.PolicyEvaluation{Kind: string(p.Layer), Name: p.Name}
		for _, s := range p.Steps {
			shown.Statements = append(shown.Statements, client.StatementEvaluation{
				Number: s.Number, Sid: s.Sid, Effect: s.Effect.String(), Applies: s.Decision != policy.Silent, Reason: s.Why,
			})
		}
		x.Policies = append(x.Policies, shown)
	}
	return x
}

func ownPoliciesAllow(e iam.Explanation) bool {
	layers := map[iam.Layer]policy.Decision{iam.LayerIdentity: policy.Silent}
	for _, p := range e.Policies {
		decision := layers[p.Layer]
		for _, step := range p.Steps {
			decision = max(decision, step.Decision)
		}
		layers[p.Layer] = decision
	}
	for layer, decision := range layers {
		if layer != iam.LayerResource && decision != policy.Allow {
			return false
		}
	}
	return e.By != iam.LayerCredentials
}

// Ask explains the request that a service has made of the question, with the question's keys and
// origin put in.
func (q *Question) Ask(r iam.Request, notes ...string) *Explanation {
	tested := iam.Keys{}
	r.Keys, r.Origin = overlay{q.Keys, r.Keys, tested}, q.Origin
	r.Every = r.Every || q.Every
	if r.Granted != policy.Silent {
		notes = append(notes, "The resource is granted to, or shared with, the caller or its account.")
	}
	x := NewExplanation(q.Who.Explain(&r), notes...)
	x.Owner = r.Owner
	x.DependsOn = q.Unknown(tested)
	return x
}

type overlay struct {
	top    iam.Keys
	below  policy.Context // may be nil
	tested iam.Keys       // gets each key that a policy asks for
}

func (o overlay) Values(key string) []string {
	values, given := o.top[key]
	if !given && o.below != nil {
		values = o.below.Values(key)
	}
	o.tested[key] = values
	return values
}

var actionForm = regexp.MustCompile(`^[\w-]+:\w+$`)

// Explain decides a query. Errors: [store.KindInvalid]; [store.KindNotFound] if its caller or its
// resource does not exist.
func (a *Analyzer) Explain(ctx context.Context, query client.AccessQuery, now time.Time) (*Explanation, error) {
	who, err := a.caller(ctx, query.Principal, now)
	if err != nil {
		return nil, err
	}
	return a.explain(ctx, who, a.origin(now), query)
}

// ExplainAs decides a query for an identity as it is, whatever principal the query names.
func (a *Analyzer) ExplainAs(ctx context.Context, who *iam.Identity, from *iam.Origin, query client.AccessQuery) (*Explanation, error) {
	return a.explain(ctx, who, from, query)
}

// origin is that of a request that nobody makes.
func (a *Analyzer) origin(now time.Time) *iam.Origin {
	return &iam.Origin{Time: now, Region: a.Region, Secure: true}
}

func wellFormed(action, resource string) bool {
	return actionForm.MatchString(action) && (field(resource, serviceField) != "" || resource == "*")
}

func newQuestion(who *iam.Identity, from *iam.Origin, query client.AccessQuery) *Question {
	q := &Question{Who: who, Origin: from, Action: query.Action, Resource: query.Resource, Keys: iam.Keys{}}
	for key, values := range query.ConditionKeys {
		q.Keys[strings.ToLower(key)] = append(q.Keys[strings.ToLower(key)], values...)
	}
	q.Every = slices.Contains(q.Keys[strings.ToLower(KeyEvery)], "true")
	return q
}

func (a *Analyzer) explain(ctx context.Context, who *iam.Identity, from *iam.Origin, query client.AccessQuery) (*Explanation, error) {
	if !wellFormed(query.Action, query.Resource) {
		return nil, &store.Error{Op: "explain", Kind: store.KindInvalid, Hint: "give one action, such as s3:GetObject, and an ARN or *"}
	}
	q := newQuestion(who, from, query)
	onRoute := q.actOnRoute()
	x, err := a.decide(ctx, q)
	if err != nil {
		return nil, err
	}
	x = q.askForRootKey(x)
	if !onRoute {
		q.addAdminRules(x)
	}
	return x, nil
}

func (a *Analyzer) decide(ctx context.Context, q *Question) (*Explanation, error) {
	if s := a.Services[field(q.Resource, serviceField)]; s != nil {
		if e, err := s.Explain(ctx, q); e != nil || err != nil {
			return e, err
		}
	}
	r := iam.Request{Action: q.Action, Resource: q.Resource}
	if number := field(q.Resource, accountField); number != "" && number != "aws" && !(q.Every && number == "*") {
		owner, err := a.IAM.AccountByID(ctx, number)
		if err != nil {
			return nil, err
		}
		r.Owner = owner.CanonicalID
	}
	return q.Ask(r, "This type of resource has no policy and was not looked up. If a policy tests its tags, pass them as context keys."), nil
}

var sessionARN = regexp.MustCompile(`^arn:aws:sts::(\d{12}):assumed-role/([^/]+)/([^/]+)$`)

func isService(as string) bool {
	return strings.HasSuffix(as, ".amazonaws.com") && !strings.Contains(as, ":")
}

// caller returns who [client.AccessQuery.Principal] names. A role acts as a session without a policy or tags of its own.
func (a *Analyzer) caller(ctx context.Context, as string, now time.Time) (who *iam.Identity, err error) {
	session := "explain"
	switch m := sessionARN.FindStringSubmatch(as); {
	case as == "anonymous":
		return nil, nil
	case isService(as):
		return iam.ServiceCall{Principal: as}.Identity(), nil
	case m != nil:
		if as, err = a.IAM.RoleARN(ctx, m[1], m[2]); err != nil {
			return nil, err
		}
		session = m[3]
	case !strings.HasPrefix(as, "arn:"):
		account, err := a.account(ctx, as)
		if err != nil {
			return nil, err
		}
		as = iam.RootARN(iam.AccountID(account.CanonicalID))
	}
	if who, err = a.IAM.ByARN(ctx, as); err != nil || who.Principal == nil || who.Principal.Type != iam.TypeAssumedRole {
		return who, err
	}
	return a.IAM.Enter(ctx, who, session, now)
}
