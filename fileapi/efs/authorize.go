package efs

import (
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
)

// The operations that only EFS has find their resources here. That something is not there is told
// only to who might have used it.

// action returns that of the request's operation.
func (q *request) action() string { return fileops.Prefix + q.op.name }

// may authorizes an action on what has no policy of its own. keys are those beside the request's.
func (q *request) may(action, arn string, keys iam.Keys) error {
	all := maps.Clone(q.keys)
	maps.Copy(all, keys)
	return q.caller.Authorize(iam.Request{Action: fileops.Prefix + action, Resource: arn, Keys: all})
}

// sets notes the tags that the request sets, before it is authorized.
func (q *request) sets(tags []catalog.Tag) { q.keys.RequestTags(catalog.TagMap(tags)) }

// mayTagNew authorizes the tags that something is made with.
func (q *request) mayTagNew(action, resource string, tags []catalog.Tag) error {
	if len(tags) == 0 {
		return nil
	}
	return q.may("TagResource", q.arn(resource), iam.Keys{fileops.KeyCreateAction: {action}})
}

// list returns the account's filesystems, for an operation that is about all resources of a type.
func (q *request) list(resource string) ([]*catalog.Filesystem, error) {
	return q.ops.List(q.caller, q.action(), resource)
}

// absent returns the error for a resource that is not there.
func (q *request) absent(action, resource string, notFound error) error {
	if err := q.may(action, q.arn(resource), nil); err != nil {
		return err
	}
	return notFound
}

// named returns the id in a filesystem's id or ARN. For anything else it returns an id that no
// filesystem has, because EFS knows no names.
func (q *request) named(id string) string {
	id = strings.TrimPrefix(id, q.arn("file-system/"))
	if !strings.HasPrefix(id, "fs-") {
		return "fs-" + id + "?"
	}
	return id
}

// find returns the filesystem that the operation is about, by its id or ARN.
func (q *request) find(id string) (*catalog.Filesystem, error) {
	return q.ops.Find(q.caller, q.named(id), q.keys, q.action())
}

// search returns the first filesystem of the account that has something; nil if none has. It
// authorizes nothing.
func (q *request) search(has func(*catalog.Filesystem, *catalog.Settings) bool) (*catalog.Filesystem, *catalog.Settings, error) {
	all, err := q.cfg.Files.List(q.Context(), q.who())
	for _, f := range all {
		if s, err := f.Settings(); err != nil || has(f, s) {
			return f, s, err
		}
	}
	return nil, nil, err
}

// findAccessPoint returns the access point that the operation is about, by its id or ARN, and its
// filesystem.
func (q *request) findAccessPoint(id string) (*catalog.Filesystem, *catalog.AccessPoint, error) {
	id = strings.TrimPrefix(id, q.arn("access-point/"))
	f, s, err := q.search(func(f *catalog.Filesystem, s *catalog.Settings) bool { return !f.Deleting && s.AccessPoint(id) != nil })
	if err == nil && f == nil {
		err = q.absent(q.op.name, "access-point/"+id, noAccessPoint(id))
	}
	if err != nil {
		return nil, nil, err
	}
	p := s.AccessPoint(id)
	return f, p, q.may(q.op.name, f.AccessPointARN(q.cfg.Region, id), iam.Keys{}.ResourceTags(catalog.TagMap(p.Tags)))
}

// findTarget returns the filesystem and the zone of the mount target that the operation is about.
func (q *request) findTarget(id string) (*catalog.Filesystem, string, error) {
	at := -1
	f, s, err := q.search(func(f *catalog.Filesystem, s *catalog.Settings) bool {
		at = slices.IndexFunc(s.Targets, func(zone string) bool { return targetOf(f, zone) == id })
		return at >= 0
	})
	if err == nil && f == nil {
		err = q.absent(q.op.name, "file-system/*", &access.Error{Status: 404, Code: "MountTargetNotFound", Message: "Mount target '" + id + "' does not exist."})
	}
	if err != nil {
		return nil, "", err
	}
	return f, s.Targets[at], q.ops.Authorize(q.caller, f, q.action())
}
