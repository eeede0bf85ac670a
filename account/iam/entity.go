package iam

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Entity is what users, groups, roles and managed policies have in common. Each is a row of
// the registry, named by [RowName], whose owner is the account's canonical id and whose
// attributes are [Encode]'s.
type Entity struct {
	ID      string // unique for ever, see [NewID]
	Name    string // as it was written
	Path    string // begins and ends with "/"
	Created time.Time
	Tags    map[string]string `json:",omitempty"`
	// Imported is a digest of the entity as an import left it.
	Imported string `json:",omitempty"`
}

// Permissions are the policies of a user, group or role.
type Permissions struct {
	Inline   map[string]string `json:",omitempty"` // documents by their names
	Attached []string          `json:",omitempty"` // ARNs of managed policies
	Boundary string            `json:",omitempty"` // the ARN of one
}

// User is a person or a program in an account.
type User struct {
	Entity
	Permissions
	Groups []string `json:",omitempty"` // their ids, by which their rows are named
	Keys   []string `json:",omitempty"` // the ids of its access keys
}

// Group gives its permissions to the users that name it.
type Group struct {
	Entity
	Permissions
}

// Role gives its permissions to the sessions of those whom it trusts.
type Role struct {
	Entity
	Permissions
	Trust       ResourcePolicy
	MaxSession  time.Duration
	Description string `json:",omitempty"`
}

// Policy is a managed policy.
type Policy struct {
	Entity
	Description string `json:",omitempty"`
	Versions    []PolicyVersion
	Default     string // the ID of the version that is in force
	Deleted     int    `json:",omitempty"` // how many versions were, so that no number is given twice
}

// PolicyVersion is one document of a managed policy.
type PolicyVersion struct {
	ID       string // v1, v2 …
	Document string
	Created  time.Time
}

// InstanceProfile hands a role to an instance.
type InstanceProfile struct {
	Entity
	Role string `json:",omitempty"` // its name
}

// Document returns the version that is in force.
func (p *Policy) Document() string {
	for _, v := range p.Versions {
		if v.ID == p.Default {
			return v.Document
		}
	}
	return ""
}

// ARN returns the entity's name in policies; kind is "user", "group", "role" or "policy".
func (e *Entity) ARN(accountID, kind string) string {
	return "arn:aws:iam::" + accountID + ":" + kind + e.Path + e.Name
}

// RowName returns the name in the registry of an account's entity. Names that differ in
// case alone are one.
func RowName(accountID, name string) string { return accountID + "/" + strings.ToLower(name) }

// SplitARN takes the ARN of an entity apart. The root of an account is of kind "root".
func SplitARN(arn string) (accountID, kind, name string, ok bool) {
	rest, ok := strings.CutPrefix(arn, "arn:aws:iam::")
	accountID, resource, _ := strings.Cut(rest, ":")
	kind, _, _ = strings.Cut(resource, "/")
	name = resource[strings.LastIndexByte(resource, '/')+1:]
	return accountID, kind, name, ok && accountID != "" && name != "" && (kind == "root") == (kind == resource)
}

// jsonFormat is the first byte of attributes that go on in JSON. Rows of accounts and access
// keys had a format 1 before it.
const jsonFormat = 2

// Encode returns the attributes of a row.
func Encode(entity any) []byte {
	b, err := json.Marshal(entity)
	if err != nil {
		panic("iam: " + err.Error()) // only for a type that is not data
	}
	return append([]byte{jsonFormat}, b...)
}

// Decode reads what [Encode] wrote. Errors: [store.KindUnknownFormat], [store.KindCorrupt].
func Decode(n store.Name, entity any) error {
	if len(n.Attrs) == 0 || n.Attrs[0] != jsonFormat {
		return &store.Error{Op: "read", Kind: store.KindUnknownFormat, Resource: n.Name, Hint: "it was written by a newer version; upgrade this node"}
	}
	if err := json.Unmarshal(n.Attrs[1:], entity); err != nil {
		return &store.Error{Op: "read", Kind: store.KindCorrupt, Resource: n.Name, Err: err}
	}
	return nil
}
