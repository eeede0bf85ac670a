package olddata

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
)

// A legacy policy was stored by a build from before IAM users and roles. Every release up to 0.3.0
// honored it. It names accounts by name, its ARNs have the account 000000000000, and its wildcards match
// across the parts of an ARN. It covers only mounts, and must allow even the owner and the root account.

type legacyStatement struct {
	Effect    string
	Principal legacyPrincipals
	Action    list[string]
	Resource  list[string]
	Condition map[string]map[string]list[string]
}

// list is one value, or several in brackets.
type list[T any] []T

// UnmarshalJSON implements [json.Unmarshaler].
func (l *list[T]) UnmarshalJSON(b []byte) error {
	if b[0] == '[' {
		return json.Unmarshal(b, (*[]T)(l))
	}
	*l = make(list[T], 1)
	return json.Unmarshal(b, &(*l)[0])
}

// legacyPrincipals are accounts, or "*" for all.
type legacyPrincipals struct{ AWS list[string] }

// UnmarshalJSON implements [json.Unmarshaler].
func (p *legacyPrincipals) UnmarshalJSON(b []byte) error {
	if b[0] == '{' {
		return json.Unmarshal(b, (*struct{ AWS list[string] })(p))
	}
	return json.Unmarshal(b, &p.AWS)
}

func (s *legacyStatement) everyone() bool { return slices.Contains(s.Principal.AWS, "*") }

func (s *legacyStatement) names(a iam.Account) bool {
	return slices.ContainsFunc(s.Principal.AWS, func(name string) bool {
		if strings.HasPrefix(name, "arn:aws:iam::") {
			return name[strings.LastIndexByte(name, '/')+1:] == a.Name
		}
		return name == "*" || name == a.CanonicalID || name == a.Name
	})
}

func (s *legacyStatement) covers(action string) bool {
	return slices.ContainsFunc(s.Action, func(pattern string) bool { return like(strings.ToLower(pattern), strings.ToLower(action)) })
}

// holds reports whether the conditions hold, given a test of their values for the access point's ARN.
// The only other keys were Boolean, and always true.
func (s *legacyStatement) holds(matches func(value string, wildcards bool) bool) bool {
	for operator, keys := range s.Condition {
		test := func(value string) bool {
			if operator == "Bool" {
				return like(value, "true")
			}
			return matches(value, operator != "StringEquals")
		}
		for _, values := range keys {
			if !slices.ContainsFunc(values, test) {
				return false
			}
		}
	}
	return true
}

var toRegexp = strings.NewReplacer(`\*`, `.*`, `\?`, `.`)

// like reports whether s matches a pattern, in which * is any text and ? any character.
func like(pattern, s string) bool {
	ok, _ := regexp.MatchString("^"+toRegexp.Replace(regexp.QuoteMeta(pattern))+"$", s) // all else is quoted
	return ok
}
