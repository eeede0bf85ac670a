package olddata_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/store"
)

// This file is how release 0.3.0 evaluated a legacy policy. Migrated policies are compared with it.

var clientActions = []string{guard.ActionMount, guard.ActionWrite, guard.ActionRoot}

type oracle struct {
	*catalog.Filesystem
	text string
}

func (r *oracle) request(who *iam.Identity, action, accessPoint string) (q iam.Request, err error) {
	keys := iam.Keys{}.Set(guard.KeyMountTarget, "true")
	var points []string
	if accessPoint != "" {
		points = append(points, accessPoint)
		keys.Set(guard.KeyAccessPoint, r.AccessPointARN(region, accessPoint))
	}
	q = iam.Request{Action: action, Resource: r.ARN(region), Owner: r.Owner, Keys: keys, PolicyRules: true}
	q.Policy, err = r.translate([]iam.Account{{Name: who.DisplayName, CanonicalID: who.CanonicalID}}, points)
	return q, err
}

// formerAccount is what stands for the account in the ARNs of a former policy.
const formerAccount = ":000000000000:"

type formerStatement struct {
	Effect    string
	Principal formerPrincipals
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

// formerPrincipals are accounts, or "*" for all.
type formerPrincipals struct{ AWS list[string] }

// UnmarshalJSON implements [json.Unmarshaler].
func (p *formerPrincipals) UnmarshalJSON(b []byte) error {
	if b[0] == '{' {
		return json.Unmarshal(b, (*struct{ AWS list[string] })(p))
	}
	return json.Unmarshal(b, &p.AWS)
}

// translate returns what the former policy says of some accounts that come through some access
// points, or through none; nil if it says nothing.
func (r *oracle) translate(accounts []iam.Account, points []string) (*policy.Policy, error) {
	var former struct{ Statement list[formerStatement] }
	if err := json.Unmarshal([]byte(r.text), &former); err != nil {
		return nil, store.Errorf(store.KindCorrupt, "read policy of "+r.ID(), "%w", err)
	}
	var statements []string
	for i := range former.Statement {
		if s := r.translated(&former.Statement[i], accounts, points); s != "" && !slices.Contains(statements, s) {
			statements = append(statements, s)
		}
	}
	if len(statements) == 0 {
		return nil, nil
	}
	return policy.Parse(policy.OfFilesystem, []byte(`{"Statement":[`+strings.Join(statements, ",")+`]}`))
}

// translated returns a statement in JSON; empty if it applies to nothing.
func (r *oracle) translated(s *formerStatement, accounts []iam.Account, points []string) string {
	principals := s.Principal.among(accounts)
	actions := slices.DeleteFunc(slices.Clone(clientActions), func(action string) bool {
		return !slices.ContainsFunc(s.Action, func(a string) bool { return like(strings.ToLower(a), strings.ToLower(action)) })
	})
	here := func(pattern string) bool { return like(pattern, r.formerARN("file-system/"+r.ID())) }
	if len(principals) == 0 || len(actions) == 0 || len(s.Resource) > 0 && !slices.ContainsFunc(s.Resource, here) {
		return ""
	}
	condition := ""
	if !s.holds("") {
		var through []string
		for _, id := range points {
			if s.holds(r.formerARN("access-point/" + id)) {
				through = append(through, r.AccessPointARN(region, id))
			}
		}
		if len(through) == 0 {
			return ""
		}
		condition = fmt.Sprintf(`,"Condition":{"StringEquals":{%q:%s}}`, guard.KeyAccessPoint, encode(through))
	}
	return fmt.Sprintf(`{"Effect":%q,"Principal":{"AWS":%s},"Action":%s,"Resource":"*"%s}`, s.Effect, encode(principals), encode(actions), condition)
}

func (r *oracle) formerARN(resource string) string {
	return "arn:aws:elasticfilesystem:" + region + formerAccount + resource
}

// among returns the ARNs of the accounts that are named, or "*".
func (p *formerPrincipals) among(accounts []iam.Account) (arns []string) {
	if slices.Contains(p.AWS, "*") {
		return []string{"*"}
	}
	for _, a := range accounts {
		if slices.ContainsFunc(p.AWS, func(name string) bool {
			if strings.HasPrefix(name, "arn:aws:iam::") {
				return name[strings.LastIndexByte(name, '/')+1:] == a.Name
			}
			return name == a.CanonicalID || name == a.Name
		}) {
			arns = append(arns, iam.RootARN(iam.AccountID(a.CanonicalID)))
		}
	}
	return arns
}

// holds reports whether the conditions let an access point through, by its former ARN; empty: none.
// The only other keys that could be tested were always true.
func (s *formerStatement) holds(accessPoint string) bool {
	for operator, keys := range s.Condition {
		is := accessPoint
		if operator == "Bool" {
			is = "true"
		}
		for _, values := range keys {
			if is == "" || !slices.ContainsFunc(values, func(v string) bool { return v == is || operator != "StringEquals" && like(v, is) }) {
				return false
			}
		}
	}
	return true
}

var wildcards = strings.NewReplacer(`\*`, `.*`, `\?`, `.`)

// like reports whether s is what a pattern says, in which * is any text and ? any character.
func like(pattern, s string) bool {
	ok, _ := regexp.MatchString("^"+wildcards.Replace(regexp.QuoteMeta(pattern))+"$", s) // all else is quoted
	return ok
}

func encode(texts []string) []byte {
	b, _ := json.Marshal(texts) // never fails for strings
	return b
}
