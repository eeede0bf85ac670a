package olddata

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
)

var clientActions = []string{guard.ActionMount, guard.ActionWrite, guard.ActionRoot}

// translation rewrites the legacy policy of a filesystem as an ordinary one. The accounts and access
// points that exist keep exactly their access. Later ones never get more than the legacy policy gave.
type translation struct {
	fs       *catalog.Filesystem
	region   string
	accounts []iam.Account
	points   []catalog.AccessPoint
}

type statement struct {
	Effect    string
	Principal struct{ AWS []string }
	Action    []string
	Condition conditions `json:",omitempty"`
}

// conditions are values by operator and key.
type conditions map[string]map[string][]string

// rule is a legacy statement that applies to the filesystem, with the ways in for which it holds.
type rule struct {
	*legacyStatement
	ways ways
}

// translate restates each statement, and then adds denials for those whom an ordinary policy need not allow.
func (t *translation) translate(text string) (*iam.ResourcePolicy, error) {
	var legacy struct{ Statement list[*legacyStatement] }
	if err := json.Unmarshal([]byte(text), &legacy); err != nil {
		return nil, err
	}
	var rules []rule
	for _, s := range legacy.Statement {
		if s == nil || s.Effect != "Allow" && s.Effect != "Deny" {
			return nil, errors.New("a statement has no Effect")
		}
		here := func(pattern string) bool { return like(pattern, t.legacyARN("file-system/"+t.fs.ID())) }
		ways := t.waysOf(s)
		if len(ways) > 0 && (len(s.Resource) == 0 || slices.ContainsFunc(s.Resource, here)) {
			rules = append(rules, rule{s, ways})
		}
	}
	public := slices.ContainsFunc(rules, func(r rule) bool { return r.Effect == "Allow" && r.everyone() })
	var statements []statement
	for _, r := range rules {
		s := t.restate(r, public)
		if len(s.Principal.AWS) > 0 && len(s.Action) > 0 {
			statements = append(statements, s)
		}
	}
	for _, a := range t.accounts {
		if a.CanonicalID == t.fs.Owner || a.Name == iam.RootAccount {
			statements = append(statements, t.denyTheRest(a, rules)...)
		}
	}
	return encode(statements)
}

func (t *translation) legacyARN(resource string) string {
	return "arn:aws:elasticfilesystem:" + t.region + ":000000000000:" + resource
}

// restate returns the ordinary form of a rule. public says that the policy allows everyone something.
func (t *translation) restate(r rule, public bool) statement {
	s := statement{Effect: r.Effect, Condition: t.conditionFor(r.ways)}
	s.Action = slices.DeleteFunc(slices.Clone(clientActions), func(action string) bool { return !r.covers(action) })
	others := []string{"anonymous"}
	for _, a := range t.accounts {
		if r.names(a) {
			s.Principal.AWS = append(s.Principal.AWS, iam.AccountID(a.CanonicalID))
		} else {
			others = append(others, iam.AccountID(a.CanonicalID))
		}
	}
	switch {
	case r.everyone():
		s.Principal.AWS = []string{"*"}
	case r.Effect == "Deny" && public && slices.ContainsFunc(r.Principal.AWS, t.isName):
		// A later account could get the name, and no condition key has the name of a user's account.
		s.Principal.AWS = []string{"*"}
		s.Condition["StringNotEquals"] = map[string][]string{"aws:PrincipalAccount": others}
	}
	return s
}

func (t *translation) isName(principal string) bool {
	return !slices.ContainsFunc(t.accounts, func(a iam.Account) bool { return a.CanonicalID == principal })
}

// denyTheRest denies the owner or the root account whatever no rule allows it.
func (t *translation) denyTheRest(a iam.Account, rules []rule) (denials []statement) {
	var last ways
	for _, action := range clientActions {
		rest := t.allWays()
		for _, r := range rules {
			if r.Effect == "Allow" && r.names(a) && r.covers(action) {
				maps.DeleteFunc(rest, func(way string, _ bool) bool { return r.ways[way] })
			}
		}
		if len(rest) == 0 {
			continue
		}
		if maps.Equal(rest, last) {
			previous := &denials[len(denials)-1]
			previous.Action = append(previous.Action, action)
			continue
		}
		s := statement{Effect: "Deny", Action: []string{action}, Condition: t.conditionFor(rest)}
		s.Principal.AWS = []string{iam.AccountID(a.CanonicalID)}
		if a.CanonicalID != t.fs.Owner { // its users need an Allow anyway, and keep their use of the admin API
			s.Condition["StringEquals"] = map[string][]string{"aws:PrincipalType": {"Account"}}
		}
		denials = append(denials, s)
		last = rest
	}
	return denials
}

func encode(statements []statement) (*iam.ResourcePolicy, error) {
	text, err := json.Marshal(struct {
		Version   string
		Statement []statement
	}{"2012-10-17", statements})
	if err != nil {
		return nil, err
	}
	if len(text) > catalog.MaxPolicy {
		return nil, fmt.Errorf("it would have %d bytes, and may have %d", len(text), catalog.MaxPolicy)
	}
	_, err = policy.Parse(policy.OfFilesystem, text)
	return &iam.ResourcePolicy{Text: string(text)}, err
}

// ways is a set of ways into the filesystem: IDs of its access points, direct and later.
type ways map[string]bool

const (
	direct = ""      // without an access point
	later  = "later" // through any access point that does not exist yet
)

func (t *translation) allWays() ways {
	all := ways{direct: true, later: true}
	for _, p := range t.points {
		all[p.ID] = true
	}
	return all
}

// waysOf returns the ways for which a statement's conditions hold. The IDs of later access points are
// random, so an Allow holds for them if it matches every ID, and a Deny unless it spells out one.
func (t *translation) waysOf(s *legacyStatement) ways {
	const idPrefix = "fsap-"
	found := t.allWays()
	maps.DeleteFunc(found, func(way string, _ bool) bool {
		return !s.holds(func(value string, wildcards bool) bool {
			switch {
			case way == direct:
				return false
			case way != later:
				arn := t.legacyARN("access-point/" + way)
				return value == arn || wildcards && like(value, arn)
			case s.Effect == "Allow":
				return wildcards && strings.HasSuffix(value, "*") && like(value, t.legacyARN("access-point/"+idPrefix))
			}
			last := strings.LastIndexAny(value, "*?")
			return wildcards && last >= 0 && !strings.Contains(value[last:], idPrefix)
		})
	})
	return found
}

// conditionFor returns conditions that hold for exactly a set of ways, which is not empty.
func (t *translation) conditionFor(w ways) conditions {
	const key = "elasticfilesystem:AccessPointArn"
	var exceptions []string // the access points that differ from later ones
	for _, p := range t.points {
		if w[p.ID] != w[later] {
			exceptions = append(exceptions, "*/"+p.ID) // a quarter of the size of its ARN
		}
	}
	c := conditions{}
	switch {
	case len(exceptions) > 0 && w[later]:
		c["StringNotLike"] = map[string][]string{key: exceptions}
	case len(exceptions) > 0 && w[direct]:
		c["StringLikeIfExists"] = map[string][]string{key: exceptions}
	case len(exceptions) > 0:
		c["StringLike"] = map[string][]string{key: exceptions}
	case !w[later]:
		c["Null"] = map[string][]string{key: {"true"}}
	}
	if w[later] && !w[direct] {
		c["Null"] = map[string][]string{key: {"false"}}
	}
	return c
}
