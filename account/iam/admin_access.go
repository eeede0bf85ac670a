package iam

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// Cairn's own actions, which open the routes of the admin API.
const (
	AdminPrefix = "cairn:"

	ActionReadMetrics = "cairn:ReadMetrics"
	ActionRead        = "cairn:Read"
	ActionAdminister  = "cairn:Administer"
	ActionProvision   = "cairn:ProvisionStorage"
	ActionAttach      = "cairn:AttachStorage"
	// ActionReadAccount opens the routes of [ActionRead] as a wildcard would: for the caller's own
	// account, and as far as the caller has their AWS actions.
	ActionReadAccount = "cairn:ReadAccount"
)

// AdminAccess is how far a caller's policies open a route of the admin API.
type AdminAccess struct {
	// Acting is the identity by which the route's AWS actions are decided. It is the caller, with
	// an Allow added to each layer of policies that names one of the route's own actions. Denials
	// and the other layers hold.
	Acting *Identity
	// Named reports that an identity-based policy names one of the route's own actions.
	Named bool
	// EveryAccount reports that the route may reach other accounts than the caller's.
	EveryAccount bool
}

// AdminAccess decides whether the caller may call a route that needs action, or else one of the
// narrow actions, which reach only the caller's account. An explicit denial of action holds for
// those too. Only the root account is admitted: the others write their own policies.
// Error: [store.KindDenied], whose cause is a sentence for the caller.
func (i *Identity) AdminAccess(from *Origin, action string, narrow ...string) (AdminAccess, error) {
	if i.DisplayName != RootAccount {
		return AdminAccess{}, &store.Error{
			Op: "admin call", Kind: store.KindDenied, Err: refusal(i.ARN() + " is not in the root account"),
			Hint: "only users and roles of the root account can use the admin API",
		}
	}
	candidates := []string{action}
	if action == ActionRead {
		candidates = append(candidates, ActionReadAccount)
	}
	candidates = append(candidates, narrow...)
	access := AdminAccess{Acting: i}
	open := false
	for _, name := range candidates {
		r := &Request{Action: name, Resource: "*", Origin: from}
		v := i.Decide(r)
		if name == ActionReadAccount {
			v = access.Acting.Decide(r) // so far widened by ActionRead alone, which includes it in each layer
		}
		if v.Decision == policy.Deny && name == action {
			break
		}
		open = open || v.Allowed()
		if v.Decision == policy.Deny || name == ActionReadAccount || !strings.HasPrefix(name, AdminPrefix) {
			continue
		}
		q := i.question(r)
		named := i.Principal == nil || allowByName(i.Principal.Policies, q)
		access.Named = access.Named || named
		access.EveryAccount = access.EveryAccount || named && name == action && v.Allowed()
		access.Acting = access.Acting.widened(q)
	}
	if !open {
		r := &Request{Action: action, Resource: "*", Origin: from}
		return AdminAccess{}, &store.Error{
			Op: "admin call", Kind: store.KindDenied, Err: refusal(i.Sentence(r, i.Decide(r))),
			Hint: "see the policies CairnReadOnlyAccess and CairnAdministratorAccess",
		}
	}
	if action == ActionAdminister && i.barredFromAllKeys(from) {
		access.EveryAccount = false
	}
	return access, nil
}

// barredFromAllKeys reports whether a denial, or the type of its credentials, keeps all access keys
// from the identity. It then changes no other account.
func (i *Identity) barredFromAllKeys(from *Origin) bool {
	v := i.Decide(&Request{Action: actionCreateKey, Resource: "*", Owner: i.CanonicalID, Origin: from})
	return v.Decision == policy.Deny || v.By == LayerCredentials
}

func allowByName(policies []Source, q *policy.Request) bool {
	return slices.ContainsFunc(policies, func(s Source) bool { return s.Policy.AllowsByName(q) })
}

// widened returns a copy of the identity in which the layers that allow q by name allow everything.
func (i *Identity) widened(q *policy.Request) *Identity {
	if i.Principal == nil {
		return i
	}
	everything := Source{Name: "implied by " + q.Action, Policy: builtIn()[managed.Prefix+"/AdministratorAccess"].Policy}
	p := *i.Principal
	for _, layer := range []*[]Source{&p.Policies, &p.Boundary, &p.SessionPolicies} {
		if allowByName(*layer, q) {
			*layer = append(slices.Clip(*layer), everything)
		}
	}
	wide := *i
	wide.Principal = &p
	return &wide
}

// AsResource returns the question whether somebody has an IAM action on this user, role or root.
func (i *Identity) AsResource(action string) Request {
	r := Request{Action: action, Resource: RootARN(i.AccountID()), Owner: i.CanonicalID}
	if p := i.Principal; p != nil && p.Issuer != nil {
		r.Resource = p.IssuerARN
		r.Keys = Keys{}.ResourceTags(p.Issuer.Tags, "iam")
	}
	return r
}
