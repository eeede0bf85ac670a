package efs

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
)

// maxPolicy is the length of the longest policy, in bytes.
const maxPolicy = catalog.MaxPolicy

// noAccount is in ARNs that lack their account's number. A Deny with such an ARN would never apply.
const noAccount = ":000000000000:"

// filePolicy is a filesystem's policy on the wire.
type filePolicy struct{ FileSystemId, Policy string }

func describePolicy(q *request) (any, error) {
	f, err := q.find(q.id)
	if err != nil {
		return nil, err
	}
	switch s, err := f.Settings(); {
	case err != nil:
		return nil, err
	case s.Policy != nil:
		return filePolicy{f.ID(), s.Policy.Text}, nil
	case s.FormerPolicy != "":
		return filePolicy{f.ID(), s.FormerPolicy}, nil
	}
	return nil, &access.Error{Status: 404, Code: "PolicyNotFound", Message: "The filesystem has no policy. The policies of its account's users and roles control access."}
}

func invalidPolicy(format string, args ...any) error {
	return &access.Error{Status: 400, Code: "InvalidPolicyException", Message: fmt.Sprintf(format, args...)}
}

func putPolicy(q *request) (any, error) {
	var in struct {
		Policy                         string
		BypassPolicyLockoutSafetyCheck bool
	}
	if err := q.body(&in); err != nil {
		return nil, err
	}
	f, err := q.usable(q.id)
	if err != nil {
		return nil, err
	}
	if len(in.Policy) > maxPolicy {
		return nil, invalidPolicy("The policy has %d bytes; at most %d are allowed.", len(in.Policy), maxPolicy)
	}
	bound, err := q.cfg.IAM.NewResourcePolicy(q.Context(), policy.OfFilesystem, in.Policy)
	if err != nil {
		return nil, err
	}
	p, err := bound.Compile(policy.OfFilesystem)
	if err != nil {
		return nil, err
	}
	for _, o := range p.Outlines() {
		if err := cmp.Or(q.checkActions(o.Actions), checkResources(o.Resources, f.ARN(q.cfg.Region))); err != nil {
			return nil, err
		}
	}
	if err := q.checkLockout(f, p); err != nil && !in.BypassPolicyLockoutSafetyCheck {
		return nil, err
	}
	if strings.Contains(in.Policy, noAccount) {
		return nil, invalidPolicy("An ARN must contain the account number, as in %s.", f.ARN(q.cfg.Region))
	}
	return filePolicy{f.ID(), in.Policy}, q.setPolicy(f, bound)
}

// actions returns all that there are, in lower case.
func actions() []string {
	all := []string{guard.ActionMount, guard.ActionWrite, guard.ActionRoot, fileops.ActionReplicationRead, fileops.ActionReplicationWrite}
	for _, op := range operations {
		all = append(all, Service+":"+op.name)
	}
	for i := range all {
		all[i] = strings.ToLower(all[i])
	}
	return all
}

// checkActions and checkResources refuse what can never apply: in a Deny, a slip of the pen
// would leave the filesystem open unnoticed.
func (h *Handler) checkActions(patterns []string) error {
	for _, pattern := range patterns {
		if !slices.ContainsFunc(h.actions, func(action string) bool {
			ok, _ := path.Match(strings.ToLower(pattern), action) // a malformed one matches nothing
			return ok
		}) {
			return invalidPolicy("%.80q is not a filesystem action.", pattern)
		}
	}
	return nil
}

func checkResources(patterns []string, arn string) error {
	for _, pattern := range patterns {
		if pattern != arn && !strings.ContainsAny(pattern, "*?$") {
			return invalidPolicy("The resource %.200q is not this filesystem, %s.", pattern, arn)
		}
	}
	return nil
}

// checkLockout refuses a policy under which the caller could not put another. None locks the
// account's root out.
func (q *request) checkLockout(f *catalog.Filesystem, p *policy.Policy) error {
	asked, err := q.ops.Request(q.caller, f, q.action(), "", nil)
	if asked.Policy = p; err != nil || q.Who.Principal == nil || q.caller.May(asked) {
		return err
	}
	return invalidPolicy("The policy would prevent you from changing it. Set BypassPolicyLockoutSafetyCheck if that is intended.")
}

func (q *request) setPolicy(f *catalog.Filesystem, p *iam.ResourcePolicy) error {
	return q.ops.ChangeAccess(q.caller, f, func(s *catalog.Settings) (bool, error) {
		s.Policy, s.FormerPolicy = p, ""
		return true, q.checkExport(f, s)
	})
}

// checkExport refuses a policy that would admit NFS clients by accident.
func (q *request) checkExport(f *catalog.Filesystem, s *catalog.Settings) error {
	if !s.NFS {
		return nil
	}
	exported, err := export.ReadPolicy(f, s, q.cfg.Region)
	if err != nil {
		return err
	}
	if err := exported.CheckConsent(s); err != nil {
		return invalidPolicy("The filesystem is exported over NFS, and %v.", errors.Unwrap(err))
	}
	return nil
}

func deletePolicy(q *request) (any, error) {
	f, err := q.usable(q.id)
	if err != nil {
		return nil, err
	}
	return nil, q.setPolicy(f, nil)
}
