package iam

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// ResourcePolicy is a policy that names principals, as it is stored. The users and roles in it
// are bound to their unique ids when it is put, so that it does not pass to a namesake who comes
// after one of them.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html
type ResourcePolicy struct {
	Text  string            // as it was put
	Bound map[string]string `json:",omitempty"` // unique ids by what Text calls them
}

// Compile returns the policy for [Request.Policy]. Keep the result.
func (r *ResourcePolicy) Compile(kind policy.Kind) (*policy.Policy, error) {
	p, err := policy.ParseStored(kind, []byte(r.Text))
	if err != nil {
		return nil, &store.Error{Op: "read policy", Kind: store.KindUnknownFormat, Err: err, Hint: "it was accepted by a newer version; upgrade this node"}
	}
	return p.Bind(r.Bound), nil
}

// ReasonMalformedPolicy marks the refusal of a policy; the error's cause is for its author.
const ReasonMalformedPolicy = "malformed-policy"

// maxPrincipals bounds the different principals of a policy, each of which is looked up.
const maxPrincipals = 500

// NewResourcePolicy reads a policy. The accounts, users and roles that it names must exist, since
// a mistake in a Deny would else go unnoticed. Error: [store.KindInvalid] with [ReasonMalformedPolicy].
func (s *Service) NewResourcePolicy(ctx context.Context, kind policy.Kind, text string) (*ResourcePolicy, error) {
	p, err := policy.ParseNew(kind, []byte(text))
	if err != nil {
		return nil, malformedPolicy(err)
	}
	r, seen := &ResourcePolicy{Text: text, Bound: map[string]string{}}, map[policy.Principal]bool{}
	for _, o := range p.Outlines() {
		for _, name := range o.Principals {
			if seen[name] {
				continue
			}
			if seen[name] = true; len(seen) > maxPrincipals {
				return nil, malformedPolicy(fmt.Errorf("it names more than %d principals", maxPrincipals))
			}
			id, err := s.bind(ctx, name)
			if store.Is(err, store.KindNotFound) {
				return nil, malformedPolicy(fmt.Errorf("invalid principal in policy: there is no %s %.200q", name.Type, name.Name))
			} else if err != nil {
				return nil, err
			}
			if id != name.Name {
				r.Bound[name.Name] = id
			}
		}
	}
	return r, nil
}

func malformedPolicy(cause error) error {
	return &store.Error{Op: "read policy", Kind: store.KindInvalid, Reason: ReasonMalformedPolicy, Err: cause}
}

var sessionARN = regexp.MustCompile(`^arn:aws:sts::(\d{12}):(assumed-role/[^/]+|federated-user)/[^/]+$`)

// bind returns the name that [Identity.Names] has for a principal. An account may also go by its
// name in the place of its number, or as a user of no account, as in Ceph.
func (s *Service) bind(ctx context.Context, p policy.Principal) (string, error) {
	switch p.Type {
	case policy.Federated:
		return p.Name, nil
	case policy.Service:
		if !strings.HasSuffix(p.Name, ".amazonaws.com") {
			return "", gone(p.Name)
		}
		return p.Name, nil
	case policy.CanonicalUser:
		a, err := s.Find(ctx, p.Name)
		if err == nil && a.CanonicalID != p.Name {
			err = gone(p.Name)
		}
		return p.Name, err
	}
	if m := sessionARN.FindStringSubmatch(p.Name); m != nil {
		_, err := s.AccountByID(ctx, m[1])
		return p.Name, err
	}
	account, kind, name, ok := SplitARN(p.Name)
	switch {
	case validAccountID(p.Name):
		account = p.Name
	case strings.HasPrefix(p.Name, "arn:aws:iam:::user/"):
		account = name
	case !ok:
		return "", gone(p.Name)
	case kind != "root" || name != "root":
		who, err := s.ByARN(ctx, p.Name)
		if err != nil {
			return "", err
		}
		return who.Principal.ID, nil
	}
	find := s.Find
	if validAccountID(account) { // so a name does not pass for another's number
		find = s.AccountByID
	}
	a, err := find(ctx, account)
	return AccountID(a.CanonicalID), err
}
