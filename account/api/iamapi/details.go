package iamapi

import (
	"maps"
	"slices"
	"sync"
)

type detailsInput struct {
	Filter []string `valid:"max=5,enum=User|Role|Group|LocalManagedPolicy|AWSManagedPolicy"`
	paging
}

func (in *detailsInput) kinds() []*kind {
	all := map[string]*kind{"User": users, "Role": roles, "Group": groups, "LocalManagedPolicy": policies, "AWSManagedPolicy": builtIn}
	maps.DeleteFunc(all, func(name string, _ *kind) bool { return len(in.Filter) > 0 && !slices.Contains(in.Filter, name) })
	return slices.Collect(maps.Values(all))
}

type userDetail struct {
	userView
	UserPolicyList          []inlineView `query:",omitempty"`
	GroupList               []string
	AttachedManagedPolicies []attachedView
}

type groupDetail struct {
	groupView
	GroupPolicyList         []inlineView
	AttachedManagedPolicies []attachedView
}

type roleDetail struct {
	roleView
	InstanceProfileList     []profileView
	RolePolicyList          []inlineView
	AttachedManagedPolicies []attachedView
}

type policyDetail struct {
	policyView
	PolicyVersionList []versionView
}

type detailsOutput struct {
	UserDetailList  []userDetail
	GroupDetailList []groupDetail
	RoleDetailList  []roleDetail
	Policies        []policyDetail
	paged
}

// getAccountAuthorizationDetails shows of the built-in policies those that the account uses.
func getAccountAuthorizationDetails(c *call, in *detailsInput) (*detailsOutput, error) {
	if err := c.authorize("*", nil); err != nil {
		return nil, err
	}
	d := details{
		call: c, used: sync.OnceValue(c.usages),
		groups:   sync.OnceValue(func() []*entity { return slices.Collect(c.all(groups)) }),
		profiles: sync.OnceValue(func() []*entity { return slices.Collect(c.all(profiles)) }),
	}
	short := paging{in.Marker, new(min(in.limit(), defaultItems))} // each may have 100 KB of documents
	wanted := where(c.after(in.Marker, in.kinds()...), func(e *entity) bool { return e.kind != builtIn || d.used()[e.arn] != usage{} })
	found, end := page(short, wanted, (*entity).key, itself)
	for _, e := range found {
		d.add(e)
	}
	d.out.paged = end
	return &d.out, nil
}

// details is a page while it is put together. It reads what its entities refer to at most once.
type details struct {
	*call
	used             func() map[string]usage
	groups, profiles func() []*entity
	out              detailsOutput
}

func (d *details) add(e *entity) {
	switch out := &d.out; e.kind {
	case users:
		u := userDetail{userView: wholeUser(e), UserPolicyList: e.inlineViews(), AttachedManagedPolicies: e.attachedUnder("/")}
		for _, g := range d.groups() {
			if g.hasMember(e) {
				u.GroupList = append(u.GroupList, g.Name)
			}
		}
		out.UserDetailList = append(out.UserDetailList, u)
	case groups:
		out.GroupDetailList = append(out.GroupDetailList, groupDetail{groupSummary(e), e.inlineViews(), e.attachedUnder("/")})
	case roles:
		r := roleDetail{roleView: wholeRole(e), RolePolicyList: e.inlineViews(), AttachedManagedPolicies: e.attachedUnder("/")}
		for p := range where(slices.Values(d.profiles()), e.isIn) {
			r.InstanceProfileList = append(r.InstanceProfileList, d.profileSummary(p))
		}
		out.RoleDetailList = append(out.RoleDetailList, r)
	default:
		p := policyDetail{policyView: wholePolicy(e, d.used()[e.arn]).Policy}
		for _, v := range newestFirst(e.policy) {
			p.PolicyVersionList = append(p.PolicyVersionList, wholeVersion(e.policy, v))
		}
		out.Policies = append(out.Policies, p)
	}
}

func (e *entity) inlineViews() (views []inlineView) {
	for _, name := range e.inlineNames() {
		views = append(views, inlineView{name, escape(e.Inline[name])})
	}
	return views
}
