package iamapi

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
)

// errEdited says that an import would undo a change that somebody made to an imported entity.
var errEdited = errors.New("the entity was changed after its import")

// refill applies fill to an entity, and reports whether that changes it. Error: errEdited.
func (m *importer) refill(c *call, e *entity, fill func(*call, *entity) error) (changed bool, err error) {
	m.written, m.newSecret = map[string]iam.KeyRow{}, false
	before := m.digest(c, e)
	if err := fill(c, e); err != nil {
		return false, err
	}
	after := m.digest(c, e)
	if m.KeepEdits && e.Imported != "" && before != e.Imported && before != after {
		return false, errEdited
	}
	changed = e.stored.ID == 0 || before != after || m.newSecret
	e.Imported = after
	return changed, nil
}

// digest covers the parts of an entity that an import sets, except for secrets.
func (m *importer) digest(c *call, e *entity) string {
	var parts []string
	if e.policy != nil {
		parts = append(parts, policy.Unordered([]byte(e.policy.Document())))
	} else {
		for _, arn := range e.Attached {
			if strings.Contains(arn, ":policy"+m.Path) {
				parts = append(parts, arn)
			}
		}
	}
	if e.user != nil {
		parts = append(parts, m.describeUser(c, e)...)
	}
	slices.Sort(parts)
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}

// describeUser lists a user's imported groups and keys, including keys that are not committed yet.
func (m *importer) describeUser(c *call, e *entity) (parts []string) {
	for _, g := range c.groupsOf(e) {
		if g.Path == m.Path {
			parts = append(parts, g.ID)
		}
	}
	addKey := func(id string, k iam.KeyRow) {
		parts = append(parts, fmt.Sprintln(id, k.Inactive, k.Expires.Unix(), policy.Unordered([]byte(k.Policy))))
	}
	for id, k := range m.written {
		addKey(id, k)
	}
	for _, k := range c.accessKeys(e) {
		if _, replaced := m.written[k.stored.Name]; imported(k) && !replaced {
			addKey(k.stored.Name, k.KeyRow)
		}
	}
	return parts
}
