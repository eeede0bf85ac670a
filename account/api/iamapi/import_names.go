package iamapi

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// sourceNameTag is the tag that has an imported user's name in the other store.
const sourceNameTag = "cairn:source-name"

var (
	notInName   = regexp.MustCompile(`[^\w+=,.@-]`)
	userNameKey = regexp.MustCompile(`(?i)aws:username`)
)

// chooseNames gives each entity of the request its name in IAM. That is its own, unless IAM does
// not allow it, it differs from another only in case, or an import from another store has it. An
// entity keeps the name that an earlier import gave it.
func (m *importer) chooseNames(c *call) error {
	wanted := map[*kind][]string{}
	for _, p := range m.Policies {
		wanted[policies] = append(wanted[policies], p.Name)
	}
	for _, g := range m.Groups {
		wanted[groups] = append(wanted[groups], g.Name)
	}
	for _, u := range m.Users {
		wanted[users] = append(wanted[users], u.Name)
	}
	m.names = map[string]string{}
	m.earlier = nil
	m.byTag = false
	for _, k := range []*kind{policies, groups, users} {
		taken := map[string]*entity{} // by the name in lower case
		for e := range c.all(k) {
			taken[strings.ToLower(e.Name)] = e
			if k == users && e.Path == m.Path && slices.ContainsFunc(c.accessKeys(e), imported) {
				m.earlier = append(m.earlier, e.Name)
			}
		}
		for _, name := range wanted[k] {
			chosen := m.chooseName(k, name, taken)
			m.names[k.word+"/"+name] = chosen
			m.byTag = m.byTag || k == users && chosen != name
			if taken[strings.ToLower(chosen)] == nil {
				taken[strings.ToLower(chosen)] = c.draft(k, m.Path, chosen)
			}
		}
	}
	return nil
}

func longestName(k *kind) int {
	if k == users {
		return 64
	}
	return 128
}

// mappedName returns the name of an entity that cannot have its own.
func (m *importer) mappedName(k *kind, name string) string {
	sum := sha256.Sum256([]byte(m.Path + name))
	return fmt.Sprintf("%.*s-%x", longestName(k)-9, notInName.ReplaceAllString(name, "_"), sum[:4])
}

func (m *importer) chooseName(k *kind, name string, taken map[string]*entity) string {
	mapped := m.mappedName(k, name)
	holder := taken[strings.ToLower(name)]
	switch {
	case name == "" || len(name) > longestName(k) || notInName.MatchString(name), taken[strings.ToLower(mapped)] != nil:
		return mapped
	case holder == nil, holder.Path == m.Path && holder.Name == name:
		return name
	case strings.HasPrefix(holder.Path, "/migrated/"), holder.Path == m.Path:
		return mapped
	}
	return name // the account's own entity has it, which open reports
}

// document returns a policy that means by a user's name what the other store does.
func (m *importer) document(text string) string {
	if !m.byTag {
		return text
	}
	return userNameKey.ReplaceAllLiteralString(text, "aws:PrincipalTag/"+sourceNameTag)
}
