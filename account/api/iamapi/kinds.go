package iamapi

import (
	"cmp"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/store"
)

// The limits of an account, beside those of its kinds. Sizes are characters of documents without
// the white space between their tokens.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html
const (
	maxManagedSize    = 6144
	maxTrustSize      = 4096
	maxVersions       = 5
	maxAttached       = 10
	maxGroupsOfUser   = 10
	maxKeysOfUser     = 2
	maxDevicesOfUser  = 8
	maxTags           = 50
	defaultMaxSession = time.Hour
)

// kind is a type of entities.
type kind struct {
	row       store.NameKind
	word      string // in ARNs
	title     string // in the names of operations
	parameter string // that names one in a request
	idPrefix  string
	quota     string // AWS's name of max
	max       int    // in an account
	maxInline int    // the size of all inline policies of one
}

var (
	users    = &kind{store.NameUser, "user", "User", "userName", "AIDA", "UsersPerAccount", 5000, 2048}
	groups   = &kind{store.NameGroup, "group", "Group", "groupName", "AGPA", "GroupsPerAccount", 300, 5120}
	roles    = &kind{store.NameRole, "role", "Role", "roleName", "AROA", "RolesPerAccount", 1000, 10240}
	policies = &kind{store.NamePolicy, "policy", "Policy", "policyArn", "ANPA", "PoliciesPerAccount", 1500, 0}
	profiles = &kind{store.NameInstanceProfile, "instance-profile", "InstanceProfile", "instanceProfileName", "AIPA", "InstanceProfilesPerAccount", 1000, 0}
	devices  = &kind{store.NameDevice, "mfa", "MFADevice", "serialNumber", "AMFA", "MFADevicesPerAccount", 5000, 0}

	// builtIn are the policies of package managed. They have no rows.
	builtIn = &kind{word: "aws"}
)

// limit returns how many entities of a kind the account may have.
func (c *call) limit(k *kind) int {
	if quota := iam.QuotaOf(c.account).Users; quota > 0 && (k == users || k == devices) {
		return int(quota)
	}
	return k.max
}

// keyLimit returns how many access keys each user may have.
func (c *call) keyLimit() int { return cmp.Or(int(iam.QuotaOf(c.account).AccessKeys), maxKeysOfUser) }

// entity is one of any kind, as it was read or is to be written.
type entity struct {
	*iam.Entity
	*iam.Permissions // of a user, group or role

	// The one of its kind is set, and the two above point into it.
	user    *iam.User
	role    *iam.Role
	policy  *iam.Policy
	profile *iam.InstanceProfile
	device  *iam.DeviceRow
	value   any

	kind   *kind
	arn    string
	stored store.Name
}

// blank returns an empty entity.
func (k *kind) blank() *entity {
	e := &entity{kind: k}
	switch k {
	case users:
		u := &iam.User{}
		e.value, e.user, e.Entity, e.Permissions = u, u, &u.Entity, &u.Permissions
	case groups:
		g := &iam.Group{}
		e.value, e.Entity, e.Permissions = g, &g.Entity, &g.Permissions
	case roles:
		r := &iam.Role{}
		e.value, e.role, e.Entity, e.Permissions = r, r, &r.Entity, &r.Permissions
	case policies, builtIn:
		p := &iam.Policy{}
		e.value, e.policy, e.Entity = p, p, &p.Entity
	case profiles:
		p := &iam.InstanceProfile{}
		e.value, e.profile, e.Entity = p, p, &p.Entity
	case devices:
		d := &iam.DeviceRow{}
		e.value, e.device, e.Entity = d, d, &d.Entity
	}
	return e
}

// key orders the entities of all kinds, and is the marker of a page that ends with this one.
func (e *entity) key() string { return e.kind.word + "/" + strings.ToLower(e.Name) }

// builtInPolicies returns them in the order of their keys. They must not be changed.
var builtInPolicies = sync.OnceValue(func() (all []*entity) {
	written := time.Date(2026, time.December, 1, 0, 0, 0, 0, time.UTC)
	for _, p := range managed.All() {
		e := builtIn.blank()
		e.arn, *e.policy = p.ARN(), iam.Policy{
			Entity: iam.Entity{ID: p.ID(), Name: p.Name, Path: p.Path, Created: written}, Description: p.Description,
			Versions: []iam.PolicyVersion{{ID: "v1", Document: p.Document(), Created: written}}, Default: "v1",
		}
		all = append(all, e)
	}
	return sorted(all)
})
