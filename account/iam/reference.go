package iam

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/store"
)

// Reference names an identity without its secret and its policies, for what outlives a request:
// a session's token, a mount, a connection. It is JSON. It proves nothing: whoever hands one
// to a client seals it.
type Reference struct {
	Account     string // its name
	CanonicalID string
	Key         string   `json:",omitempty"` // a long-term access key that must still be active
	User        string   `json:",omitempty"`
	Role        string   `json:",omitempty"`
	ID          string   `json:",omitempty"` // of the user or role, so that a namesake is another
	Session     *Session `json:",omitempty"`

	limits []Source // of Key, once it has been read
}

// Reference returns the identity's. A service has none.
func (i *Identity) Reference() Reference {
	r := Reference{Account: i.DisplayName, CanonicalID: i.CanonicalID, Key: i.key, Session: i.Session}
	switch p := i.Principal; {
	case p == nil || p.Issuer == nil:
	case p.Type == TypeAssumedRole:
		r.Role, r.ID = p.Issuer.Name, p.Issuer.ID
	default:
		r.User, r.ID = p.Issuer.Name, p.Issuer.ID
	}
	return r
}

// ReasonExpired marks the refusal of a session whose time is over.
const ReasonExpired = "expired"

// Resolve returns who a reference is at a time, by this node's copy of the registry.
// Errors: [store.KindNotFound] if its account, user, role or key is gone or inactive, or if the key
// has been so since its session began, and likewise for the session's [Grantor];
// [store.KindDenied] with [ReasonExpired].
func (s *Service) Resolve(ctx context.Context, r Reference, now time.Time) (*Identity, error) {
	if r.Session != nil && !now.Before(r.Session.Expires) {
		return nil, &store.Error{Op: "resolve session", Kind: store.KindDenied, Reason: ReasonExpired, Resource: r.Session.AccessKey, Hint: "get new credentials"}
	}
	if r.Session != nil && r.Session.Grantor != nil {
		if err := s.checkGrantor(ctx, r.Session.Grantor); err != nil {
			return nil, err
		}
	}
	if r.Key != "" {
		k, err := s.activeKey(ctx, r.Key)
		if err != nil {
			return nil, err
		}
		if k.UserID != r.ID || r.Session != nil && !k.epoch.Continues(r.Session.KeyEpoch) {
			return nil, noSuchKey(r.Key)
		}
		r.User = k.User // it may have been renamed
		r.limits = k.limits
	}
	account, err := s.names.Lookup(ctx, store.NameAccount, r.Account)
	if err != nil {
		return nil, err
	}
	if account.Owner != r.CanonicalID || account.State != store.NameActive {
		return nil, gone(r.Account)
	}
	return s.identity(ctx, r)
}

func gone(name string) error {
	return &store.Error{Op: "find principal", Kind: store.KindNotFound, Resource: name}
}

// identity is Resolve once account and key are known to be good.
func (s *Service) identity(ctx context.Context, r Reference) (who *Identity, err error) {
	who = &Identity{CanonicalID: r.CanonicalID, DisplayName: r.Account, AccessKey: r.Key, Session: r.Session, key: r.Key}
	if r.ID != "" {
		// Rows are read one by one, so a change of several may come between; the next try is behind it.
		if who.Principal, err = s.principal(ctx, r); store.Is(err, store.KindConflict) {
			who.Principal, err = s.principal(ctx, r)
		}
	}
	if err == nil && r.Session != nil {
		err = s.enter(ctx, who)
	}
	if err != nil {
		return nil, err
	}
	return who, nil
}

