package kms

import (
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// maxGrants is how many a key may have.
const maxGrants = 100

// GrantOperations are the actions that a grant can allow.
var GrantOperations = []string{
	"CreateGrant", "Decrypt", "DescribeKey", "Encrypt", "GenerateDataKey", "GenerateDataKeyWithoutPlaintext",
	"ReEncryptFrom", "ReEncryptTo", "RetireGrant",
}

// takesContext reports whether an action seals or opens.
func takesContext(action string) bool {
	return action != "CreateGrant" && action != "DescribeKey" && action != "RetireGrant" && slices.Contains(GrantOperations, action)
}

// Grant allows somebody some uses of a key besides its policy. It never overrides a Deny.
// Source: https://docs.aws.amazon.com/kms/latest/developerguide/grants.html
type Grant struct {
	ID         string
	Name       string `json:",omitempty"`
	Created    store.Time
	Issuer     string // the number of the account that made it
	Grantee    Principal
	Retirer    Principal `json:",omitzero"`
	Operations []string  // sorted
	// The context of a use must be Equals and hold all of Subset, unless they are nil.
	Equals Context `json:",omitzero"`
	Subset Context `json:",omitzero"`
}

// Principal is somebody whom a grant names.
type Principal struct {
	Name  string // an ARN, or that of a service
	Bound string // what it meant when it was named: a namesake who comes later is somebody else
}

// NewPrincipal returns the account, user, role, session or service of a name. Error:
// [store.KindInvalid] if there is none.
func NewPrincipal(ctx context.Context, users *iam.Service, name string) (Principal, error) {
	p := Principal{name, name}
	statement := map[string]any{"Effect": "Allow", "Action": "*", "Resource": "*", "Principal": map[string]string{p.kind(): name}}
	r, err := users.NewResourcePolicy(ctx, policy.OfKey, string(marshal(map[string]any{"Statement": statement})))
	if store.Is(err, store.KindInvalid) {
		return p, store.Errorf(store.KindInvalid, "create grant", "there is no principal %.256q", name)
	}
	if err == nil && r.Bound[name] != "" {
		p.Bound = r.Bound[name]
	}
	return p, err
}

func (p Principal) kind() string {
	if strings.HasPrefix(p.Name, "arn:") {
		return policy.AWS
	}
	return policy.Service
}

// reach returns what an Allow for the principal says to a caller.
func (p Principal) reach(who *iam.Identity) policy.Decision {
	names, name := who.Names(), policy.Principal{Type: p.kind(), Name: p.Bound}
	switch {
	case slices.Contains(names.Principals, name):
		return policy.Allow
	case slices.Contains(names.Role, name):
		return policy.AllowRole
	case slices.Contains(names.Account, name):
		return policy.AllowAccount
	}
	return policy.Silent
}

// granted returns the most that one of a key's grants says to a use.
func (k *Key) granted(u *Use, who *iam.Identity) (d policy.Decision) {
	for i := range k.Grants {
		if g := &k.Grants[i]; g.covers(u) {
			d = max(d, g.Grantee.reach(who))
		}
	}
	return d
}

func (g *Grant) covers(u *Use) bool {
	switch child := u.Grant; {
	case !slices.Contains(g.Operations, u.Action):
		return false
	case u.Action == "CreateGrant":
		return child != nil && child.within(g)
	case takesContext(u.Action):
		return g.admits(u.Context)
	}
	return true
}

func (g *Grant) admits(c Context) bool {
	for name, value := range g.Subset {
		if have, ok := c[name]; !ok || have != value {
			return false
		}
	}
	return g.Equals == nil || maps.Equal(g.Equals, c)
}

// within reports whether g allows nothing that parent does not.
func (g *Grant) within(parent *Grant) bool {
	for _, op := range g.Operations {
		if !slices.Contains(parent.Operations, op) {
			return false
		}
	}
	if g.Equals != nil {
		return parent.admits(g.Equals)
	}
	return parent.Equals == nil && parent.admits(g.Subset)
}

// repeats reports whether g asks again for a grant that has a name.
func (g *Grant) repeats(old Grant) bool {
	again := *g
	again.ID, again.Created = old.ID, old.Created
	return g.Name != "" && slices.Equal(marshal(again), marshal(old))
}

// CreateGrant adds a grant to an enabled key and returns its id. If the key has one of that name
// that is the same in all else, it returns that one's.
func (s *Service) CreateGrant(ctx context.Context, id string, g Grant) (grantID string, err error) {
	random := newSecret()
	g.ID, g.Created = hex.EncodeToString(random[:]), store.TimeOf(s.now())
	g.Operations = slices.Compact(slices.Sorted(slices.Values(g.Operations)))
	err = s.edit(ctx, id, func(k *Key) error {
		switch old := slices.IndexFunc(k.Grants, g.repeats); {
		case k.State != Enabled:
			return k.unusable()
		case old >= 0:
			grantID = k.Grants[old].ID
			return nil
		case len(k.Grants) >= maxGrants:
			return store.Errorf(store.KindTooLarge, "create grant", "a key can have at most %d grants", maxGrants)
		}
		grantID, k.Grants = g.ID, append(k.Grants, g)
		return k.fits()
	})
	return grantID, err
}

// Retirement returns the question whether somebody may retire the grant of the key of an ARN.
// Its retiring principal may, its grantee if it allows RetireGrant, and the account that made
// it. The key's policy has no say.
func (g *Grant) Retirement(arn string, who *iam.Identity) iam.Request {
	r := iam.Request{Action: "kms:RetireGrant", Resource: arn, PolicyRules: true, Granted: g.Retirer.reach(who)}
	if slices.Contains(g.Operations, "RetireGrant") {
		r.Granted = max(r.Granted, g.Grantee.reach(who))
	}
	if g.Issuer == who.AccountID() {
		r.Granted = max(r.Granted, policy.AllowAccount)
	}
	return r
}

// RemoveGrant removes a grant unless permit, which may be called again, fails.
// Error: [store.KindNotFound].
func (s *Service) RemoveGrant(ctx context.Context, id, grantID string, permit func(*Key, *Grant) error) error {
	_, err := s.change(ctx, id, func(e *entry) error {
		i := e.grant(grantID)
		if i < 0 {
			return &store.Error{Op: "find grant", Kind: store.KindNotFound, Resource: fmt.Sprintf("%.128q", grantID)}
		}
		err := permit(&e.Key, &e.Grants[i])
		e.Grants = slices.Delete(e.Grants, i, i+1)
		return err
	})
	return err
}

// grant returns the index of a grant; -1 if the key has none of that id.
func (k *Key) grant(id string) int {
	return slices.IndexFunc(k.Grants, func(g Grant) bool { return g.ID == id })
}

// GrantToken returns the token of a key's grant. It is no secret and allows nothing: it tells a
// node of a grant that its copy of the registry may not have yet.
func GrantToken(id, grantID string) string { return id + "." + grantID }

// ParseGrantToken undoes [GrantToken].
func ParseGrantToken(token string) (id, grantID string, ok bool) {
	id, grantID, _ = strings.Cut(token, ".")
	_, ok = parseID(id)
	return id, grantID, ok && grantID != ""
}

// lacksGrant reports whether a token is of a grant of this key that it does not have.
func (k *Key) lacksGrant(token string) bool {
	id, grantID, _ := ParseGrantToken(token)
	return id == k.ID && k.grant(grantID) < 0
}
