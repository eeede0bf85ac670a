package guard

import (
	"errors"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// The actions of mounts.
// Source: https://docs.aws.amazon.com/efs/latest/ug/iam-access-control-nfs-efs.html
const (
	ActionMount = "elasticfilesystem:ClientMount" // and to read
	ActionWrite = "elasticfilesystem:ClientWrite"
	ActionRoot  = "elasticfilesystem:ClientRootAccess" // the superuser stays what he is
)

// The condition keys of mounts.
const (
	KeyAccessPoint = "elasticfilesystem:accesspointarn"
	KeyMountTarget = "elasticfilesystem:accessedviamounttarget" // true: every node is one
)

var (
	clientActions = []string{ActionMount, ActionWrite, ActionRoot}
	// policyActions are those from which a policy cannot lock the root of its account out.
	policyActions = []string{"elasticfilesystem:PutFileSystemPolicy", "elasticfilesystem:DescribeFileSystemPolicy", "elasticfilesystem:DeleteFileSystemPolicy"}
)

// Resource is a filesystem as policies see it, at one version of its settings. It is immutable.
type Resource struct {
	*catalog.Filesystem
	region   string
	settings *catalog.Settings
	policy   *policy.Policy // nil: it has none
	tags     iam.Keys
}

// ResourceOf compiles a filesystem's policy.
func ResourceOf(f *catalog.Filesystem, region string) (*Resource, error) {
	s, err := f.Settings()
	if err != nil {
		return nil, err
	}
	r := &Resource{Filesystem: f, region: region, settings: s, tags: iam.Keys{}.ResourceTags(catalog.TagMap(s.Tags))}
	if s.Policy != nil {
		r.policy, err = s.Policy.Compile(policy.OfFilesystem)
	}
	return r, err
}

// Policy returns the filesystem's policy; nil if it has none.
func (r *Resource) Policy() *policy.Policy { return r.policy }

// Keys returns the condition keys that the filesystem gives every request.
func (r *Resource) Keys() iam.Keys { return maps.Clone(r.tags) }

// Request returns what is asked when somebody does an action on the filesystem, but for its origin.
// accessPoint is the id of the one that a mount comes through, or empty.
func (r *Resource) Request(who *iam.Identity, action, accessPoint string) (q iam.Request, err error) {
	keys := r.Keys()
	q = iam.Request{Action: action, Resource: r.ARN(r.region), Owner: r.Owner, Policy: r.policy, Keys: keys}
	if !slices.Contains(clientActions, action) {
		if who.CanonicalID == r.Owner && who.Principal == nil && slices.Contains(policyActions, action) {
			q.Policy = nil
		}
		return q, nil
	}
	if r.settings.FormerPolicy != "" {
		return q, r.legacyPolicyError()
	}
	keys.Set(KeyMountTarget, "true")
	if accessPoint != "" {
		keys.Set(KeyAccessPoint, r.AccessPointARN(r.region, accessPoint))
	}
	if who != nil && who.Root() { // who backs up and restores
		q.Granted = policy.AllowAccount
	}
	return q, nil
}

// legacyPolicyError rejects access to the files while a legacy policy has not been migrated; see server/olddata.
func (r *Resource) legacyPolicyError() error {
	return &store.Error{
		Op: "authorize", Kind: store.KindDenied, Reason: iam.ReasonUnauthorized, Resource: r.Name,
		Err:  errors.New("the filesystem has a legacy policy that is not migrated yet"),
		Hint: "if `cairn status` shows a quorum, replace the policy with `aws efs put-file-system-policy`",
	}
}
