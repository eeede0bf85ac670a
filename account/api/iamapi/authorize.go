package iamapi

import (
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
)

// The condition keys of IAM's own.
// Source: https://docs.aws.amazon.com/service-authorization/latest/reference/list_awsidentityandaccessmanagementiam.html
const (
	keyBoundary = "iam:PermissionsBoundary"
	keyPolicy   = "iam:PolicyARN"
	keyPassedTo = "iam:PassedToService"
)

// withBoundary are the operations for which keyBoundary is the boundary that their user or role has.
// For those that give it one, it is the new one.
var withBoundary = strings.Fields(`
	AttachUserPolicy DetachUserPolicy PutUserPolicy DeleteUserPolicy DeleteUserPermissionsBoundary
	AttachRolePolicy DetachRolePolicy PutRolePolicy DeleteRolePolicy DeleteRolePermissionsBoundary
	GetRole UpdateRole UpdateRoleDescription UpdateAssumeRolePolicy DeleteRole`)

// subject names the entity of an operation that several kinds have. The kind says which field counts.
type subject struct {
	UserName            string `valid:"max=128" pattern:"[\\w+=,.@-]+"`
	GroupName           string `valid:"max=128" pattern:"[\\w+=,.@-]+"`
	RoleName            string `valid:"max=64" pattern:"[\\w+=,.@-]+"`
	InstanceProfileName string `valid:"max=128" pattern:"[\\w+=,.@-]+"`
	PolicyArn           string `valid:"min=20,max=2048" pattern:"[!-~]+"`
	SerialNumber        string `valid:"min=9,max=1024" pattern:"[!-~]+"`
}

// field returns the one that names an entity of a kind.
func (s *subject) field(k *kind) *string {
	return map[*kind]*string{
		users: &s.UserName, groups: &s.GroupName, roles: &s.RoleName,
		profiles: &s.InstanceProfileName, policies: &s.PolicyArn, devices: &s.SerialNumber,
	}[k]
}

// open returns the entity that the operation is about, if the caller may do the operation to it.
// The decision is made by the entity's own ARN, however the request spells its name. keys are
// the request's own condition keys, and may be nil.
func (c *call) open(k *kind, s *subject, keys iam.Keys) (*entity, error) {
	name := *s.field(k)
	if name == "" {
		return nil, k.required()
	}
	e, arn, all := c.find(k, name), name, iam.Keys{}
	if e != nil {
		arn, all = e.arn, c.keysOf(e)
	} else if !k.goesByARN() {
		arn = c.arn(k, "/"+name)
	}
	maps.Copy(all, keys)
	if err := c.authorize(arn, all); err != nil {
		return nil, err
	}
	if e == nil {
		return nil, k.missing(name)
	}
	return e, nil
}

// edit is open for an operation that changes or deletes the entity.
func (c *call) edit(k *kind, s *subject, keys iam.Keys) (*entity, error) {
	e, err := c.open(k, s, keys)
	if err == nil && e.kind == builtIn {
		return nil, accessDenied("The policy %s is built in and cannot be changed. Make a copy of your own.", e.arn)
	}
	return e, err
}

// other returns a second entity that the request names, which is not the operation's resource.
func (c *call) other(k *kind, s *subject) (*entity, error) {
	name := *s.field(k)
	if name == "" {
		return nil, k.required()
	}
	if e := c.find(k, name); e != nil {
		return e, nil
	}
	return nil, k.missing(name)
}

func (k *kind) required() error {
	return invalidRequest("1 validation error detected: Value at '%s' failed to satisfy constraint: Member must not be null", k.parameter)
}

func (k *kind) missing(name string) error {
	if k.goesByARN() {
		return noSuchEntity("%s %s does not exist.", k.title, name)
	}
	return noSuchEntity("The %s with name %s cannot be found.", strings.ReplaceAll(k.word, "-", " "), name)
}

// keysOf returns the condition keys that an entity gives the operation.
func (c *call) keysOf(e *entity) iam.Keys {
	keys := iam.Keys{}.ResourceTags(e.Tags, "iam")
	if e.Permissions != nil && slices.Contains(withBoundary, c.Operation) {
		keys.Set(keyBoundary, e.Boundary)
	}
	return keys
}

// arn returns the ARN of what a kind has at a path.
func (c *call) arn(k *kind, path string) string {
	return "arn:aws:iam::" + c.accountID + ":" + k.word + path
}

// canonical returns the ARN of a policy as the policy has it, so that a condition on it cannot
// be evaded by another spelling; that of one that does not exist as it is.
func (c *call) canonical(policyARN string) (arn string, exists bool) {
	if p := c.byARN(policies, policyARN); p != nil {
		return p.arn, true
	}
	return policyARN, false
}

// creation is what the requests that make entities have in common.
type creation struct {
	Path string `valid:"max=512" pattern:"/|/[!-~]+/"`
	Tags []tag  `valid:"max=50"`
}

// create returns a draft with its tags and its boundary ("": none), if the caller may make it.
func (c *call) create(k *kind, name string, in creation, boundary string) (e *entity, err error) {
	e = c.draft(k, in.Path, name)
	if e.Tags, err = tagMap(in.Tags); err != nil {
		return nil, err
	}
	arn, exists := c.canonical(boundary)
	keys := iam.Keys{}.RequestTags(e.Tags).ResourceTags(e.Tags, "iam").Set(keyBoundary, arn)
	if err = c.authorize(e.arn, keys); err == nil && len(e.Tags) > 0 {
		err = c.authorizeAlso("Tag"+k.title, e.arn, keys)
	}
	switch {
	case err != nil:
		return nil, err
	case exists:
		e.Boundary = arn
	case boundary != "":
		return nil, policies.missing(boundary)
	}
	return e, nil
}

// openOwner is open for operations on credentials, which are about the caller unless the request
// names a user. The result is nil for the account's root.
func (c *call) openOwner(s *subject) (*entity, error) {
	switch p := c.Who.Principal; {
	case s.UserName != "":
		return c.open(users, s, nil)
	case p == nil:
		return nil, c.authorize(iam.RootARN(c.accountID), nil)
	case p.Type == iam.TypeUser:
		u, err := c.open(users, &subject{UserName: p.Issuer.Name}, nil)
		if err == nil && u.ID != p.ID {
			return nil, users.missing(p.Issuer.Name)
		}
		return u, err
	}
	return nil, invalidRequest("Must specify userName when calling with non-User credentials")
}

// idOf returns the id of a user, which is empty for the account's root.
func idOf(owner *entity) string {
	if owner == nil {
		return ""
	}
	return owner.ID
}
