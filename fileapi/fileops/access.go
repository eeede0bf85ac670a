package fileops

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
)

// ChangeAccess changes the policy or the NFS export of a filesystem that [Service.Find] has returned.
// NFS clients have no credentials, so whatever an export allows them it allows the caller too. It
// may not allow what the caller's own policies rule out.
// change reports whether those clients may gain a right.
func (s *Service) ChangeAccess(c *caller.Caller, f *catalog.Filesystem, change func(*catalog.Settings) (bool, error)) error {
	return s.files.Change(c.Context(), f, func(settings *catalog.Settings) error {
		opens, err := change(settings)
		if err == nil && opens {
			err = s.authorizeExport(c, f, settings)
		}
		if err != nil {
			return err
		}
		return c.Proceed()
	})
}

func (s *Service) authorizeExport(c *caller.Caller, f *catalog.Filesystem, settings *catalog.Settings) error {
	if !settings.NFS || settings.Policy == nil {
		return nil
	}
	if !c.Reader().Reaches(f.Owner) {
		return caller.OtherAccount("an export would open its files")
	}
	p, err := settings.Policy.Compile(policy.OfFilesystem)
	if err != nil {
		return err
	}
	for _, action := range []string{guard.ActionMount, guard.ActionWrite, guard.ActionRoot} {
		if !slices.ContainsFunc(p.Outlines(), func(o policy.Outline) bool { return allowsAnonymous(o, action) }) {
			continue
		}
		// The error is about a legacy policy, which this change replaces.
		q, _ := s.Request(c, f, action, "", nil)
		// The caller could have written a policy that allows itself, so it needs no Allow of its own.
		q.Policy = nil
		q.Granted = policy.AllowRole
		if err := c.Authorize(q); err != nil {
			return err
		}
	}
	return nil
}

func allowsAnonymous(o policy.Outline, action string) bool {
	covers := func(pattern string) bool { return policy.Match(strings.ToLower(pattern), strings.ToLower(action)) }
	return o.Effect == policy.Allow && (o.Everyone || o.NotPrincipal) && slices.ContainsFunc(o.Actions, covers) != o.NotAction
}
