package single

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/objectapi/authz"
)

// A copy is protected as its original is, and grants nothing by itself: a grant of the point may have
// been revoked since, or be the mistake that led to the restore. So it gets
//
//   - the Deny statements that the original had at the point, and those that it has now;
//   - the original's tags, by which identities' policies decide: today's if it still exists.

// keepsTag reports whether a copy gets a tag. It lacks those by which Cairn manages the original.
func keepsTag(key string) bool {
	own := []string{"cairn:", "cairn-offsite", incompleteTag, "csi.cairn-storage.github.io/", "kubernetes.io/created-for/"}
	return !slices.ContainsFunc(own, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// denials collects the Deny statements of policies for a copy.
type denials struct {
	kind policy.Kind
	// rename returns the pattern that is to the copy what another is to the original, or "" if there is none.
	rename func(resource string) string
	// actions are denied to everyone if the statements cannot be carried over.
	actions string

	version        string
	statements     []string
	bound          map[string]string
	grants, failed bool
}

// add takes the statements of a policy, which may be nil.
func (d *denials) add(p *iam.ResourcePolicy) {
	if p == nil {
		return
	}
	var doc struct {
		Version   string
		Statement any
	}
	decoder := json.NewDecoder(strings.NewReader(p.Text))
	decoder.UseNumber()
	if decoder.Decode(&doc) != nil {
		d.failed = true
		return
	}
	d.version = max(d.version, doc.Version, "2008-10-17")
	if d.bound == nil {
		d.bound = map[string]string{}
	}
	maps.Copy(d.bound, p.Bound)
	for _, element := range oneOrMany(doc.Statement) {
		if statement, _ := element.(map[string]any); statement["Effect"] == "Deny" {
			d.addStatement(statement)
		} else {
			d.grants = true
		}
	}
}

func (d *denials) addStatement(statement map[string]any) {
	for _, name := range []string{"Resource", "NotResource"} {
		if statement[name] == nil {
			continue
		}
		var renamed []string
		for _, resource := range oneOrMany(statement[name]) {
			renamed = append(renamed, d.rename(fmt.Sprint(resource)))
		}
		statement[name] = renamed
	}
	text, _ := json.Marshal(statement) // it was JSON
	if !slices.Contains(d.statements, string(text)) {
		d.statements = append(d.statements, string(text))
	}
}

func oneOrMany(v any) []any {
	if list, ok := v.([]any); ok {
		return list
	}
	return []any{v}
}

// result returns the copy's policy or nil, and what the user should know of it.
func (d *denials) result() (_ *iam.ResourcePolicy, notes []string) {
	if d.grants {
		notes = []string{"the Allow statements of the original's policy were not copied"}
	}
	if len(d.statements) == 0 && !d.failed {
		return nil, notes
	}
	const form = `{"Version":%q,"Statement":[%s]}`
	p := &iam.ResourcePolicy{Text: fmt.Sprintf(form, d.version, strings.Join(d.statements, ",")), Bound: d.bound}
	if _, err := p.Compile(d.kind); err == nil && !d.failed {
		return p, append(notes, "the copy has the Deny statements of the original's policy")
	}
	closed := fmt.Sprintf(`{"Effect":"Deny","Principal":"*","Action":%q,"Resource":"*"}`, d.actions)
	return &iam.ResourcePolicy{Text: fmt.Sprintf(form, "2012-10-17", closed)},
		[]string{"the original's policy does not fit the copy, which denies all access until the account's root user replaces its policy"}
}

// renameBucket is [denials.rename] for a bucket.
func renameBucket(resource, from, to string) string {
	rest := strings.TrimPrefix(resource, authz.ARNPrefix)
	name, _, _ := strings.Cut(rest, "/")
	switch stem, open := strings.CutSuffix(name, "*"); {
	case name == "*":
		return resource
	case name == from:
		return authz.ARNPrefix + to + rest[len(name):]
	case open && strings.HasPrefix(from, stem):
		return authz.ARNPrefix + to + rest[len(stem):]
	}
	return ""
}
