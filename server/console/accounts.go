package console

import (
	"cmp"
	"fmt"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

var toAccounts = link("Accounts", "/accounts")

func toAccount(name string) ui.Link { return link(name, under("/accounts", name)) }

func listAccounts(v *visit) (*ui.Page, error) {
	all, err := v.Admin.ListAccounts(v.ctx)
	table := ui.NewTable(nil, "Name", "ID", "Created")
	shown, body := rows(v, table, all, func(a client.Account) string { return a.Name + " " + a.AccountID })
	for _, a := range shown {
		table.Add([]any{toAccount(a.Name), when(a.Removing, ui.Muted("Being deleted"))}, ui.Code(a.AccountID), a.Created)
	}
	return &ui.Page{Title: "Access", Tabs: v.tabs(accessTabs), Actions: []ui.Link{primary("Create an account", "/new/account")}, Body: ui.Card{Body: []any{
		ui.Muted("An account is a tenant. It has its own users, buckets, volumes and filesystems, and sees nothing of the others."), body,
	}}}, err
}

// quotaLimit is one limit of a quota.
type quotaLimit struct {
	flag, label string
	bytes       bool
	of          func(*client.Quota) int64
	set         func(*client.QuotaUpdate) **int64
}

var quotaLimits = []quotaLimit{
	{"bytes", "Bytes in buckets", true, func(q *client.Quota) int64 { return q.Bytes }, func(u *client.QuotaUpdate) **int64 { return &u.Bytes }},
	{"objects", "Objects", false, func(q *client.Quota) int64 { return q.Objects }, func(u *client.QuotaUpdate) **int64 { return &u.Objects }},
	{"buckets", "Buckets", false, func(q *client.Quota) int64 { return q.Buckets }, func(u *client.QuotaUpdate) **int64 { return &u.Buckets }},
	{"volumes", "Volumes", false, func(q *client.Quota) int64 { return q.Volumes }, func(u *client.QuotaUpdate) **int64 { return &u.Volumes }},
	{"volume-bytes", "Size of volumes", true, func(q *client.Quota) int64 { return q.VolumeBytes }, func(u *client.QuotaUpdate) **int64 { return &u.VolumeBytes }},
	{"filesystems", "Filesystems", false, func(q *client.Quota) int64 { return q.Filesystems }, func(u *client.QuotaUpdate) **int64 { return &u.Filesystems }},
	{"file-bytes", "Bytes in filesystems", true, func(q *client.Quota) int64 { return q.FileBytes }, func(u *client.QuotaUpdate) **int64 { return &u.FileBytes }},
}

func (l quotaLimit) format(n int64) string { return cmp.Or(when(l.bytes, ui.Bytes(n)), ui.Count(n)) }

func (l quotaLimit) exact(n int64) string {
	return cmp.Or(when(l.bytes, exactSize(n)), when(n != 0, fmt.Sprint(n)))
}

func showAccount(v *visit) (*ui.Page, error) {
	name := v.part("account")
	quota, err := v.Admin.GetQuota(v.ctx, name)
	if err != nil {
		return nil, err
	}
	at := toAccount(name).URL
	return &ui.Page{Title: name, Trail: []ui.Link{toAccounts}, Actions: []ui.Link{danger("Delete", at+"/delete")}, Body: v.cards(
		card{title: "Usage and quota", actions: []ui.Link{link("Change the quota", at+"/quota")}, load: func() (any, error) {
			return v.usageOf(name, quota)
		}},
		card{title: "Access keys", actions: []ui.Link{link("Create a root key", at+"/keys/new")}, hidden: !keyListers(v, target{parts: map[string]string{"account": name}}), load: func() (any, error) {
			keys, err := v.Admin.ListAccessKeys(v.ctx, name)
			table := ui.NewTable("None. The account needs a key before anybody can use it.", "Access key ID", "Owner", "State", "Created", "Last used", "")
			shown, next := paginate(v, keys)
			for _, k := range shown {
				used := any("Never")
				if k.LastUsedHidden {
					used = "Unknown"
				}
				if !k.LastUsed.IsZero() {
					used = k.LastUsed
				}
				table.Add(ui.Code(k.ID), k.Owner, badge(cmp.Or(when(k.Inactive, "Inactive"), "Active")), k.Created, used, buttons(k.ID, danger("Delete", href(at+"/keys/delete", "id", k.ID))))
			}
			return []any{table, next}, err
		}},
	)}, nil
}

func (v *visit) usageOf(name string, quota *client.Quota) (any, error) {
	used, err := v.Admin.AccountUsage(v.ctx, name)
	if err != nil {
		return nil, err
	}
	quota.Buckets = cmp.Or(quota.Buckets, iam.DefaultBuckets)
	table := ui.NewTable(nil, "Resource", ">Used", ">Quota", "Share")
	for _, l := range quotaLimits {
		limit := l.of(quota)
		table.Add(l.label, l.format(l.of(used)), cmp.Or(when(limit > 0, l.format(limit)), "None"), when(limit > 0, ui.Meter(l.label, float64(l.of(used)), float64(limit))))
	}
	return table, nil
}

func showOwnUsage(v *visit) (*ui.Page, error) {
	quota, err := v.Admin.GetQuota(v.ctx, v.who.DisplayName)
	if err != nil {
		return nil, err
	}
	table, err := v.usageOf(v.who.DisplayName, quota)
	return &ui.Page{Title: "Usage", Body: ui.Card{Title: "Account " + v.who.DisplayName, Body: []any{table, ui.Muted("The cluster’s operator sets the quotas.")}}}, err
}

func createAccount(v *visit) (*action, error) {
	return &action{title: "Create an account", back: toAccounts, fields: []ui.Field{needed("name", "Name", "")}, plan: func(in *input) step {
		name := in.required("name")
		return step{
			command: sh("cairn account create", name), done: "Created the account " + name + ". Create a root key for it next.", next: to(toAccount(name).URL),
			run: func() error { return failure(v.Admin.CreateAccount(v.ctx, name)) },
		}
	}}, nil
}

func changeQuota(v *visit) (*action, error) {
	name := v.part("account")
	now, err := v.Admin.GetQuota(v.ctx, name)
	if err != nil {
		return nil, err
	}
	a := &action{title: "Quota", submit: "Save", back: toAccount(name), intro: ui.P("Sizes are written like 10 TiB. An empty field means no quota, or a million buckets.")}
	for _, l := range quotaLimits {
		a.fields = append(a.fields, filled(line(l.flag, l.label, ""), l.exact(l.of(now))))
	}
	a.plan = func(in *input) step {
		var update client.QuotaUpdate
		var flags []string
		for _, l := range quotaLimits {
			read := in.count
			if l.bytes {
				read = in.size
			}
			if n := read(l.flag); n != l.of(now) {
				*l.set(&update), flags = &n, append(flags, "--"+l.flag, cmp.Or(l.exact(n), "0"))
			}
		}
		return step{command: sh("cairn account quota", name, flags), done: "Saved the quota.", run: func() error { return failure(v.Admin.UpdateQuota(v.ctx, name, update)) }}
	}
	return a, nil
}

func deleteAccount(v *visit) (*action, error) {
	name := v.part("account")
	return &action{
		title: "Delete the account", back: toAccount(name), name: name, intro: ui.P("The account must have no buckets, filesystems or targets."),
		loss: "Its users, groups, roles, policies and access keys are lost.",
		plan: fixed(step{command: sh("cairn account delete", name), done: "Deleted the account.", next: to("/accounts"), run: func() error { return v.Admin.DeleteAccount(v.ctx, name) }}),
	}, nil
}
