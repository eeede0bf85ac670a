package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// principal is a user, group or role. IAM's actions on them differ only in the kind.
type principal struct {
	*visit
	kind, name string // kind is "User", "Group" or "Role"
}

var principalKinds = map[string]string{"users": "User", "groups": "Group", "roles": "Role"}

func (v *visit) principal() (principal, error) {
	p := principal{v, principalKinds[strings.Split(v.r.URL.Path, "/")[2]], v.part("name")}
	return p, when(p.kind == "", notFound("The page"))
}

func (p principal) word() string  { return strings.ToLower(p.kind) }
func (p principal) list() ui.Link { return link(p.kind+"s", "/access/"+p.word()+"s") }
func (p principal) link() ui.Link { return link(p.name, under(p.list().URL, p.name)) }

// params names the principal, and adds pairs of name and value.
func (p principal) params(more ...string) backend.Params {
	params := backend.Params{p.kind + "Name": p.name}
	for pair := range slices.Chunk(more, 2) {
		params[pair[0]] = pair[1]
	}
	return params
}

func listPrincipals(v *visit) (*ui.Page, error) {
	p, err := v.principal()
	if err != nil {
		return nil, err
	}
	create := primary("Create a "+p.word(), "/new/"+p.word())
	return &ui.Page{Title: "Access", Tabs: v.tabs(accessTabs), Actions: []ui.Link{create}, Body: v.cards(card{load: func() (any, error) {
		found, err := v.iamAll("List"+p.kind+"s", backend.Params{})
		table := ui.NewTable(empty("No "+p.word()+"s yet. "+map[string]string{
			"User":  "Give each person and application a user, with only the access that it needs.",
			"Group": "A group gives the same policies to several users.",
			"Role":  "A role gives temporary access to users, to people who use single sign-on, and to replication.",
		}[p.kind], create), "Name", "ARN", "Created")
		shown, body := rows(v, table, slices.Concat(found.Users, found.Groups, found.Roles), func(e iamEntity) string { return lastPart(e.Arn) })
		for _, e := range shown {
			p.name = cmp.Or(e.UserName, e.GroupName, e.RoleName)
			table.Add(p.link(), ui.Code(e.Arn), e.CreateDate)
		}
		return body, err
	}})}, nil
}

func showPrincipal(v *visit) (*ui.Page, error) {
	p, err := v.principal()
	if err != nil {
		return nil, err
	}
	found, err := v.iamAll("Get"+p.kind, p.params())
	if err != nil {
		return nil, err
	}
	at := p.link().URL
	e := found.principal(p.kind)
	cards := []card{{title: "Policies", load: p.showPolicies, actions: []ui.Link{link("Attach a policy", at+"/attach"), link("Write an inline policy", at+"/inline")}}}
	switch p.kind {
	case "User":
		cards = append(cards,
			card{title: "Access keys", actions: []ui.Link{link("Create a key", at+"/keys/new")}, load: p.showKeys},
			card{title: "Groups", actions: []ui.Link{p.toJoin()}, load: p.showGroups})
	case "Group":
		cards = append(cards, card{title: "Members", load: func() (any, error) {
			members := ui.NewTable("None. Add a user to the group on that user’s page.", "User")
			for _, u := range found.Users {
				members.Add(principal{v, "User", u.UserName}.link())
			}
			return members, nil
		}})
	case "Role":
		cards = append(cards, card{title: "Who may assume it", actions: buttons("the trust policy", link("Edit", at+"/trust")), load: func() (any, error) {
			return ui.Block("Trust policy", readable(e.AssumeRolePolicyDocument)), nil
		}})
	}
	return &ui.Page{
		Title: p.name, Trail: []ui.Link{p.list()},
		Actions: append(when(p.kind != "Group", []ui.Link{link("Test its access", href("/explain", "as", e.Arn))}), danger("Delete", at+"/delete")),
		Body:    []any{ui.Facts("ARN", ui.Code(e.Arn), "Created", e.CreateDate), v.cards(cards...)},
	}, nil
}

// toJoin links to the next step of adding the user to a group.
func (p principal) toJoin() ui.Link {
	join := link("Add to a group", p.link().URL+"/groups/join")
	if !p.Offers(join.URL) {
		return join
	}
	found, err := p.iam("ListGroups", backend.Params{"MaxItems": "1"})
	if err == nil && len(found.Groups) == 0 {
		return link("Create a group", "/new/group")
	}
	return join
}

// policies returns the principal's attached and inline policies.
func (p principal) policies() (attached []iamEntity, inline []string, err error) {
	managed, errAttached := p.iamAll("ListAttached"+p.kind+"Policies", p.params())
	own, errInline := p.iamAll("List"+p.kind+"Policies", p.params())
	return managed.Attached, own.Inline, cmp.Or(errAttached, errInline)
}

func (p principal) showPolicies() (any, error) {
	attached, inline, err := p.policies()
	at := p.link().URL
	table := ui.NewTable("None of its own.", "Policy", "Kind", "")
	for _, a := range attached {
		table.Add(link(a.PolicyName, href("/policies/policy", "arn", a.PolicyArn)), "Managed", buttons(a.PolicyName, link("Detach", href(at+"/detach", "arn", a.PolicyArn))))
	}
	for _, name := range inline {
		table.Add(link(name, href(at+"/inline", "policy", name)), "Inline", buttons(name, danger("Delete", href(at+"/inline/delete", "policy", name))))
	}
	return table, err
}

func (p principal) showKeys() (any, error) {
	found, err := p.iamAll("ListAccessKeys", p.params())
	at := p.link().URL
	table := ui.NewTable("None. The user needs a key to sign in here, and for any client.", "Access key ID", "Owner", "State", "Created", "Last used", "")
	for _, k := range found.Keys {
		used := any("Never")
		if use, err := p.iam("GetAccessKeyLastUsed", backend.Params{"AccessKeyId": k.AccessKeyId}); err != nil {
			used = "Unknown"
		} else if !use.LastUsed.IsZero() {
			used = use.LastUsed
		}
		change := link("Deactivate", href(at+"/keys/state", "id", k.AccessKeyId))
		if k.Status != "Active" {
			change = link("Activate", href(at+"/keys/state", "id", k.AccessKeyId, "active", "on"))
		}
		table.Add(ui.Code(k.AccessKeyId), "user/"+p.name, badge(k.Status), k.CreateDate, used, buttons(k.AccessKeyId, change, danger("Delete", href(at+"/keys/delete", "id", k.AccessKeyId))))
	}
	return table, err
}

func (p principal) showGroups() (any, error) {
	found, err := p.iamAll("ListGroupsForUser", p.params())
	table := ui.NewTable("The user is in no group.", "Group", "")
	for _, g := range found.Groups {
		table.Add(principal{p.visit, "Group", g.GroupName}.link(), buttons(g.GroupName, link("Leave", href(p.link().URL+"/groups/leave", "group", g.GroupName))))
	}
	return table, err
}
