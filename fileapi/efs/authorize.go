package efs

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/store"
)

// Actions, resources and condition keys are those of
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonelasticfilesystem.html
// That something is not there is told only to who might have used it.

// The condition keys of the API, beside those of tags.
const (
	keyEncrypted    = "elasticfilesystem:encrypted"
	keyCreateAction = "elasticfilesystem:createaction"
)

// The actions that no operation is called after.
const (
	replicationRead  = "ReplicationRead"
	replicationWrite = "ReplicationWrite"
)

// may authorizes an action on what has no policy of its own. keys are those beside the request's.
func (q *request) may(action, arn string, keys iam.Keys) error {
	all := maps.Clone(q.keys)
	maps.Copy(all, keys)
	return q.Authorize(iam.Request{Action: Service + ":" + action, Resource: arn, Keys: all})
}

// mayOn authorizes an action on a filesystem of the caller's account.
func (q *request) mayOn(f *catalog.Filesystem, action string) error {
	asked, err := q.question(f, action)
	if err != nil {
		return err
	}
	return q.Authorize(asked)
}

// question returns what mayOn asks.
func (q *request) question(f *catalog.Filesystem, action string) (iam.Request, error) {
	r, err := guard.ResourceOf(f, q.cfg.Region)
	if err != nil {
		return iam.Request{}, err
	}
	asked, err := r.Request(q.Who, Service+":"+action, "")
	keys := r.Keys()
	maps.Copy(keys, q.keys)
	asked.Keys, asked.Origin = keys, q.Origin
	return asked, err
}

// sets notes the tags that the request sets, before it is authorized.
func (q *request) sets(tags []catalog.Tag) { q.keys.RequestTags(catalog.TagMap(tags)) }

func (q *request) mayCreateFileSystem(encrypted bool, tags []catalog.Tag) error {
	const action, resource = "CreateFileSystem", "file-system/*"
	q.sets(tags)
	if err := q.may(action, q.arn(resource), iam.Keys{keyEncrypted: {strconv.FormatBool(encrypted)}}); err != nil {
		return err
	}
	return q.mayTagNew(action, resource, tags)
}

// mayTagNew authorizes the tags that something is made with.
func (q *request) mayTagNew(action, resource string, tags []catalog.Tag) error {
	if len(tags) == 0 {
		return nil
	}
	return q.may("TagResource", q.arn(resource), iam.Keys{keyCreateAction: {action}})
}

// list returns the account's filesystems, for an operation that is about all resources of a type.
func (q *request) list(resource string) ([]*catalog.Filesystem, error) {
	if err := q.may(q.op.name, q.arn(resource), nil); err != nil {
		return nil, err
	}
	return q.cfg.Files.List(q.Context(), q.who())
}

// absent returns the error for a resource that is not there.
func (q *request) absent(action, resource string, notFound error) error {
	if err := q.may(action, q.arn(resource), nil); err != nil {
		return err
	}
	return notFound
}

// find returns the filesystem that the operation is about, by its id or ARN.
func (q *request) find(id string) (*catalog.Filesystem, error) { return q.findFor(q.op.name, id) }

// findFor returns a filesystem of the account by its id or ARN, if an action on it is allowed.
func (q *request) findFor(action, id string) (*catalog.Filesystem, error) {
	id = strings.TrimPrefix(id, q.arn("file-system/"))
	if strings.HasPrefix(id, "fs-") {
		f, err := q.cfg.Files.Find(q.Context(), id)
		if err == nil && f.Owner == q.who() {
			return f, q.mayOn(f, action)
		}
		if err != nil && !store.Is(err, store.KindNotFound) {
			return nil, err
		}
	}
	return nil, q.absent(action, "file-system/"+id, &access.Error{Status: 404, Code: "FileSystemNotFound", Message: "File system '" + id + "' does not exist."})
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
	return f, s.Targets[at], q.mayOn(f, q.op.name)
}
