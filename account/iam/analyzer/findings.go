package analyzer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// home is the account of a resource, in all the ways in which a policy can name it.
type home struct{ canonicalID, number, name string }

// has reports whether a name, an account's number or an ARN is of the account.
func (h home) has(principal string) bool {
	if principal == h.number || principal == h.canonicalID || field(principal, accountField) == h.number {
		return true
	}
	// A name of twelve digits may stand for the account that has them as its number.
	return strings.Trim(h.name, "0123456789") != "" && (principal == "arn:aws:iam::"+h.name+":root" || principal == "arn:aws:iam:::user/"+h.name)
}

// fromOutside returns the ways to the resource for those who are not of its account.
func (r *Resource) fromOutside(h home) (all []Access) {
	var statements []policy.Outline
	if r.Policy != nil {
		statements = r.Policy.Outlines()
	}
	for i := range statements {
		s := &statements[i]
		if s.Effect != policy.Allow {
			continue
		}
		for _, p := range r.outsiders(s, h) {
			a := Access{
				Principal: p.Name, Public: p.Name == Everyone && s.Public, Via: label(i, s),
				Actions: listed(s.Actions, s.NotAction), Resources: listed(s.Resources, s.NotResource),
			}
			for _, c := range s.Conditions {
				a.Conditions = append(a.Conditions, fmt.Sprint(c.Operator, " ", c.Key, " ", strings.Join(c.Values, ", ")))
			}
			if p.Type != policy.Service {
				a.Blocked = r.Blocked
			}
			all = append(all, a)
		}
	}
	for _, g := range r.Grants {
		if !h.has(g.Principal) {
			all = append(all, g)
		}
	}
	for i := range all {
		all[i].Denies = deniesOf(statements, all[i].Principal)
	}
	return all
}

// The keys that say of which account a caller is, and for which a service acts.
var (
	callerKeys = []string{"aws:principalaccount", "aws:principalarn", "kms:calleraccount"}
	sourceKeys = []string{"aws:sourceaccount", "aws:sourcearn"}
)

// outsiders returns the principals of a statement that are, or may act for, somebody outside.
func (r *Resource) outsiders(s *policy.Outline, h home) (found []policy.Principal) {
	if h.confines(s, callerKeys) || h.confines(s, sourceKeys) {
		return nil
	}
	if s.Everyone {
		return []policy.Principal{{Type: policy.AWS, Name: Everyone}}
	}
	for _, p := range s.Principals {
		outside := !h.has(p.Name)
		switch p.Type {
		case policy.Service:
			outside = r.Deputy != nil && r.Deputy(p.Name)
		case policy.Federated: // the provider is the account's, but not those whom it vouches for
			outside = true
		}
		if outside {
			found = append(found, p)
		}
	}
	return found
}

// confines reports whether a statement holds only if one of the keys is of the account. Of other
// operators, such as those with IfExists, that cannot be said.
func (h home) confines(s *policy.Outline, keys []string) bool {
	return slices.ContainsFunc(s.Conditions, func(c policy.Condition) bool {
		return slices.Contains(keys, strings.ToLower(c.Key)) &&
			slices.Contains([]string{"StringEquals", "StringLike", "ArnEquals", "ArnLike"}, c.Operator) &&
			!slices.ContainsFunc(c.Values, func(v string) bool { return !h.is(v) })
	})
}

// is reports whether all that a condition's value matches is of the account. A wildcard before an
// ARN's account could take in another's, and leave the number to a path.
func (h home) is(value string) bool {
	before, _, _ := strings.Cut(value, ":"+h.number+":")
	return value == h.number || field(value, accountField) == h.number && !strings.ContainsAny(before, "*?$")
}

// deniesOf returns the statements that deny something and may be about a principal: all but those
// that name only others of other accounts.
func deniesOf(statements []policy.Outline, principal string) (labels []string) {
	account := func(name string) string {
		if a := field(name, accountField); a != "" {
			return a
		}
		return name
	}
	for i := range statements {
		s := &statements[i]
		named := slices.ContainsFunc(s.Principals, func(p policy.Principal) bool { return account(p.Name) == account(principal) })
		if s.Effect == policy.Deny && (named || s.Everyone || s.NotPrincipal || principal == Everyone) {
			labels = append(labels, label(i, s))
		}
	}
	return labels
}

func label(i int, s *policy.Outline) string {
	if s.Sid == "" {
		return fmt.Sprint("statement ", i+1)
	}
	return fmt.Sprintf("statement %d (%s)", i+1, s.Sid)
}

func listed(names []string, not bool) []string {
	if not {
		return []string{"all but " + strings.Join(names, ", ")}
	}
	return names
}