// principal returns a user or role with its policies.
func (s *Service) principal(ctx context.Context, r Reference) (*Principal, error) {
	kind, rows, name, accountID := TypeUser, s.users, r.User, AccountID(r.CanonicalID)
	if r.Role != "" {
		kind, rows, name = TypeAssumedRole, s.roles, r.Role
	}
	h, err := rows.lookup(ctx, s.names, RowName(accountID, name))
	if err != nil {
		return nil, err
	}
	if h.ID != r.ID || h.owner != r.CanonicalID {
		return nil, gone(name)
	}
	p := &Principal{Type: kind, ARN: h.arn, ID: h.ID, Tags: h.Tags, Issuer: &h.Entity, IssuerARN: h.arn, SessionPolicies: r.limits}
	if p.Policies, err = s.policiesOf(ctx, accountID, h); err == nil && h.Boundary != "" {
		p.Boundary, err = s.appendManaged(ctx, []Source{}, accountID, h.Boundary)
	}
	return p, err
}

// enter makes an identity that of its session.
func (s *Service) enter(ctx context.Context, who *Identity) (err error) {
	session, accountID := who.Session, who.AccountID()
	who.AccessKey = session.AccessKey
	if session.Name == "" {
		return nil
	}
	if who.KeyHasPolicy() { // the session's policies would replace the key's
		return &store.Error{Op: "resolve session", Kind: store.KindDenied, Reason: ReasonToken, Hint: "an access key with its own policy cannot have federated sessions; use another key"}
	}
	if who.Principal == nil {
		who.Principal = &Principal{Policies: []Source{*builtIn()[managed.Prefix+"/AdministratorAccess"]}}
	}
	p := who.Principal
	if p.Type == TypeAssumedRole {
		p.ARN, p.ID = "arn:aws:sts::"+accountID+":assumed-role/"+p.Issuer.Name+"/"+session.Name, p.ID+":"+session.Name
	} else {
		p.Type, p.SessionPolicies = TypeFederatedUser, []Source{} // without a policy it may nothing
		p.ARN, p.ID = "arn:aws:sts::"+accountID+":federated-user/"+session.Name, accountID+":"+session.Name
	}
	p.Tags = overlay(p.Tags, session.Tags)
	if session.Policy != "" {
		inline, ok := s.sessionPolicies.get(session.Policy)
		if !ok {
			if inline, err = compile("session policy", session.Policy); err != nil {
				return err
			}
			s.sessionPolicies.put(session.Policy, inline)
		}
		p.SessionPolicies = []Source{*inline}
	}
	if len(session.PolicyARNs) > 0 {
		p.SessionPolicies, err = s.appendManaged(ctx, append([]Source{}, p.SessionPolicies...), accountID, session.PolicyARNs...)
	}
	return err
}

// overlay returns tags with those of top in the place of any that differ from them in case alone.
func overlay(tags, top map[string]string) map[string]string {
	if len(top) == 0 {
		return tags
	}
	all, names := maps.Clone(top), slices.Collect(maps.Keys(top))
	for k, v := range tags {
		if !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, k) }) {
			all[k] = v
		}
	}
	return all
}

// ByARN returns the root of an account, a user or a role, without credentials.
// Error: [store.KindNotFound].
func (s *Service) ByARN(ctx context.Context, arn string) (*Identity, error) {
	accountID, kind, name, ok := SplitARN(arn)
	rows := map[string]*rowCache[holder]{"user": s.users, "role": s.roles}[kind]
	if !ok || rows == nil && (kind != "root" || name != "root") {
		return nil, gone(arn)
	}
	if rows == nil {
		a, err := s.AccountByID(ctx, accountID)
		if err != nil {
			return nil, err
		}
		return s.Resolve(ctx, Reference{Account: a.Name, CanonicalID: a.CanonicalID}, time.Time{})
	}
	h, err := rows.lookup(ctx, s.names, RowName(accountID, name))
	if store.Is(err, store.KindNotFound) || err == nil && !strings.EqualFold(h.arn, arn) {
		return nil, gone(arn)
	} else if err != nil {
		return nil, err
	}
	account, err := s.Settings(ctx, h.owner)
	if err != nil {
		return nil, err
	}
	r := Reference{Account: account.Name, CanonicalID: h.owner, ID: h.ID, User: h.Name}
	if kind == "role" {
		r.User, r.Role = "", h.Name
	}
	return s.Resolve(ctx, r, time.Time{})
}
