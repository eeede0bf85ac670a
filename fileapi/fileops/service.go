// Package fileops is the operations on filesystems that EFS and the admin API have in common, and
// the way in which all others find their filesystem. Each takes its caller and authorizes itself
// (see package caller), and leaves the work to package catalog.
//
// A filesystem is given by its name or id. One that the caller does not reach does not exist, and
// that is told only to who might have used it.
//
// Source: https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonelasticfilesystem.html
package fileops

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/store"
)

// Prefix begins the actions of EFS.
const Prefix = "elasticfilesystem:"

// The actions that several operations need.
const (
	ActionDescribe = Prefix + "DescribeFileSystems"
	ActionCreate   = Prefix + "CreateFileSystem"
	ActionUpdate   = Prefix + "UpdateFileSystem"
)

// The condition keys of the API, beside those of tags.
const (
	KeyEncrypted    = "elasticfilesystem:encrypted"
	KeyCreateAction = "elasticfilesystem:createaction"
)

// ReasonDeleting marks the refusal of a filesystem that is being deleted.
const ReasonDeleting = "deleting"

// Service has the operations. Its methods may be called concurrently.
type Service struct {
	files  *catalog.Catalog
	keys   *kms.Service
	region string
}

// New returns the operations on some filesystems.
func New(files *catalog.Catalog, keys *kms.Service, region string) *Service {
	return &Service{files, keys, region}
}

// Request returns what IAM is asked about an action on a filesystem. accessPoint is the id of the one
// that the action is limited to, or empty. keys are the request's, and may be nil.
func (s *Service) Request(c *caller.Caller, f *catalog.Filesystem, action, accessPoint string, keys iam.Keys) (iam.Request, error) {
	if c.Who == nil {
		return iam.Request{Action: action, Resource: f.ARN(s.region), Owner: f.Owner}, nil
	}
	resource, err := guard.ResourceOf(f, s.region)
	if err != nil {
		return iam.Request{}, err
	}
	q, err := resource.Request(c.Who, action, accessPoint)
	maps.Copy(q.Keys.(iam.Keys), keys)
	return q, err
}

// AuthorizeIn refuses a caller who lacks one of some actions within an access point.
func (s *Service) AuthorizeIn(c *caller.Caller, f *catalog.Filesystem, accessPoint string, actions ...string) error {
	return s.authorize(c, f, accessPoint, nil, actions)
}

// Authorize refuses a caller who lacks one of some actions on a filesystem.
func (s *Service) Authorize(c *caller.Caller, f *catalog.Filesystem, actions ...string) error {
	return s.authorize(c, f, "", nil, actions)
}

func (s *Service) authorize(c *caller.Caller, f *catalog.Filesystem, accessPoint string, keys iam.Keys, actions []string) error {
	for _, action := range actions {
		q, err := s.Request(c, f, action, accessPoint, keys)
		if err != nil {
			return err
		}
		if err := c.Authorize(q); err != nil {
			return err
		}
	}
	return nil
}

// Forbids refuses a caller who is explicitly denied one of some actions on a filesystem. It guards
// what opens, shows or copies files under an action of its own.
func (s *Service) Forbids(c *caller.Caller, f *catalog.Filesystem, actions ...string) error {
	for _, action := range actions {
		q, err := s.Request(c, f, action, "", nil)
		if err != nil {
			return err
		}
		if err := c.Forbids(q); err != nil {
			return err
		}
	}
	return nil
}

// Shows reports whether a response may have what some actions on a filesystem read.
func (s *Service) Shows(c *caller.Caller, f *catalog.Filesystem, actions ...string) bool {
	return s.Authorize(c.Viewer(), f, actions...) == nil
}

// Find returns a filesystem on which the caller has all the actions. keys are the request's, and may be nil.
func (s *Service) Find(c *caller.Caller, name string, keys iam.Keys, action string, more ...string) (*catalog.Filesystem, error) {
	f, err := s.Locate(c, name, keys, action)
	if err != nil {
		return nil, err
	}
	return f, s.authorize(c, f, "", keys, append([]string{action}, more...))
}

// Locate is [Service.Find] for an action on something in the filesystem, which is left to authorize.
func (s *Service) Locate(c *caller.Caller, name string, keys iam.Keys, action string) (*catalog.Filesystem, error) {
	f, err := s.files.Find(c.Context(), name)
	if err == nil && c.Reaches(f.Owner) {
		return f, nil
	}
	if err != nil && !store.Is(err, store.KindNotFound) {
		return nil, err
	}
	err = &store.Error{Op: "find filesystem", Kind: store.KindNotFound, Resource: fmt.Sprintf("%.80q", name), Hint: "see `cairn fs list`"}
	if c.Who == nil {
		return nil, err
	}
	q := iam.Request{Action: action, Resource: catalog.ARN(s.region, c.Who.CanonicalID, "file-system/"+name), Keys: keys}
	return nil, cmp.Or(c.Viewer().Authorize(q), err) // the audit names no resource that does not exist
}

// Open is the whole authorization of an operation that needs some actions on one filesystem.
func (s *Service) Open(c *caller.Caller, name, action string, more ...string) (*catalog.Filesystem, error) {
	f, err := s.Find(c, name, nil, action, more...)
	if err != nil {
		return nil, err
	}
	return f, c.Proceed()
}

// Usable refuses a filesystem that is being deleted.
func Usable(f *catalog.Filesystem) error {
	if !f.Deleting {
		return nil
	}
	return &store.Error{Op: "use filesystem", Kind: store.KindConflict, Reason: ReasonDeleting, Resource: f.ID(), Hint: "it is being deleted"}
}

// OfAll returns the request about all resources of a type in an account; for "", in the caller's.
func OfAll(c *caller.Caller, action, resources, owner string) iam.Request {
	if c.Who != nil {
		owner = cmp.Or(owner, c.Who.CanonicalID)
	}
	return iam.Request{Action: action, Resource: catalog.ARN(c.Origin.Region, owner, resources), Owner: owner}
}

// List returns the filesystems of the accounts in which the caller has an action on all resources
// of a type, such as "file-system/*".
func (s *Service) List(c *caller.Caller, action, resources string) ([]*catalog.Filesystem, error) {
	c = c.Reader()
	c.Performs(action)
	if err := c.Authorize(OfAll(c, action, resources, "")); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	all, err := s.files.List(c.Context(), c.Scope())
	return slices.DeleteFunc(all, func(f *catalog.Filesystem) bool { return !c.May(OfAll(c, action, resources, f.Owner)) }), err
}
