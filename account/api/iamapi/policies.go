package iamapi

import (
	"cmp"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
)

// usage is how many users, groups and roles have a policy.
type usage struct{ AttachmentCount, PermissionsBoundaryUsageCount int }

// usages counts them, by the ARNs of the policies.
func (c *call) usages() map[string]usage {
	all := map[string]usage{}
	for e := range c.all(users, groups, roles) {
		for _, arn := range e.Attached {
			all[arn] = usage{all[arn].AttachmentCount + 1, all[arn].PermissionsBoundaryUsageCount}
		}
		if arn := e.Boundary; arn != "" {
			all[arn] = usage{all[arn].AttachmentCount, all[arn].PermissionsBoundaryUsageCount + 1}
		}
	}
	return all
}

// The values of PolicyUsageFilter.
const (
	asPolicy   = "PermissionsPolicy"
	asBoundary = "PermissionsBoundary"
)

type policyView struct {
	PolicyName, PolicyId string
	common
	usage
	DefaultVersionId string
	IsAttachable     bool
	Description      string
	UpdateDate       time.Time
}

func policySummary(p *entity, u usage) policyView {
	return policyView{
		PolicyName: p.Name, PolicyId: p.ID, common: p.common(), usage: u, DefaultVersionId: p.policy.Default,
		IsAttachable: true, UpdateDate: p.policy.Versions[len(p.policy.Versions)-1].Created,
	}
}

type policyOutput struct{ Policy policyView }

func wholePolicy(p *entity, u usage) *policyOutput {
	v := policySummary(p, u)
	v.Description, v.Tags = p.policy.Description, tagList(p.Tags)
	return &policyOutput{v}
}

type createPolicyInput struct {
	PolicyName     string `valid:"required,max=128" pattern:"[\\w+=,.@-]+"`
	PolicyDocument string `valid:"required,max=131072"`
	Description    string `valid:"max=1000"`
	creation
}

func createPolicy(c *call, in *createPolicyInput) (*policyOutput, error) {
	p, err := c.create(policies, in.PolicyName, in.creation, "")
	if err != nil {
		return nil, err
	}
	v, err := c.addVersion(p.policy, in.PolicyDocument)
	if err != nil {
		return nil, err
	}
	p.policy.Description, p.policy.Default = in.Description, v.ID
	return wholePolicy(p, usage{}), c.add(p)
}

func getPolicy(c *call, p *entity, _ *subject) (*policyOutput, error) {
	return wholePolicy(p, c.usages()[p.arn]), nil
}

type listPoliciesInput struct {
	Scope             string `valid:"enum=All|AWS|Local"`
	OnlyAttached      bool
	PolicyUsageFilter string `valid:"enum=PermissionsPolicy|PermissionsBoundary"`
	listing
}

func (in *listPoliciesInput) wants(u usage) bool {
	switch in.PolicyUsageFilter {
	case asPolicy:
		return u.AttachmentCount > 0
	case asBoundary:
		return u.PermissionsBoundaryUsageCount > 0
	}
	return !in.OnlyAttached || u != usage{}
}

type policiesOutput struct {
	Policies []policyView
	paged
}

func listPolicies(c *call, in *listPoliciesInput) (*policiesOutput, error) {
	if err := c.authorize(c.arn(policies, cmp.Or(in.PathPrefix, "/")), nil); err != nil {
		return nil, err
	}
	kinds := map[string][]*kind{"All": {builtIn, policies}, "AWS": {builtIn}, "Local": {policies}}[cmp.Or(in.Scope, "All")]
	used := c.usages()
	wanted := where(c.after(in.Marker, kinds...), func(p *entity) bool { return in.has(p) && in.wants(used[p.arn]) })
	views, end := page(in.paging, wanted, (*entity).key, func(p *entity) policyView { return policySummary(p, used[p.arn]) })
	return &policiesOutput{views, end}, nil
}

func deletePolicy(c *call, p *entity, _ *subject) (*none, error) {
	switch {
	case c.usages()[p.arn] != usage{}:
		return nil, deleteConflict("Cannot delete a policy attached to entities.")
	case len(p.policy.Versions) > 1:
		return nil, deleteConflict("This policy has more than one version. Before you delete a policy, you must delete the policy's versions. The default version is deleted with the policy.")
	}
	c.remove(p)
	return nil, nil
}

type listEntitiesInput struct {
	subject
	EntityFilter      string `valid:"enum=User|Role|Group|LocalManagedPolicy|AWSManagedPolicy"`
	PolicyUsageFilter string `valid:"enum=PermissionsPolicy|PermissionsBoundary"`
	listing
}

func (in *listEntitiesInput) wants(e *iam.Permissions, arn string) bool {
	return in.PolicyUsageFilter != asBoundary && slices.Contains(e.Attached, arn) || in.PolicyUsageFilter != asPolicy && e.Boundary == arn
}

type (
	userOfPolicy  struct{ UserName, UserId string }
	groupOfPolicy struct{ GroupName, GroupId string }
	roleOfPolicy  struct{ RoleName, RoleId string }
)

type entitiesOutput struct {
	PolicyUsers  []userOfPolicy
	PolicyGroups []groupOfPolicy
	PolicyRoles  []roleOfPolicy
	paged
}

func listEntitiesForPolicy(c *call, p *entity, in *listEntitiesInput) (*entitiesOutput, error) {
	kinds := slices.DeleteFunc([]*kind{users, groups, roles}, func(k *kind) bool { return in.EntityFilter != "" && in.EntityFilter != k.title })
	wanted := where(c.after(in.Marker, kinds...), func(e *entity) bool { return in.has(e) && in.wants(e.Permissions, p.arn) })
	found, end := page(in.paging, wanted, (*entity).key, itself)
	out := &entitiesOutput{paged: end}
	for _, e := range found {
		switch e.kind {
		case users:
			out.PolicyUsers = append(out.PolicyUsers, userOfPolicy{e.Name, e.ID})
		case groups:
			out.PolicyGroups = append(out.PolicyGroups, groupOfPolicy{e.Name, e.ID})
		case roles:
			out.PolicyRoles = append(out.PolicyRoles, roleOfPolicy{e.Name, e.ID})
		}
	}
	return out, nil
}
