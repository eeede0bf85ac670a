package console

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// target is where a link leads.
type target struct {
	parts map[string]string // the wildcards of its route
	query url.Values
}

// offer reports whether a user can use a route. It chooses what to show, and permits nothing.
type offer func(*visit, target) bool

// Offers implements [ui.Viewer].
func (v *visit) Offers(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	_, pattern := v.console.links.Handler(&http.Request{URL: u})
	route, known := v.console.routes[pattern]
	switch {
	case !known:
		return true
	case route.Operator && !v.operator:
		return false
	case route.offer == nil:
		return true
	}
	t := target{map[string]string{}, u.Query()}
	wildcards := strings.Split(pattern, "/")
	for i, value := range strings.SplitN(u.Path, "/", len(wildcards)) {
		if strings.HasPrefix(wildcards[i], "{") {
			t.parts[strings.Trim(wildcards[i], "{}")] = value
		}
	}
	offered, known := v.offers.Load(address)
	if !known {
		offered = route.offer(v, t)
		v.offers.Store(address, offered)
	}
	return offered.(bool)
}

// offered returns the links that the user can use.
func (v *visit) offered(all ...ui.Link) []ui.Link {
	return slices.DeleteFunc(all, func(l ui.Link) bool { return !v.Offers(l.URL) })
}

// to has the route's links shown only to some users.
func (r Route) to(users ...offer) Route {
	r.offer = func(v *visit, t target) bool {
		return slices.ContainsFunc(users, func(o offer) bool { return o(v, t) })
	}
	return r
}

func operators(v *visit, _ target) bool { return v.operator }

// tenants is for the way that a page takes if the admin API is not open to its user.
func tenants(o offer) offer {
	return func(v *visit, t target) bool { return !v.operator && o(v, t) }
}

// each returns the offer to those who pass a test for all the actions.
func each(actions []string, test func(v *visit, t target, action string) bool) offer {
	return func(v *visit, t target) bool {
		return !slices.ContainsFunc(actions, func(action string) bool { return !test(v, t, action) })
	}
}

// holders have the actions on some resource. In an action, % stands for the route's kind of principal.
func holders(actions ...string) offer {
	return each(actions, func(v *visit, t target, action string) bool {
		return v.could(strings.ReplaceAll(action, "%", principalKinds[t.parts["kind"]]))
	})
}

// asks is offered to those whom a dry run of the route's own call does not refuse.
func asks(call func(ctx context.Context, v *visit, t target) error) offer {
	return func(v *visit, t target) bool {
		return statusOf(call(caller.WithDryRun(v.ctx, true), v, t)) != http.StatusForbidden
	}
}

// asksAdmin is [asks] for a call of the admin API without arguments.
func asksAdmin[R any](call func(*client.Client, context.Context) (R, error)) offer {
	return asks(func(ctx context.Context, v *visit, _ target) error { return failure(call(v.Admin, ctx)) })
}

// asksWith is [asksAdmin] with an argument that the decision does not depend on.
func asksWith[A, R any](call func(*client.Client, context.Context, A) (R, error), argument A) offer {
	return asks(func(ctx context.Context, v *visit, _ target) error { return failure(call(v.Admin, ctx, argument)) })
}

// asksOn is [asksAdmin] with a wildcard of the route as its argument.
func asksOn[R any](part string, call func(*client.Client, context.Context, string) (R, error)) offer {
	return asks(func(ctx context.Context, v *visit, t target) error { return failure(call(v.Admin, ctx, t.parts[part])) })
}

// asksOnWith is [asksOn] with a further argument.
func asksOnWith[A, R any](part string, call func(*client.Client, context.Context, string, A) (R, error), argument A) offer {
	return asks(func(ctx context.Context, v *visit, t target) error {
		return failure(call(v.Admin, ctx, t.parts[part], argument))
	})
}

// formKeys are the condition keys that the forms of volumes and filesystems set.
var formKeys = []string{
	"ec2:volumesize", "ec2:volumetype", "ec2:volumeiops", "ec2:encrypted", "ec2:availabilityzone", efs + "encrypted", "aws:requesttag", "aws:tagkeys",
}

// byInput is offered to those for whom an action depends on what they enter, which a dry run cannot know.
func byInput(action string) offer {
	return func(v *visit, _ target) bool { return v.tests(action, formKeys...) && v.could(action) }
}

func onBucket(actions ...string) offer {
	return each(actions, func(v *visit, t target, action string) bool {
		return v.may("s3:"+action, bucketARN(t.parts["bucket"]), "s3:prefix=")
	})
}

// onObjects is about the link's object, or without one about those of its folder.
func onObjects(actions ...string) offer {
	return each(actions, func(v *visit, t target, action string) bool {
		key := cmp.Or(t.query.Get("key"), t.query.Get("prefix")+decoded(new(t.query.Get("item"))))
		if !t.query.Has("key") && (key == "" || isFolder(key)) {
			return v.mayInFolder(t.parts["bucket"], key, "s3:"+action)
		}
		return object{v, t.parts["bucket"], key, when(action != "PutObject", t.query.Get("version"))}.needs("s3:"+action) == nil
	})
}

func listers(v *visit, t target) bool {
	bucket := t.parts["bucket"]
	folder := t.query.Get("prefix")
	return v.mayList(bucket, folder) || v.ownFolders(bucket, folder) != nil
}

// copiers can read the objects, and write somewhere.
func copiers(v *visit, t target) bool {
	return onObjects("GetObject")(v, t) && (v.could("s3:PutObject") || onObjects("PutObject")(v, t))
}

const efs = "elasticfilesystem:"

func onFiles(actions ...string) offer {
	return each(actions, func(v *visit, t target, action string) bool {
		id := t.parts["fs"]
		key := action + " " + id
		allowed, known := v.offers.Load(key)
		if !known {
			allowed = v.may(efs+action, "arn:aws:elasticfilesystem:"+v.console.cfg.Region+":"+v.who.AccountID()+":file-system/"+id)
			v.offers.Store(key, allowed)
		}
		return allowed.(bool)
	})
}

func keyCreators(v *visit, _ target) bool {
	return v.may("kms:CreateKey", "*") && v.could("kms:CreateAlias")
}

func keyManagers(v *visit, t target) bool {
	return v.may("kms:"+kmsChanges[t.parts["change"]].operation, "arn:aws:kms:"+v.console.cfg.Region+":"+v.who.AccountID()+":key/"+t.parts["key"])
}

func inlineReaders(v *visit, t target) bool {
	return t.query.Has("policy") && holders("iam:Get%Policy")(v, t)
}

func settingsReaders(v *visit, t target) bool {
	return slices.ContainsFunc(settingsActions, func(action string) bool { return onBucket(action)(v, t) })
}
